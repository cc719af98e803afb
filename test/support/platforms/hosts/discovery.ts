import type { HostShell } from '../../../../src/drivers/index.js';
import { configurationItems } from '../../../../src/engine/index.js';
import type { Installation } from '../../../../src/operations/adopt/installation/installation.js';
import type { Discovery } from '../../../../src/operations/adopt/installation/read.js';
import { readSeal } from '../../../../src/operations/adopt/installation/seal.js';
import { Settings } from '../../../../src/operations/adopt/installation/settings.js';

const NO_FILES = { run: async () => '' } as unknown as HostShell;

/** What is found on the server 10.0.0.N, which has this configuration and is typical otherwise. */
export async function discovered(
  n: number,
  configuration = '',
  { env = {}, ...more }: Partial<Installation> & { readonly env?: Record<string, string> } = {},
): Promise<Discovery> {
  const process = { pid: 1, binary: '/usr/bin/vault', cwd: '/', flags: [], env, sockets: [], appended: [] };
  const settings = new Settings(configurationItems(configuration), process);
  const installation: Installation = {
    ...{ unit: 'vault.service', binary: process.binary, configPaths: [], raftPath: '/data', nodeId: `n${n}` },
    engine: { name: 'vault', version: '1.21.4' },
    clusterName: settings.get('cluster_name') ?? null,
    seal: 'shamir',
    api: { host: '127.0.0.1', port: 8200, tls: { ca: '', servername: '' } },
    isRemote: true,
    apiAddr: `https://10.0.0.${n}:8200`,
    certificate: { certFile: '/tls/cert.pem', keyFile: '/tls/key.pem', names: [`10.0.0.${n}`], root: null },
    auditFiles: [],
    ...more,
  };
  return { installation, settings, process, seal: await readSeal(NO_FILES, installation.seal, settings, process) };
}
