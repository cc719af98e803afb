import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Lab } from '../../support/labs/lab.js';
import { SOAK } from '../../support/soak.js';

/** Number of parallel deploys: on a busy computer cdktf is late to read what Terraform prints right before it ends. */
const AT_ONCE = 10;
const EACH = SOAK ? 5 : 1;

const labs = Array.from({ length: AT_ONCE }, () => Lab.create({ label: 'refusals' }));

beforeAll(() => {
  for (const lab of labs) {
    mkdirSync(lab.store, { recursive: true });
    writeFileSync(path.join(lab.store, 'working'), 'a file where the folder should be');
  }
});
afterAll(async () => {
  await Promise.all(labs.map((lab) => lab.remove()));
});

test(
  `each of ${AT_ONCE * EACH} refused deploys shows the reason`,
  async () => {
    const outcomes = await Promise.all(
      labs.map(async (lab) => {
        const texts: string[] = [];
        for (let deploy = 1; deploy <= EACH; deploy += 1) {
          const { exitCode, text } = await lab.cdktf(['deploy', lab.environment, '--auto-approve']);
          expect(exitCode).toBe(1);
          texts.push(text);
        }
        return texts;
      }),
    );
    const texts = outcomes.flat();
    expect(texts).toHaveLength(AT_ONCE * EACH);
    expect(texts.filter((text) => !text.includes('QRT-WORKING-STORE'))).toEqual([]);
    for (const lab of labs) {
      const { text } = await lab.quorate(['watch', lab.environment]);
      expect(text).toMatch(/last refusal [^\n]*\n {2}QRT-WORKING-STORE/);
    }
  },
  30 * 60_000,
);
