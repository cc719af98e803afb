import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type ClusterSpec, membersOf, runtimeConfigurationOf } from '../cluster/index.js';
import { bundle, selfSigned, staticSealKeys } from '../custody/index.js';
import { acquireEngine } from '../engine/index.js';
import type { Environment } from '../environment/index.js';
import { sealTokenFor } from '../environment/index.js';
import { imageFolder, readManifest } from '../image/index.js';
import { needsSealPlugin, PORTS, QuorateError } from '../schema/index.js';
import { assertUsable, COPY_ADDRESS, type CopySeal, copyConfiguration, sealEndpoint } from './cluster-seal.js';
import type { CopyKeys } from './peer-keys.js';

const LIFETIME_MS = 3_600_000;
/** Under this name the copy gets its token for the transit seal. */
const NAME = 'drill';

/**
 * Writes the files of the copy. Reads all inputs before writing, so that a killed run leaves no partial files.
 *
 * @throws QuorateError `QRT-FENCE` for a seal that only the machines may use
 */
export async function prepare(environment: Environment, spec: ClusterSpec, home: string, peers?: CopyKeys) {
  const { seal } = runtimeConfigurationOf(spec);
  assertUsable(seal);
  const files = {
    data: join(home, 'data'),
    certificate: join(home, 'copy.crt'),
    key: join(home, 'copy.key'),
    serverCa: join(home, 'server-ca.pem'),
  };
  const { certificate, key } = await selfSigned('quorate restore drill', COPY_ADDRESS, LIFETIME_MS);
  const serverCa = bundle((await environment.signer.authorities()).server);
  const machines = await (await environment.site()).machines();
  const members = machines.filter(({ role }) => role === 'member');
  const { program, plugins } = await engineProgram(environment, spec);
  const token = seal.type === 'transit' ? await sealTokenFor(environment, NAME) : undefined;
  const keys = seal.type === 'static' ? await staticSealKeys(environment.working, seal.key_id) : [];
  const configuration = join(home, 'copy.hcl');
  const write = (path: string, content: string) => writeFile(path, content, { mode: 0o600 });
  const configure = (state: CopySeal) =>
    write(configuration, copyConfiguration(seal, { token, keys, plugins, peers: peers?.stanza }, PORTS, files, state));
  await mkdir(files.data, { recursive: true, mode: 0o700 });
  await chmod(home, 0o700);
  await write(files.certificate, certificate);
  await write(files.key, key);
  await write(files.serverCa, serverCa);
  await configure('original');
  const order = {
    command: [program, 'server', `-config=${configuration}`],
    home,
    log: join(home, 'engine.log'),
    seal: peers?.endpoints ?? [sealEndpoint(seal) ?? []].flat(),
    engine: { address: COPY_ADDRESS, port: PORTS.api },
    forbidden: members.flatMap(({ address }) => [
      { address, port: PORTS.cluster },
      { address, port: PORTS.api },
    ]),
  };
  return { certificate, configure, order };
}

/**
 * The engine of the cluster's image: the file in the image, or another copy if the image is a whole machine. Outside
 * labs that is the vendor's program, as in the image itself, because it sees the cluster's data.
 *
 * @throws QuorateError `QRT-ENGINE-POLICY` for a release that is only known as a build of others
 */
export async function engineProgram({ paths }: Pick<Environment, 'paths'>, spec: ClusterSpec) {
  const [member] = membersOf(spec);
  const folder = imageFolder(paths.images, member?.image ?? '');
  const manifest = readManifest(folder);
  if (manifest?.form === 'process') {
    const plugins = (manifest.plugins ?? []).map((plugin) => ({ ...plugin, file: join(folder, plugin.file) }));
    return { program: join(folder, manifest.engine.file), plugins };
  }
  if (needsSealPlugin(spec.engine, spec.seal.type)) throw pluginElsewhere(spec);
  const policy = spec.custody.type === 'lab' ? 'lab' : 'vendor';
  return { program: (await acquireEngine(spec.engine, { policy, projectDir: dirname(paths.root) })).path, plugins: [] };
}

/** Plugins of the image that a copy lacks, because only the machines have their files. */
export function pluginsOfMachines({ paths }: Pick<Environment, 'paths'>, spec: ClusterSpec) {
  const manifest = readManifest(imageFolder(paths.images, membersOf(spec)[0]?.image ?? ''));
  return manifest?.form === 'process' ? [] : (spec.image_plugins ?? []);
}

function pluginElsewhere({ engine, seal }: ClusterSpec): QuorateError {
  return new QuorateError(
    'QRT-FENCE',
    `a copy on this computer cannot use the key of ${seal.type}: ${engine.name} ${engine.version} needs a plugin for it, which only the machines have`,
    '`quorate snapshot verify ENV` reads every snapshot to its end. To try one, restore it in a separate account whose network reaches only the key service.',
  );
}
