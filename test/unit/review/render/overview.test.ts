import { expect, it } from 'vitest';
import { render, reviewPlan, toPlan } from '../../../../src/review/index.js';
import { blueGreen } from '../../../support/review/clusters.js';
import { realPlanText } from '../../../support/review/plans.js';
import { create, reviewReal, reviewSynthetic, update } from '../../../support/review/review.js';

const FOR_PEOPLE = ['terminal', 'markdown', 'html'] as const;

/** A comment as it is first shown. */
function collapsed(markdown: string): string {
  const inner = markdown.replace(/<details>(?:(?!<details>).)*?<\/details>/gs, '▸');
  return inner === markdown ? inner : collapsed(inner);
}

it.each(['lab-create', 'lab-upgrade'])('%s fits into 30 lines, with the verdict first', async (name) => {
  const review = reviewReal(name);
  for (const text of [await render(review, 'terminal'), collapsed(await render(review, 'markdown'))]) {
    const lines = text.trimEnd().split('\n');
    expect(lines.length, text).toBeLessThanOrEqual(30);
    expect(lines[0]).toMatch(/(changes|needs approval)$/);
  }
});

it.each(FOR_PEOPLE)('%s answers the reviewer first, and ends with unrelated notes', async (format) => {
  expect(await render(reviewReal('lab-upgrade'), format)).toMatch(
    /lab: vault 1.19.0 → 1.21.1, blue\/green.*writes pause.*a snapshot is taken first.*quorate_seal.*no more fixes/s,
  );
});

it('keeps what it folds for --details, the collapsed sections and JSON', async () => {
  const review = reviewReal('lab-upgrade');
  for (const folded of ['members.a.machine_id', 'step down old a']) {
    expect(await render(review, 'terminal')).not.toContain(folded);
    expect(await render(review, 'terminal', { details: true })).toContain(folded);
    for (const format of ['markdown', 'html', 'json'] as const) expect(await render(review, format)).toContain(folded);
  }
});

it('hides no resource of another provider, and no edit that comes with an upgrade', async () => {
  const review = reviewSynthetic([
    ...blueGreen(),
    update('other_thing.one', { image: 'small' }, { image: 'large' }),
    update('quorate_load_balancer.other', { port: 8200 }, { port: 8300 }),
  ]);
  expect(await render(review, 'terminal')).toMatch(/other_thing\.one.*\+ image: "large".*\+ port: 8300/s);
  expect((await render(review, 'markdown')).split('<details><summary>Voters')[0]).toContain('other_thing.one');
});

it('repeats the overview and the open findings when they have scrolled away', async () => {
  const many = Array.from({ length: 30 }, (_, index) => create(`other_thing${index}.one`, { size: index }));
  const text = await render(reviewSynthetic([...blueGreen({ createBeforeDestroy: false }), ...many]), 'terminal');
  expect(text.split('\n').slice(-20).join('\n')).toMatch(/clients +requests fail.*Open findings.*blocked: /s);
});

it('says once in the headline that there is no way back from OpenBao', async () => {
  const plan = JSON.parse(realPlanText('lab-upgrade'), (key, value) =>
    key === 'engine' && value?.version === '1.21.1' ? { ...value, name: 'openbao', version: '2.7.2' } : value,
  );
  const review = reviewPlan(toPlan(plan));
  const expected = 'vault 1.19.0 → openbao 2.7.2, no way back';
  expect(review.headline.match(/vault 1\.19\.0 → openbao 2\.7\.2[:,] no way back/g)).toHaveLength(1);
  for (const format of FOR_PEOPLE) expect(await render(review, format)).toContain(`lab: ${expected}`);
});

it('announces no write pause for the repair of a node that is down', async () => {
  expect(await render(reviewReal('lab-repair'), 'terminal')).toMatch(/lab: repair.*no interruption is planned/s);
});
