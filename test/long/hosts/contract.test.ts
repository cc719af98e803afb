import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, onTestFinished } from 'vitest';
import type { Environment } from '../../../src/environment/index.js';
import { assetsDir } from '../../../src/image/index.js';
import { bakeImage, imageInputsOf } from '../../../src/operations/deploy/bake-image.js';
import { hosts } from '../../../src/platforms/hosts/platform.js';
import { imageDigestOf } from '../../../src/schema/index.js';
import { configSchema, quorateImage } from '../../../src/schema/resources/index.js';
import { platformContract } from '../../support/platforms/contract.js';
import { makeServers, type Server } from '../../support/platforms/hosts/servers.js';
import { HAS_RIG, type Rig, startRig } from '../../support/stock/rig.js';

const signal = new AbortController().signal;
const progress = () => undefined;
const SERVICES = { type: 'hosts', services: true };

describe.runIf(HAS_RIG)('on a stock server', () => {
  let rig: Rig;
  let server: Server;
  let dir: string;
  let baked: { image: string; imagePath: string };

  beforeAll(async () => {
    [rig, dir] = await Promise.all([startRig({ kind: 'nspawn' }), mkdtemp(join(tmpdir(), 'hosts-'))]);
    [server] = (await makeServers(rig, ['host'])) as [Server];
    const engine = { name: 'openbao', version: '2.7.2', policy: 'lab', file: null, sha256: null };
    const packages = ['systemd-container'];
    const declared = configSchema(quorateImage.attributes).parse({ form: 'machine', engine, packages });
    const assets = assetsDir();
    const digest = imageDigestOf(await imageInputsOf(declared, assets));
    const { path } = await bakeImage({ ...declared, digest }, { projectDir: dir, assets, signal, progress });
    baked = { image: digest, imagePath: path };
  }, 600_000);

  afterAll(async () => {
    await rig?.stop();
    await rm(dir, { recursive: true, force: true });
  });

  async function create(environment: Environment, slot: string): Promise<string> {
    const { address, hostKey: host_key, identityFile: identity_file = null } = server;
    const { hosting } = await environment.platformClient();
    if (hosting === undefined) throw new Error('the site of hosts makes machines');
    const networks = { operators: [`${rig.operator}/32`], members: [rig.network], balancers: [] };
    const id = await hosting.create({
      ...{ ...baked, slot, zone: 'rack-1', address: rig.freeAddress(), waits: false, gateway: null },
      host: { address, user: 'admin', port: 22, host_key, identity_file },
      architecture: 'amd64',
      seed: { access: { ...networks, operator_key: await environment.operatorKey() } },
      signal,
      progress,
    });
    onTestFinished(() => hosting.wipe(id));
    return id;
  }

  platformContract('of hosts', async () => ({
    platform: hosts,
    project: await mkdtemp(join(dir, 'project-')),
    site: { type: 'hosts' },
    setUpSite: SERVICES,
    backups: {
      environment: 'lab',
      host: {
        address: server.address,
        user: 'admin',
        port: 22,
        host_key: server.hostKey,
        identity_file: server.identityFile ?? null,
      },
      credentials_id: 'backup',
      every: null,
      keep: null,
    },
    create,
    stop: async (id) => void (await rig.run(server.name, `systemctl stop quorate-lab-${id}`)),
    lose: async (id) =>
      void (await rig.run(
        server.name,
        `rm -r /var/lib/quorate-nodes/lab-${id} /etc/systemd/system/quorate-lab-${id}.service`,
      )),
  }));
});
