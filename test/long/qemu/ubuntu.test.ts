// The service itself is too slow for its own time limits on an emulated processor: `long/set-up/ubuntu` runs it.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { HostShell } from '../../../src/drivers/index.js';
import { assetsDir } from '../../../src/image/index.js';
import { TrialUnit } from '../../../src/sandbox/machine/unit.js';
import { runtimeConfiguration } from '../../../src/schema/index.js';
import { CHECKOUT } from '../../support/package/project.js';
import { makeServers, type Server } from '../../support/platforms/hosts/servers.js';
import { HAS_QEMU } from '../../support/qemu/virtual-machine.js';
import { LAYOUT, newNodeOn, RELEASE } from '../../support/sandbox/new-node.js';
import { HAS_RIG, type Rig, startRig } from '../../support/stock/rig.js';
import { stockDisk } from '../../support/stock/systems.js';

const timeout = 1_800_000;

/**
 * On an emulated processor, all profiles take minutes to compile, and the others confine no program of this machine. A
 * login that starts a user's systemd takes longer there than `ssh` waits.
 */
const PREPARE = `apparmor_parser --replace /etc/apparmor.d/unprivileged_userns
sed -i '/pam_systemd\\|pam_motd/d' /etc/pam.d/common-session /etc/pam.d/sshd`;

/** What decides where a copy runs. */
const PROBE = `import { probeSandbox } from './src/sandbox/isolation.js';
await probeSandbox().then(() => console.log('possible'), ({ code, fix }) => console.log(code, fix));`;

describe.runIf(HAS_RIG && HAS_QEMU)('Ubuntu 24.04 with its own kernel and AppArmor', { timeout }, () => {
  let rig: Rig;
  let server: Server;
  let node: Awaited<ReturnType<typeof newNodeOn>>;
  const run = (script: string) => rig.run(server.name, script);

  beforeAll(async () => {
    await stockDisk('ubuntu-24.04');
    rig = await startRig({ kind: 'nspawn' });
    [server] = (await makeServers(rig, ['one'], ['ubuntu-24.04'], ['qemu'])) as [Server];
    await run(PREPARE);
    node = await newNodeOn(rig, server);
  }, timeout);
  afterAll(() => rig?.stop(), timeout);

  test('denies a user the sandbox, with the code that sends a drill to a standby', async () => {
    const { outputFiles } = await build({
      ...({ bundle: true, minify: true, write: false, platform: 'node', format: 'esm' } as const),
      stdin: { contents: PROBE, resolveDir: CHECKOUT },
      external: ['*.node', 'cpu-features'],
      banner: { js: "import { createRequire as r_ } from 'node:module'; const require = r_(import.meta.url);" },
    });
    const files = {
      'probe.mjs': outputFiles.map(({ text }) => text).join(''),
      'fence.mjs': readFileSync(join(assetsDir(), 'fence.mjs'), 'utf8'),
      'assets.json': '{}',
    };
    const host = { address: server.address, user: 'admin', port: null, host_key: server.hostKey };
    await HostShell.on({ ...host, identity_file: server.identityFile }, { project: rig.dir }, async (shell) => {
      await shell.run('copy Node.js', `mkdir /opt/probe; install ${LAYOUT.program}/bin/node /opt/probe`);
      for (const [name, text] of Object.entries(files))
        await shell.run(`write ${name}`, `cat > /opt/probe/${name}`, Readable.from([Buffer.from(text)]));
    });
    const probe = 'env PATH=/usr/sbin:/usr/bin /opt/probe/node /opt/probe/probe.mjs';
    expect(await run(`runuser -u admin -- ${probe}`)).toMatch(/^QRT-FENCE .* AppArmor denies user namespaces/);
    expect(await run(probe)).toBe('possible');
  });

  test('lets a node isolate a copy', async () => {
    const { signal } = new AbortController();
    const configuration = runtimeConfiguration.parse({
      ...{ cluster_name: 'vault', engine: RELEASE, peers: [], balancer_address: null, ui: false },
      ...{ performance_multiplier: 10, autopilot_interval_ms: 1_000, seal: { type: 'shamir' } },
    });
    const { agent, tunnel } = await node.connect();
    onTestFinished(() => tunnel.close());
    const { openings } = await agent.startTrial({ configuration, key_services: [], identity: false }, signal);
    const unit = new TrialUnit('a', agent, await agent.dialTrial('control'), signal);
    const { own } = await unit.open({ openings });
    await unit.forbid([{ address: server.address, port: 22 }]);
    expect(unit.proof).toEqual({ interfaces: ['lo'], refused: 1 });
    await unit.start(own.path, { plugins: null }, ['version']);
    let output = '';
    await expect.poll(async () => (output += await unit.output()), { timeout: 300_000 }).toContain(RELEASE.version);
    await unit.close();
    expect(await run('cat /proc/sys/kernel/apparmor_restrict_unprivileged_userns')).toBe('1');
  });
});
