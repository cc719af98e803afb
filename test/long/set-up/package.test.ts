import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { acquireOpenTofu } from '../../../src/engine/index.js';
import { os } from '../../../src/lib/index.js';
import { CHECKOUT } from '../../support/package/project.js';
import { Newcomer } from '../../support/platforms/hosts/newcomer.js';
import { makeServers, type Server } from '../../support/platforms/hosts/servers.js';
import { SERVICE } from '../../support/platforms/hosts/set-up.js';
import { HAS_RIG, startRig } from '../../support/stock/rig.js';

const CDKTF = `${join(CHECKOUT, 'node_modules/.bin/cdktf')} deploy prod --auto-approve`;

test.runIf(HAS_RIG)(
  'with the packed package, cdktf installs and updates the service, and only the move needs quorate deploy',
  { timeout: 900_000 },
  async () => {
    await acquireOpenTofu();
    const rig = await startRig({ kind: 'nspawn' });
    onTestFinished(() => rig.stop());
    const [servers, newcomer] = await Promise.all([makeServers(rig, ['one', 'operations']), Newcomer.arrive()]);
    onTestFinished(() => newcomer.leave());
    const [one, operations] = servers as [Server, Server];
    const type = newcomer.workstation('first', one);
    const state = () => rig.run('operations', `systemctl is-active ${SERVICE} || true`);

    expect(
      await type(`npx quorate init --hosts admin@${one.address} --ops admin@${operations.address} --yes`),
    ).toContain('Without --backup');
    await type('npx quorate engine add openbao@2.7.2');
    expect(await type(CDKTF)).toContain('the service starts once the store is on');
    expect(await state()).toBe('inactive');
    expect(await type('npx quorate deploy prod --auto-approve')).toMatch(/the service runs.*Commit cdktf\.json/s);
    await rig.run('operations', `systemctl stop ${SERVICE}`);
    const project = (await type('pwd -P')).trim();
    const stateServers = async () =>
      (
        await Promise.all(
          ['prod', 'prod-config'].map((name) => os.processesEndingWith(`${project}/cdktf.out/stacks/${name}`)),
        )
      ).flat();
    await Promise.all([type(CDKTF), expect.poll(stateServers, { interval: 1_000, timeout: 180_000 }).not.toEqual([])]);
    expect(await state()).toBe('active');
    await expect.poll(stateServers).toEqual([]);
  },
);
