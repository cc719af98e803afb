import { rmSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { Takeover } from '../../support/platforms/hosts/takeover.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const ADOPT = 'adopt prod --in-place --yes';
const SERVICE = 'node_modules/.bin/quorate heal prod --watch --drill-every 0 --patience 1';

test.runIf(HAS_RIG)(
  'a cluster with a shared store is handed back and taken over again, and its service does not interfere',
  { timeout: 1_800_000 },
  async () => {
    const site = await Takeover.start();
    onTestFinished(() => site.stop());
    const { lab } = site;
    await site.init();
    await site.succeeds(ADOPT);
    await site.rig.run(site.jump.name, 'install -d -m 700 -o admin /srv/quorate');
    await site.succeeds('store move prod --ssh jump:/srv/quorate');
    rmSync(lab.store, { recursive: true });
    const lines: string[] = [];
    const onLine = (line: string) => lines.push(line) && process.stdout.write(`service: ${line}\n`);
    const logs = (text: RegExp) => expect.poll(() => lines.join('\n'), { timeout: 300_000 }).toMatch(text);
    const service = lab.start('unshare', [...lab.wrapper.slice(1), ...SERVICE.split(' ')], { onLine });
    onTestFinished(async () => {
      process.kill(service.pid, 'SIGTERM');
      await service.ended;
    });
    await logs(/no machine is lost/);

    await site.unnoticed(() => site.succeeds('adopt prod --leave'));
    await logs(/QRT-JOINING/);
    const { problems } = JSON.parse((await site.type('status prod --json', { onLine: () => undefined })).stdout);
    expect(problems).toContainEqual(expect.objectContaining({ code: 'QRT-NO-LEADER', message: 'no node is active' }));
    expect(await site.units()).toEqual(['enabled running']);
    await site.unnoticed(() => site.succeeds(ADOPT));

    await site.expectTakenOver();
    const { operations } = JSON.parse((await site.type('store log prod --json', { onLine: () => undefined })).stdout);
    const kinds = operations.map(({ kind }: { kind: string }) => kind);
    expect(kinds).toContain('adopt');
    expect(kinds).not.toContain('heal');
  },
);
