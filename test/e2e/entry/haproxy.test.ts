import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { execa } from 'execa';
import { describe, expect, onTestFinished, test } from 'vitest';
import { LEASES } from '../../stock/network.js';
import { HAS_RIG, startRig } from '../../stock/rig.js';
import { CountingClient, whileCounting } from '../support/counting-client.js';
import { EVERYTHING } from '../support/everything.js';
import { LabAccess } from '../support/lab-access.js';
import { labOn } from './stock-cluster.js';

const GUIDE = new URL('../../../docs/guides/entry.md', import.meta.url);

describe.runIf(EVERYTHING && HAS_RIG)('HAProxy, configured as the guide says', () => {
  test('serves clients while all machines are replaced, and when one loses power', { timeout: 1_800_000 }, async () => {
    const rig = await startRig({ kind: 'nspawn' });
    onTestFinished(() => rig.stop(), 120_000);
    const entry = `Entry.at('${rig.operator}')`;
    const { lab, change } = labOn(rig, { entry });
    const access = new LabAccess(lab);
    // Only the addresses differ: the rig gives out its own in turn.
    let next = LEASES.first;
    const configuration = (/```haproxy\n([^`]+)```/.exec(readFileSync(GUIDE, 'utf8'))?.[1] ?? '')
      .replace('bind :', `bind ${rig.operator}:`)
      .replaceAll(/10\.0\.0\.\d+/g, () => rig.gateway.replace(/\d+$/, String(next++)));
    const file = path.join(lab.folder, 'haproxy.cfg');
    writeFileSync(file, configuration);
    await execa('haproxy', ['-c', '-f', file]);
    const haproxy = execa('haproxy', ['-db', '-f', file], { reject: false });
    onTestFinished(async () => {
      haproxy.kill();
      await Promise.all([haproxy, access.close()]);
      rmSync(path.dirname(lab.folder), { recursive: true, force: true });
    }, 120_000);

    await lab.deploy();
    await access.prepareMount(rig.operator);
    const old = await rig.list();
    await whileCounting(await CountingClient.start(access, rig.operator, 100), async (client) => {
      change({ entry, generation: 'two' });
      await lab.deploy();
      await client.countsOn();
      const [first, ...others] = await rig.list();
      expect(others).toHaveLength(2);
      expect(old).not.toContainEqual(first);
      await rig.cutPower(first?.name ?? '');
    });
  });
});
