import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type Server as Listener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { selfSigned } from '../../../../src/custody/index.js';
import { AUDIT_DEVICE } from '../../../../src/engine/index.js';
import { TRANSIT_KEY, transitServer } from '../../../../src/engine/transit-server.js';
import { hexSha256 } from '../../../../src/lib/index.js';
import { SILENCE_MS } from '../../../../src/protocol/sandbox/commands.js';
import { ENDED } from '../../../../src/protocol/sandbox/network.js';
import { sealEndpoints, settingsOf } from '../../../../src/sandbox/cluster-seal.js';
import { TrialUnit } from '../../../../src/sandbox/machine/unit.js';
import { Sandbox } from '../../../../src/sandbox/sandbox.js';
import { runtimeConfiguration, type TrialRequest } from '../../../../src/schema/index.js';
import { EVERYTHING } from '../../../support/everything.js';
import { makeServers, type Server } from '../../../support/platforms/hosts/servers.js';
import { LAYOUT, newNodeOn, RELEASE, UNIT } from '../../../support/sandbox/new-node.js';
import { SOAK } from '../../../support/soak.js';
import { HAS_RIG, type Rig, startRig } from '../../../support/stock/rig.js';
import { WITH_CLOUD_INIT } from '../../../support/stock/systems.js';

const timeout = 600_000;
const { signal } = new AbortController();
const configuration = runtimeConfiguration.parse({
  ...{ cluster_name: 'vault', engine: RELEASE, peers: [], balancer_address: null, ui: false },
  ...{ performance_multiplier: 5, autopilot_interval_ms: 1_000, seal: { type: 'shamir' } },
});
/** Lists the copy's processes and files. */
const LEFT = `pgrep -f 'agent/tria[l].cjs|slee[p] 600'; find ${LAYOUT.root}/trial-files ${LAYOUT.run}/trial 2>/dev/null; true`;

const IN_CI = 'debian-12';

for (const image of EVERYTHING ? WITH_CLOUD_INIT.filter((one) => SOAK || one !== IN_CI) : ([IN_CI] as const)) {
  describe.runIf(HAS_RIG)(`the unit of an upgrade trial on ${image}`, { timeout }, () => {
    let rig: Rig;
    let server: Server;
    let node: Awaited<ReturnType<typeof newNodeOn>>;
    let session: Awaited<ReturnType<typeof node.connect>>;
    const run = (script: string) => rig.run(server.name, script);

    beforeAll(async () => {
      rig = await startRig({ kind: 'nspawn' });
      [server] = (await makeServers(rig, ['one'], [image])) as [Server];
      node = await newNodeOn(rig, server);
      session = await node.connect();
    }, timeout);
    afterAll(async () => {
      session?.tunnel.close();
      await rig?.stop();
    }, timeout);

    async function started(key_services: TrialRequest['key_services'] = [], { agent } = session) {
      const { openings } = await agent.startTrial({ configuration, key_services, identity: false }, signal);
      const unit = new TrialUnit('a', agent, await agent.dialTrial('control'), signal);
      onTestFinished(() => unit.close());
      return { unit, found: await unit.open({ openings }) };
    }

    /** A unit with data, and a program that keeps running. */
    async function busy(through = session) {
      const { unit } = await started([], through);
      await unit.write('/copy/data/vault.db', 'the copy');
      await unit.start('/usr/bin/sleep', { plugins: null }, ['600']);
      expect(await run(LEFT)).toMatch(/^\d+\n\d+\n.*vault\.db/s);
      return unit;
    }

    /** The output of a shell script that runs in place of the engine. */
    async function inside(unit: TrialUnit, script: string): Promise<string> {
      await unit.start('/bin/sh', { plugins: null }, ['-c', script]);
      let output = '';
      await expect.poll(async () => (output += await unit.output())).toContain(ENDED);
      return output.slice(0, output.indexOf(ENDED)).trim();
    }

    async function listening(): Promise<{ address: string; port: number; asked: string[] }> {
      const asked: string[] = [];
      const listener: Listener = createServer(({ url = '' }, response) => response.end(`${asked.push(url)}`));
      await once(listener.listen(0, rig.operator), 'listening');
      onTestFinished(() => void listener.close());
      return { address: rig.operator, port: (listener.address() as AddressInfo).port, asked };
    }

    /** Overrides settings of the unit until the test ends. */
    async function override(settings: string): Promise<void> {
      const dir = `/run/systemd/system/${UNIT}-trial.service.d`;
      await run(`mkdir -p ${dir}; printf '[Service]\n${settings}\n' > ${dir}/a.conf; systemctl daemon-reload`);
      onTestFinished(async () => void (await run(`rm -r ${dir}; systemctl daemon-reload`)));
    }

    test("runs the image's engine as a third user without privileges, who sees none of the server's data", async () => {
      const { unit, found } = await started();
      await unit.forbid([{ address: server.address, port: 22 }]);
      expect(unit.proof).toEqual({ interfaces: ['lo'], refused: 1 });
      expect(await inside(unit, `${found.own.path} version`)).toContain(`v${RELEASE.version}`);
      const user = await inside(unit, 'id -u; grep CapEff /proc/self/status');
      expect(user).toMatch(/^6[1-5]\d{3}\nCapEff:\t0+$/);
      const paths = [LAYOUT.home, LAYOUT.run, '/run/dbus', '/var/log', '/home/admin', '/dev/log', '/proc/1'];
      expect((await run(`ls -dL ${paths.join(' ')}`)).split('\n')).toHaveLength(paths.length);
      expect(await inside(unit, `ls -dL /usr ${paths.join(' ')} 2>/dev/null`)).toBe('/usr');
      await unit.write('/keys/1', 'a key');
      expect(await inside(unit, 'stat -f -c %T /keys/1')).toBe('tmpfs');
      for (const id of [60800, 60801, 65534]) {
        const read = `setpriv --reuid ${id} --regid ${id} --clear-groups ls ${LAYOUT.root}/trial-files/copy 2>&1; true`;
        expect(await run(read)).toContain('Permission denied');
      }
      await unit.close();
      expect(await run(LEFT)).toBe('');
    });

    test('reaches the key service, and nothing else that its server reaches', async () => {
      const [keys, other] = [await listening(), await listening()];
      const { unit } = await started([{ address: keys.address, port: keys.port }]);
      const ask = (options: string, { address, port }: typeof keys) =>
        `curl --silent --fail ${options} http://${address}:${port}/ || printf no; echo`;
      const ways = ['--proxytunnel --proxy $HTTPS_PROXY', '--proxy $HTTP_PROXY', "--noproxy '*'"];
      const tried = async (to: typeof keys) => await inside(unit, ways.map((way) => ask(way, to)).join('\n'));
      expect([await tried(keys), await tried(other)]).toEqual(['1\n2\nno', 'no\nno\nno']);
      expect(await run(ask('', other))).toBe('1');
    });

    test('lets an engine use a transit seal on another host, with TLS end to end', async () => {
      const { certificate: cert, key } = await selfSigned('transit', rig.operator, 3_600_000);
      const transit = transitServer('token', () => [{ id: '1', key: Buffer.alloc(32, 1).toString('base64') }]);
      const listener = createTlsServer({ cert, key }, (socket) => transit.emit('connection', socket));
      await once(listener.listen(0, rig.operator), 'listening');
      onTestFinished(() => void listener.close());
      const address = `https://${rig.operator}:${(listener.address() as AddressInfo).port}`;
      const seal = { type: 'transit', address, ...TRANSIT_KEY, ca_cert: cert, credentials_id: '1' } as const;
      const { unit, found } = await started([...sealEndpoints(seal)]);
      const sandbox = await Sandbox.in(unit, signal);
      const secrets = { token: undefined, keys: [], credentials: 'token' };
      const engine = await sandbox.initialize(found.own, settingsOf(seal, { secrets }, []));
      expect(await engine.sealStatus()).toMatchObject({ type: 'transit', sealed: false });
      expect(await inside(unit, `touch ${AUDIT_DEVICE.file} && echo writable`)).toBe('writable');
      await engine.close();
    });

    test('runs a binary that is sent in several pieces', async () => {
      const [file, content] = [
        join(rig.dir, 'sent'),
        `#!/bin/sh\nexec sha256sum $0\n${randomBytes(5e6).toString('hex')}`,
      ];
      writeFileSync(file, content);
      const { unit } = await started();
      await unit.send(file, '/copy/current/engine');
      expect(await inside(unit, '/copy/current/engine')).toBe(`${hexSha256(content)}  /copy/current/engine`);
    });

    test.each([
      ['PrivateNetwork=no', 'the sandbox has a network interface: lo, eth0'],
      ['BindReadOnlyPaths=/etc', 'the sandbox sees files of its host: /etc/passwd'],
    ])('accepts no data with %s', async (setting, reason) => {
      await override(setting);
      const message = `a cannot isolate the copy: ${reason}`;
      await expect(started()).rejects.toMatchObject({ code: 'QRT-TRIAL-MACHINE', message });
      await expect.poll(() => run(LEFT)).toBe('');
    });

    test('reports why it does not start', async () => {
      await override('BindPaths=/missing');
      await expect(started()).rejects.toMatchObject({
        code: 'QRT-TRIAL-MACHINE',
        message: expect.stringContaining('/missing'),
      });
      expect(await run(LEFT)).toBe('');
    });

    test('ends before it fills the disk', async () => {
      const binds = `/usr -/bin -/sbin -/lib -/lib64 ${LAYOUT.program} ${LAYOUT.run}/trial/sockets:/sockets`;
      await override(`BindPaths=\nBindPaths=${binds}\nTemporaryFileSystem=/copy:mode=1777,size=520M`);
      const { unit } = await started();
      await unit.start('/bin/sh', { plugins: null }, ['-c', 'head -c 50M /dev/zero > big; sleep 600']);
      await expect.poll(() => unit.failure?.code).toBe('QRT-DISK-FULL');
      await expect.poll(() => run(LEFT)).toBe('');
    });

    test("is wiped when the deploy's connection is lost", async () => {
      const own = await node.connect();
      const unit = await busy(own);
      own.tunnel.close();
      await expect.poll(() => run(LEFT), { timeout: SILENCE_MS / 2 }).toBe('');
      await expect(unit.output()).rejects.toMatchObject({ code: 'QRT-TRIAL-MACHINE' });
    });

    test('is wiped when the agent is killed', async () => {
      await busy();
      await run(`systemctl kill --signal=KILL ${UNIT}-agent.service`);
      await expect.poll(() => run(LEFT), { timeout: SILENCE_MS / 2 }).toBe('');
      session.tunnel.close();
      session = await node.connect();
    });

    test('is wiped before the node tries to join, even while a deploy still uses it', async () => {
      const unit = await busy();
      // The node has no engine yet, so the join itself waits in vain.
      session.agent.join({ leader: { id: 'b-0badcafe', address: server.address }, non_voter: true }).catch(() => null);
      await expect.poll(() => run(LEFT), { timeout: SILENCE_MS / 2 }).toBe('');
      await expect(unit.output()).rejects.toMatchObject({ code: 'QRT-TRIAL-MACHINE' });
      await run(`systemctl restart ${UNIT}-agent.service`);
      session.tunnel.close();
      session = await node.connect();
    });

    test.runIf(EVERYTHING)('is wiped when the deploy falls silent', async () => {
      const { agent } = session;
      await agent.startTrial({ configuration, key_services: [], identity: false }, signal);
      const line = await agent.dialTrial('control');
      onTestFinished(() => void line.destroy());
      expect(await run(LEFT)).not.toBe('');
      await expect.poll(() => run(LEFT), { timeout: 2 * SILENCE_MS, interval: 2_000 }).toBe('');
    });

    test.runIf(EVERYTHING)('does not start again after a power cut, and its files are deleted', async () => {
      await busy();
      await rig.cutPower(server.name);
      session.tunnel.close();
      await rig.powerOn(server.name);
      await expect.poll(() => run(LEFT), { timeout: timeout / 2, interval: 1_000 }).toBe('');
    });
  });
}
