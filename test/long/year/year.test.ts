import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { NEWEST_TESTED } from '../../../src/schema/index.js';
import { HAS_ACME, startAcme } from '../../support/labs/acme.js';
import { nodeOn } from '../../support/platforms/hosts/jump-host.js';
import { bootsOf, leaderLast, rebootedSince } from '../../support/platforms/hosts/reboots.js';
import { RoamingClient } from '../../support/platforms/hosts/roaming-client.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_RIG } from '../../support/stock/rig.js';
import { startWebhook, URL_SECRET } from '../../support/webhook.js';

const NAME = 'vault.example.com';
const VALIDITY_SECONDS = 360;
const PATIENT = { timeout: 600_000, interval: 2_000 };
const SERVICE = `heal prod --watch --interval 3 --patience 0.5 --drill-every 0.002 --reboot --window 00:00-23:59
--webhook-file url --heartbeat-file url`.split(/\s/);
const DAMAGE = `for file in /var/lib/quorate-services/*/home/snapshots/*.snap; do
  printf damaged | dd of=$file bs=1 seek=500 conv=notrunc,nocreat status=none || true
done`;
const lose = (id: string) => `systemctl disable --now quorate-prod-${id}.service
rm -r /var/lib/quorate-services/prod-${id} /etc/systemd/system/quorate-prod-${id}*; systemctl daemon-reload`;

test.runIf(HAS_RIG && HAS_ACME)(
  'a compressed year passes with only the service running',
  { timeout: 3_000_000 },
  async () => {
    const team = await Team.start('nspawn', [NEWEST_TESTED.openbao]);
    onTestFinished(() => team.stop());
    const { lab } = team;
    // Still without root, but on the loopback of the CA and the webhook.
    lab.wrapper = ['unshare', '--user', '--map-user=65534', '--map-group=65534'];
    await team.init();
    const ca = await startAcme(join(lab.dir, 'acme'), VALIDITY_SECONDS);
    team.edit('{ Custody,', '{ Certificate, Custody,');
    team.edit(
      "// names: ['",
      "certificate: Certificate.fromCommand(['acme/sign.sh'], { roots: 'acme/root.pem' }), names: ['",
    );
    team.edit("every('1h')", "every('1m')");
    const token = await team.bootstrap(await team.deploy());
    // What is outdated already depends on the day of the run.
    const start = JSON.parse(await team.succeeds(lab, 'status', '--json'));
    const advice = new Set<string>(start.notes.join().match(/QRT-(PACKAGES-OLD|END-OF-SUPPORT)/g));
    if (start.engine_support) advice.add('QRT-ENGINE-UNSAFE');

    const webhook = await startWebhook(5);
    const events = () => webhook.posts.map(({ event, code }) => `${event} ${code}`);
    writeFileSync(join(lab.dir, 'url'), `${webhook.url}\n`);
    const lines: string[] = [];
    const count = (pattern: RegExp) => lines.filter((line) => pattern.test(line)).length;
    const onLine = (line: string) => lines.push(line) && process.stdout.write(`${new Date().toISOString()} ${line}\n`);
    const service = lab.start('unshare', [...lab.wrapper.slice(1), 'node_modules/.bin/quorate', ...SERVICE], {
      onLine,
    });
    const client = new RoamingClient(
      team.servers.map(({ address }) => address),
      { ca, servername: NAME },
      token,
    );
    const patchDay = async () => {
      const [boots, before] = [await bootsOf(team), count(/^prod: rebooted /)];
      await team.onAll('touch /run/reboot-required');
      await expect.poll(() => count(/^prod: rebooted /), PATIENT).toBe(before + 3);
      expect(await rebootedSince(team, boots)).toHaveLength(3);
    };
    try {
      await expect.poll(() => count(/was restored in the sandbox/), PATIENT).toBeGreaterThan(0);
      // Nothing is renewed during the replacement, which must not outlast a certificate that has only minutes left.
      const seen = Math.max(1, client.certificates.size);
      await expect.poll(() => client.certificates.size, PATIENT).toBeGreaterThan(seen);
      const [, standby] = await leaderLast(team);
      const lost = nodeOn(start, standby).id;
      await team.run(standby, lose(lost));
      await expect.poll(() => count(/^prod: applied after/), PATIENT).toBe(1);
      await team.expectHealthy();
      await patchDay();
      await expect.poll(() => team.onAll(DAMAGE).then(events), PATIENT).toContain('problem QRT-DRILL-FAILED');
      for (let quarter = 2; quarter <= 4; quarter++) await patchDay();
      await expect.poll(events, PATIENT).toContain('resolved QRT-DRILL-FAILED');
      await expect.poll(() => client.certificates.size, PATIENT).toBeGreaterThan(3);
      await team.expectHealthy();
      expect(nodeOn(await lab.status(), standby).id).not.toBe(lost);
    } finally {
      await client.stop();
      process.kill(service.pid, 'SIGTERM');
      await service.ended;
    }

    const { written, failures, moves, gapMs } = client;
    process.stdout.write(
      `${written} writes, ${failures.length} failed, ${moves.length} moves, longest gap ${gapMs} ms\n`,
    );
    expect.soft(failures.filter(({ at }) => moves.every((move) => Math.abs(move - at) > 5_000))).toEqual([]);
    expect.soft([count(/^waiting for \S+ to boot/), count(/^step down /)]).toEqual([12, 4]);
    const expected = [...advice, 'QRT-DRILL-FAILED'].map((code) => `problem ${code}`);
    // A certificate of six minutes can near its end during a repair. That is posted, and has to end with its renewal.
    const isOfCertificate = (event: string) => event.endsWith('QRT-CERTIFICATE-EXPIRES');
    expect.soft(events().filter(isOfCertificate).join('')).toMatch(/^(problem [A-Z-]+resolved [A-Z-]+)*$/);
    const others = events().filter((event) => !isOfCertificate(event));
    expect.soft(others.sort()).toEqual([...expected.sort(), 'resolved QRT-DRILL-FAILED']);
    expect(webhook.pings).toBeGreaterThan(12);
    expect([count(/the heartbeat failed/) > 0, lines.join().includes(URL_SECRET)]).toEqual([true, false]);
    expect((await service.ended).exitCode).toBe(0);
  },
);
