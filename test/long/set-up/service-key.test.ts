import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { openEnvironment } from '../../../src/environment/index.js';
import { Account } from '../../../src/platforms/hosts/set-up/accounts.js';
import { openAccounts } from '../../../src/platforms/hosts/set-up/personal-accounts.js';
import { OperationsHost } from '../../../src/platforms/hosts/set-up/service-host.js';
import type { SetUpContext } from '../../../src/platforms/index.js';
import { makeServers, type Server } from '../../support/platforms/hosts/servers.js';
import { SERVICE } from '../../support/platforms/hosts/set-up.js';
import { HAS_RIG, type Rig, startRig } from '../../support/stock/rig.js';

const HOME = `/var/lib/${SERVICE}`;
const SSH = 'ssh -n -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR';

const hostOf = ({ address, hostKey, identityFile }: Server) => {
  const host_key = hostKey.split(' ', 2).join(' ');
  return { address, host_key, user: 'admin', port: null, identity_file: identityFile };
};

describe.runIf(HAS_RIG)('the servers after somebody has left', () => {
  let rig: Rig;
  let operations: Server;
  let server: Server;
  let context: SetUpContext;

  beforeAll(async () => {
    rig = await startRig({ kind: 'nspawn' });
    [operations, server] = (await makeServers(rig, ['operations', 'one'])) as [Server, Server];
    writeFileSync(join(rig.dir, 'cdktf.json'), '{}');
    const quiet = { signal: new AbortController().signal, progress: () => undefined, warn: () => undefined };
    context = { environment: openEnvironment(rig.dir, 'prod'), ...quiet };
  });
  afterAll(() => rig?.stop());

  test("a copy of the service's key opens no server after its replacement, and its session ends", async () => {
    const account = await Account.of('service', context.environment);
    await rig.run('operations', `${account.create('/bin/sh')}\ninstall -d -m 700 -o ${SERVICE} -g ${SERVICE} ${HOME}`);
    await rig.run('operations', `printf '[Service]\\nExecStart=sleep 600\\n' > /etc/systemd/system/${SERVICE}.service`);
    const servers = [{ ...hostOf(server), ip: server.address }];
    const service = { host: hostOf(operations), servers, source_address: null };
    await new OperationsHost(context, service).replaceKey();
    await rig.run('operations', `install -m 600 ${HOME}/.ssh/id_ed25519 /root/copy`);
    const logIn = ({ address }: Server) => `${SSH} -i /root/copy ${SERVICE}@${address}`;
    const opens = () =>
      Promise.all(
        [operations, server].map((one) => rig.run('operations', `${logIn(one)} echo yes 2> /dev/null || echo no`)),
      );
    const sessions = () =>
      rig.run('one', `stat -c %U /proc/[0-9]* 2> /dev/null | grep -c '^${SERVICE.slice(0, 7)}' || true`);
    expect(await opens()).toEqual(['yes', 'yes']);
    await rig.run('operations', `systemd-run --quiet --unit session ${logIn(server)} sleep 600`);
    await expect.poll(sessions).not.toBe('0');

    await new OperationsHost(context, service).replaceKey();
    expect(await opens()).toEqual(['no', 'no']);
    await expect.poll(() => rig.run('operations', 'systemctl is-active session || true')).not.toBe('active');
  });

  test('an account counts until it has expired and runs no process', async () => {
    const tasks = () => openAccounts(context, [operations, server].map(hostOf), ['carol', "o'brien", 'root']);
    expect(await tasks()).toEqual([]);
    await rig.run('one', 'useradd carol; systemd-run --quiet --unit left --uid carol sleep 600');
    expect(await tasks()).toEqual([expect.stringContaining(`carol on ${server.address}`)]);
    await rig.run('one', 'usermod --expiredate 1 carol');
    expect(await tasks()).toHaveLength(1);
    await rig.run('one', 'systemctl stop left');
    expect(await tasks()).toEqual([]);
  });
});
