import { readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Lab } from '../../support/labs/lab.js';
import { NEWEST } from '../../support/labs/newest.js';

test.runIf(NEWEST.every(Boolean))('a lab is deployed with the newest Node.js and Terraform', async () => {
  const lab = Lab.create({ label: 'newest', variables: { PATH: [...NEWEST, process.env['PATH']].join(':') } });
  onTestFinished(() => lab.remove());
  const quorate = (...args: string[]) => lab.run(path.join(NEWEST[0] ?? '', 'node'), ['bin/quorate.mjs', ...args]);
  const deployed = await quorate('deploy', lab.environment, '--auto-approve');
  expect(deployed.exitCode, deployed.text).toBe(0);
  expect(deployed.text).not.toMatch(/\w+Warning/);
  expect(JSON.parse((await quorate('status', lab.environment, '--json')).stdout)).toMatchObject({
    healthy: true,
    voters: 3,
  });
  expect((await quorate('deploy', lab.environment, '--auto-approve')).text).toContain('nothing to do');
  const { terraform_version } = JSON.parse(readFileSync(path.join(lab.store, 'terraform.tfstate'), 'utf8'));
  expect(NEWEST[1]).toContain(`terraform-${terraform_version}/`);
});
