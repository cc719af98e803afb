import { expect, onTestFinished, test } from 'vitest';
import { NEWEST_TESTED } from '../../../src/schema/index.js';
import { nodeOn } from '../../support/platforms/hosts/jump-host.js';
import { leaderLast } from '../../support/platforms/hosts/reboots.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_RIG } from '../../support/stock/rig.js';

test.runIf(HAS_RIG)(
  'a server that falls silent after its node was removed is kept until the operator gives it up',
  { timeout: 1_200_000 },
  async () => {
    const team = await Team.start('nspawn', [NEWEST_TESTED.openbao]);
    onTestFinished(() => team.stop());
    await team.init();
    await team.deploy();
    const [old] = await leaderLast(team);
    const { id } = nodeOn(await team.lab.status(), old);
    await team.replace(old, await team.rent('spare'));

    let [isRemoved, cut]: [boolean, Promise<void> | undefined] = [false, undefined];
    const onLine = (line: string) => {
      process.stdout.write(`${line}\n`);
      if (isRemoved) cut ??= team.rig.cutPower(old.name);
      isRemoved ||= line.includes(`remove ${id}:`);
    };
    const { exitCode, text } = await team.lab.quorate(['deploy', 'prod', '--auto-approve'], { onLine });
    await cut;
    expect(exitCode, text).toBe(1);
    expect(text).toContain('QRT-SNAPSHOT-LAST-COPY');
    expect(text).toContain(`quorate node remove prod ${id} --lost`);

    expect(await team.succeeds(team.lab, 'node remove', id, '--lost')).toContain('3 voters');
    expect(await team.deploy()).toContain(`its data is still on ${old.address}`);
  },
);
