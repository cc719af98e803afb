import { expect, test } from 'vitest';
import { losingNothing } from '../../support/platforms/hosts/inventory.js';
import { TEAM_DIRECTORY } from '../../support/platforms/hosts/team.js';
import { deployResult, type Scenario } from './scenario.js';

/** From one operator to two. */
export function sharing(scenario: Scenario): void {
  test('one command shares store and state, but only on a server outside the cluster', async () => {
    const { team } = scenario;
    const [, two] = team.servers;
    const onMember = await team.quorate('store move', '--ssh', `${two.address}:/home/admin`);
    expect(onMember.text).toMatch(/QRT-STORE-EXPOSED: .* runs its node/);
    expect(await team.run(two, 'ls /home/admin')).toBe('');

    expect(await losingNothing(team, () => team.share())).toContain('has only one share holder');
    const onJump = (script: string) => team.run(team.jump, `cd ${TEAM_DIRECTORY} && ${script}`);
    expect(await onJump('ls')).toBe('state\nstore');
    expect(await onJump('grep -rl users/alice .')).toMatch(/^\.\/state\/prod-config\/\S+$/);
    expect(await onJump("grep -rl 'PRIVATE KEY' . | cut -d/ -f2 | sort -u")).toBe('store');
    expect(await onJump('find . -perm /g=rwx')).toContain('./store/');
    expect(await onJump('find . -perm /o=rwx')).toBe('');
  });

  test('a clone and a login are all that a colleague needs', async () => {
    const { team } = scenario;
    await team.hire();
    expect(await deployResult(team, team.colleague)).toBe('nothing');
    const terraform = ['terraform', '-chdir=cdktf.out/stacks/prod', 'state', 'list'];
    expect(await team.succeeds(team.colleague, 'store exec', '--', ...terraform)).toContain('quorate_cluster.cluster');
  });
}
