// Said by whatever is loaded first, because an older Node cannot even read the rest.
const OLDEST = 20;

if (Number.parseInt(process.versions.node, 10) < OLDEST) {
  process.stderr.write(
    `QRT-NODE: Quorate needs Node.js ${OLDEST} or newer, this is ${process.versions.node}\nInstall Node.js 24 from https://nodejs.org or with your package manager.\n`,
  );
  process.exit(1);
}
