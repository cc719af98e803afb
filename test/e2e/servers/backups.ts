import { expect, test } from 'vitest';
import { layoutOf } from '../../../src/platforms/hosts/set-up/service-layout.js';
import { serviceProperties } from '../../../src/platforms/service-unit.js';
import { COPIES, SERVICE } from '../../support/platforms/hosts/set-up.js';
import type { Scenario } from './scenario.js';

const SSH = '-o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR';
const ACCOUNT = 'quorate-backup-prod';
/** Forged copies have this Raft index. */
const FORGED = '999999999';
const SOON = { timeout: 180_000, interval: 2_000 };

/** What the credentials of a node and of the service cannot do to the copies on the backup server. */
export function protectedBackups(scenario: Scenario): void {
  /** The id of a manual snapshot, and the path of its copy without the extension. */
  let [id, copy] = ['', ''];
  const onBackup = (script: string) => scenario.team.run(scenario.backup, `cd ${COPIES}; ${script}`);
  const sums = async () => (await onBackup("find . -name '*.snap' -o -name '*.json' | xargs sha256sum")).split('\n');
  const asService = (words: string) => {
    const { settings, quorate } = layoutOf('prod');
    const options = serviceProperties(settings)
      .map((one) => `--property='${one}'`)
      .join(' ');
    const run = `systemd-run --quiet --wait --pipe --collect ${options} ${quorate.join(' ')} ${words}`;
    return scenario.team.run(scenario.team.jump, `${run} < /dev/null 2>&1; echo "exit $?"`);
  };

  test("a node's key can neither delete nor overwrite a backup, and forged ones make none expire", async () => {
    const { team, backup } = scenario;
    ({ id } = JSON.parse(await team.succeeds(team.lab, 'snapshot take', '--json')));
    await expect.poll(() => onBackup(`find . -name ${id}.json`), SOON).toContain(id);
    copy = (await onBackup(`find . -name ${id}.json -printf %P`)).replace(/\.json$/, '');
    const [cluster] = copy.split('/');
    // The server's clock cannot be set, so one copy is made to look as if it had arrived three days ago.
    await onBackup(`old=${cluster}/scheduled/$(date -u -d '3 days ago' +%Y%m%dT%H0000Z)-${FORGED}0
      for end in snap json; do cp -p ${copy}.$end $old.$end; touch -d "$(date -u -d '3 days ago' '+%F %H:00:00Z')" $old.$end; done`);
    const before = await sums();

    const attacks = [
      ...[`rm ${copy}.snap`, `rm ${copy}.json`, `rename ${copy}.snap hidden`, `rename ${cluster} hidden`],
      ...[`chmod 600 ${copy}.snap`, `put /tmp/junk ${copy}.snap`, `put /tmp/junk ${copy}.json`, 'rmdir audit'],
    ];
    const login = `${SSH} -i /tmp/key ${ACCOUNT}@${backup.address}:/snapshots`;
    const outcomes = await team.run(
      team.servers[0],
      `umask 077; cat /var/lib/quorate-services/*/home/config/storage-credentials > /tmp/key; echo junk > /tmp/junk
      try() { if sftp -b - ${login} > /dev/null 2>&1; then echo done; else echo refused; fi; }
      ${attacks.map((attack) => `echo '${attack}' | try`).join('\n')}
      for hours in $(seq -24 12 840); do
        name=${cluster}/scheduled/$(date -u -d "$hours hours ago" +%Y%m%dT%H5959Z)-${FORGED}
        echo "put /tmp/junk $name.snap"; echo "put /tmp/junk $name.json"
      done | try`,
    );
    expect(outcomes.split('\n')).toEqual([...attacks.map(() => 'refused'), 'done']);
    await onBackup(`systemctl is-active ${ACCOUNT}.timer && systemctl start ${ACCOUNT}.service`);
    expect(await sums()).toEqual(expect.arrayContaining(before));
  });

  test('the service has no login there, and restores a backup in spite of the forged ones', async () => {
    const { team, backup } = scenario;
    expect(await onBackup(`grep -rls ${SERVICE} /etc/passwd /etc/sudoers /etc/sudoers.d || true`)).toBe('');
    const logIn = (user: string) => `ssh -n ${SSH} -i /var/lib/${SERVICE}/.ssh/id_ed25519 ${user}@${backup.address} id`;
    for (const user of [SERVICE, 'admin', ACCOUNT])
      expect(await team.run(team.jump, `${logIn(user)} 2>&1; true`)).toContain('Permission denied');

    expect(await asService('snapshot copies prod --json')).toMatch(new RegExp(`"id": "${id}".*exit 0$`, 's'));
    expect(await asService('drill restore prod --from-copy')).toMatch(/can be restored.*exit 0$/s);
  });

  test('a copy that is lost there is made again', async () => {
    const sum = () => onBackup(`sha256sum ${copy}.snap 2>&1; true`);
    const before = await sum();
    await onBackup(`rm ${copy}.snap */scheduled/*-${FORGED}*`);
    await expect.poll(sum, SOON).toBe(before);
    await scenario.team.expectHealthy();
  });
}
