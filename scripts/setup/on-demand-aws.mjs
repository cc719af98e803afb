// esbuild plugin: loads the AWS constructs only when a stack uses one, from the packages of the project.
import { readFileSync } from 'node:fs';

const PACKAGE = '@cdktf/provider-aws';
/** The bindings of CDK Terrain, which have the same modules and classes. */
const OF_FORK = '@cdktn/provider-aws';
const NAMESPACE = 'on-demand-aws';

const { peerDependencies } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));

/** The package has 392 MB, which neither a lab nor this build needs: each class is a getter that loads its module. */
export const onDemandAws = {
  name: NAMESPACE,
  setup(build) {
    const filter = new RegExp(`^(${PACKAGE}|${OF_FORK})/`);
    build.onResolve({ filter }, ({ path, kind, importer }) =>
      kind === 'require-call'
        ? { path, external: true }
        : { path, namespace: NAMESPACE, suffix: `?${namesImported(importer, path).join()}` },
    );
    build.onLoad({ filter, namespace: NAMESPACE }, ({ path, suffix }) => ({
      contents: gettersOf(path, suffix.slice(1).split(',')),
    }));
  },
};

/** The values that a source imports from a module. */
function namesImported(source, path) {
  const imports = readFileSync(source, 'utf8').matchAll(/^import \{([^}]*)\} from '([^']+)'/gm);
  const names = [...imports]
    .flatMap(([, list, from]) => (from === path ? list.split(',') : []))
    .map((item) => item.trim().split(' ')[0])
    .filter((name) => name !== '' && name !== 'type');
  if (names.length === 0) throw new Error(`${source}: import ${path} as \`import { Name }\``);
  return names;
}

function gettersOf(path, names) {
  const command = `npm install ${PACKAGE}@${/\d+/.exec(peerDependencies[PACKAGE])}`;
  return `
    const load = (name) => {
      ${[path, path.replace(PACKAGE, OF_FORK)].map(attempt).join('')}
      const message = 'Platform.aws needs the package ${PACKAGE}, which is not installed. Run \`${command}\`. With CDK Terrain, install cdktn and ${OF_FORK} instead.';
      throw Object.assign(new Error(message), { code: 'AWS_BINDINGS_MISSING' });
    };
    for (const name of ${JSON.stringify(names)}) {
      Object.defineProperty(exports, name, { enumerable: true, get: () => load(name) });
    }`;
}

/** A bundler accepts a missing package only where its `require` is in a `try` block. */
function attempt(path) {
  return `
      try {
        return require(${JSON.stringify(path)})[name];
      } catch (error) {
        if (error.code !== 'MODULE_NOT_FOUND') throw error;
      }`;
}
