// Bundles the programs that run without node_modules, and the assets that are shipped with the provider.
import { createHash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
const dist = join(root, 'dist');
const stamp = join(dist, 'stamp');
const stacks = join(dist, 'stacks.mjs');

/** One file each, because they are copied to where they run. */
const PROGRAMS = {
  balancer: 'src/drivers/balancer/main.ts',
  fence: 'src/sandbox/network/main.ts',
  metadata: 'src/drivers/nspawn/metadata/main.ts',
};
/** They run the script beside them with the code that V8 compiled in an earlier run. */
const LAUNCHERS = { provider: 'src/provider/launch.ts', 'quorate/main': 'src/cli/launch.ts' };
/** The program that the provider's launcher runs. A script, not a module: V8 can only cache the code of scripts. */
const SCRIPTS = { provider: 'src/provider/main.ts' };
/** A script, because loading modules costs 4 MB. In parts, because libraries that it rarely needs cost memory, too. */
const AGENT = {
  agent: 'src/agent/main.ts',
  'leader-guard': 'src/agent/guard/main.ts',
  trial: 'src/agent/trial/main.ts',
  tunnel: 'src/agent/tunnel/main.ts',
};
/** In parts, because each command loads only what it needs. */
const COMMAND = { main: 'src/cli/main.ts' };
/** What projects import. It uses their own cdktf, because constructs recognize each other by their classes. */
const LIBRARY = { index: 'src/index.ts' };
const PEERS = ['cdktf', 'constructs'];
/** The CDKTF app, in a bundle of its own: it changes most, and a mistake in it must not break the commands. */
const STACKS = { stacks: 'stacks/main.ts' };
/** Sources of the programs. Programs that are older than any of them are bundled again. */
const SOURCES = ['src', 'engines', 'scripts', 'package-lock.json'];
/** The stacks are older than their sources, too, when the programs had to be bundled again. */
const STACK_SOURCES = ['stacks', 'dist/stamp'];

/** CommonJS libraries use `require`, `__filename` and `__dirname`, which an ES module does not have. */
const BANNER =
  "import { createRequire as __createRequire } from 'node:module'; const require = __createRequire(import.meta.url); const __bundleFile = require('node:url').fileURLToPath(import.meta.url); const __bundleFolder = require('node:path').dirname(__bundleFile);";

const OPTIONS = {
  absWorkingDir: root,
  outExtension: { '.js': '.mjs' },
  bundle: true,
  platform: 'node',
  format: 'esm',
  target: 'node20',
  minify: true,
  keepNames: true,
  legalComments: 'none',
  external: ['cpu-features', '*.node'],
  banner: { js: BANNER },
  define: { __filename: '__bundleFile', __dirname: '__bundleFolder' },
  // Instead of tsconfig.json, which esbuild ignores below a node_modules: the same sources always give the same bundle.
  tsconfigRaw: { compilerOptions: { target: 'ES2023', verbatimModuleSyntax: true } },
  logLevel: 'warning',
  metafile: true,
};

const SCRIPT_OPTIONS = {
  ...OPTIONS,
  outExtension: { '.js': '.cjs' },
  format: 'cjs',
  define: { 'import.meta.url': '__bundleUrl' },
  banner: { js: "const __bundleUrl = require('node:url').pathToFileURL(__filename).href;" },
};

// `import()` would load Node's loader for ES modules, and fails in code that comes from V8's cache (Node.js 20).
const REQUIRING = { ...SCRIPT_OPTIONS, supported: { 'dynamic-import': false } };

/** Files below a directory, or the file itself, as absolute paths in a stable order. */
function filesOf(path) {
  if (!statSync(path).isDirectory()) return [path];
  return readdirSync(path)
    .sort()
    .flatMap((name) => filesOf(join(path, name)));
}

/** When a file was last changed, or anything in a directory. */
function newestChange(path) {
  const found = statSync(path);
  const { mtimeMs } = found;
  if (!found.isDirectory()) return mtimeMs;
  // `join` would take as long as the file system.
  return Math.max(mtimeMs, ...readdirSync(path).map((name) => newestChange(`${path}/${name}`)));
}

function sha256(file) {
  return createHash('sha256').update(readFileSync(file)).digest('hex');
}

function isMadeOf(file, sources) {
  const made = statSync(file, { throwIfNoEntry: false })?.mtimeMs;
  return made !== undefined && made >= Math.max(...sources.map((source) => newestChange(join(root, source))));
}

/** Whether the programs and assets are at least as new as everything they are made of. */
export function isFresh() {
  return isMadeOf(stamp, [...SOURCES, 'templates']);
}

/** Bundles the programs again if needed. Ends the process if they do not compile; esbuild has printed where. */
export async function bringUpToDate() {
  if (!isFresh()) await orEnd(bundle());
}

/** The same for the stacks, and for the programs that they need. */
export async function bringStacksUpToDate() {
  await bringUpToDate();
  if (!isMadeOf(stacks, STACK_SOURCES)) await orEnd(bundleStacks());
}

async function orEnd(bundling) {
  try {
    await bundling;
  } catch (error) {
    if (!Array.isArray(error.errors)) throw error;
    process.stderr.write('the sources cannot be bundled: see above\n');
    process.exit(1);
  }
}

/** Replaces the bundle of the stacks. Sources that change meanwhile count as newer than the bundle. */
async function bundleStacks() {
  const { build } = await import('esbuild');
  const { hasAwsBindings } = await import('./setup/dependencies.mjs');
  const plugins = hasAwsBindings() ? [] : [(await import('./setup/on-demand-aws.mjs')).onDemandAws];
  const started = new Date();
  const draft = `${dist}.${process.pid}`;
  try {
    await build({ ...OPTIONS, entryPoints: STACKS, outdir: draft, plugins });
    const made = join(draft, 'stacks.mjs');
    utimesSync(made, started, started);
    mkdirSync(dist, { recursive: true });
    renameSync(made, stacks);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

/** Bundles the programs into dist, which is only replaced when everything is complete. */
async function bundle() {
  // Sources that change meanwhile count as newer than the bundle.
  const started = new Date();
  const draft = join(root, `dist.${process.pid}`);
  removeAbandoned();
  try {
    if (isMadeOf(stamp, SOURCES)) copyPrograms(draft);
    else await buildPrograms(draft);
    collectAssets(draft);
    writeFileSync(join(draft, 'stamp'), '');
    utimesSync(join(draft, 'stamp'), started, started);
    replaceDist(draft);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

/** Templates are read at run time, so the programs need not be built again when only they have changed. */
function copyPrograms(draft) {
  cpSync(dist, draft, { recursive: true, filter: (file) => ![stacks, join(dist, 'assets')].includes(file) });
}

/** Bundles the agent's programs, without the libraries that they load on demand. */
export async function buildAgent(outdir) {
  const { build } = await import('esbuild');
  const { agentParts } = await import('./setup/agent-parts.mjs');
  const { pureSources } = await import('./setup/pure-sources.mjs');
  // Keeping names would cost an object per function.
  return build({ ...REQUIRING, keepNames: false, entryPoints: AGENT, outdir, plugins: [agentParts, pureSources] });
}

async function buildPrograms(draft) {
  const [
    { build },
    { dynamicCommonJs },
    { partSources },
    { onDemandAws },
    { writeDeclarations },
    { licencesOf, sbomOf },
    { asScripts },
    { pureSources },
  ] = await Promise.all([
    import('esbuild'),
    import('./setup/dynamic-commonjs.mjs'),
    import('./setup/agent-parts.mjs'),
    import('./setup/on-demand-aws.mjs'),
    import('./setup/declarations.mjs'),
    import('./setup/bundled-libraries.mjs'),
    import('./setup/as-scripts.mjs'),
    import('./setup/pure-sources.mjs'),
  ]);
  const agent = [
    buildAgent(join(draft, 'agent')),
    ...partSources.map(([name, contents]) =>
      build({
        ...REQUIRING,
        stdin: { contents, resolveDir: root },
        outfile: join(draft, 'agent', `${name}.cjs`),
      }),
    ),
  ];
  const made = await Promise.all([
    build({ ...OPTIONS, entryPoints: PROGRAMS, outdir: draft }),
    build({ ...OPTIONS, entryPoints: LAUNCHERS, outdir: draft, plugins: [pureSources] }),
    ...agent,
    build({ ...REQUIRING, entryPoints: SCRIPTS, outdir: draft }),
    build({
      ...OPTIONS,
      entryPoints: COMMAND,
      outdir: join(draft, 'quorate'),
      outExtension: SCRIPT_OPTIONS.outExtension,
      splitting: true,
      banner: {},
      define: {},
      write: false,
      plugins: [dynamicCommonJs, pureSources],
    }).then(asScripts),
    build({
      ...SCRIPT_OPTIONS,
      minify: false,
      external: [...OPTIONS.external, ...PEERS],
      banner: { js: `require('../../bin/node-version.cjs');\n${SCRIPT_OPTIONS.banner.js}` },
      entryPoints: LIBRARY,
      outdir: join(draft, 'library'),
      plugins: [onDemandAws],
    }),
    writeDeclarations(join(root, LIBRARY.index), join(draft, 'library')),
  ]);
  const metafiles = made.flatMap((result) => result?.metafile ?? []);
  writeFileSync(join(draft, 'THIRD-PARTY-LICENSES.txt'), licencesOf(metafiles, root));
  writeFileSync(join(draft, 'sbom.cdx.json'), sbomOf('quorate', metafiles, root));
  const agentMetafiles = (await Promise.all(agent)).map(({ metafile }) => metafile);
  // Outside the agent's directory, whose files are part of every image's digest.
  writeFileSync(join(draft, 'agent.cdx.json'), sbomOf('quorate-agent', agentMetafiles, root));
}

/** Removes what killed runs of this script have left. */
function removeAbandoned() {
  for (const name of readdirSync(root)) {
    const pid = /^dist\.(\d+)(\.old)?$/.exec(name)?.[1];
    if (pid && !isRunning(Number(pid))) rmSync(join(root, name), { recursive: true, force: true });
  }
}

function isRunning(pid) {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return error.code === 'EPERM';
  }
}

/** Two programs may bundle at once: the later one wins, and no reader finds a mixture of both. */
function replaceDist(draft) {
  const old = `${draft}.old`;
  for (;;) {
    try {
      if (existsSync(dist)) renameSync(dist, old);
      renameSync(draft, dist);
      return;
    } catch (error) {
      if (!['ENOTEMPTY', 'EEXIST', 'ENOENT'].includes(error.code) || !existsSync(draft)) throw error;
    } finally {
      rmSync(old, { recursive: true, force: true });
    }
  }
}

/** Fills the directory that is shipped as the provider, with the sha256 of every file in it. */
function collectAssets(draft) {
  const dir = join(draft, 'assets');
  mkdirSync(dir, { recursive: true });
  for (const name of ['agent.cdx.json', 'balancer.mjs', 'fence.mjs', 'metadata.mjs', 'provider.mjs', 'provider.cjs']) {
    cpSync(join(draft, name), join(dir, name));
  }
  cpSync(join(draft, 'agent'), join(dir, 'agent'), { recursive: true });
  cpSync(join(root, 'templates'), join(dir, 'templates'), { recursive: true });
  cpSync(join(root, 'engines'), join(dir, 'engines'), { recursive: true });
  const files = Object.fromEntries(filesOf(dir).map((file) => [relative(dir, file), sha256(file)]));
  writeFileSync(join(dir, 'assets.json'), `${JSON.stringify({ files }, null, 2)}\n`);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await bringStacksUpToDate();
