import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { type Review, securityOnly } from '../../../src/review/index.js';
import { mainOf } from '../../support/labs/main-of.js';
import type { SharedLab } from '../../support/labs/shared-lab.js';

const policy = (where: string, ...capabilities: string[]) =>
  JSON.stringify({ app: `path "${where}" { capabilities = ${JSON.stringify(capabilities)} }` });

/** Reviews of one-line edits, for a lab of OpenBao 2.7.2 with the transit seal. They leave another stack deployed. */
export function edits({ lab, admin }: SharedLab): void {
  const declare = (edit: Readonly<Record<string, string>> = {}) => {
    const main = mainOf([lab], {
      engine: "Engine.openbao('2.7.2', { tlsMinVersion: 'tls13' })",
      policies: policy('kv/app/*', 'read', 'list'),
      authMethods: "{ approle: { type: 'approle' } }",
      audit: `Audit.toFolder(${JSON.stringify(path.join(lab.home, 'audit'))})`,
      snapshots: "Snapshots.every('1h')",
      ...edit,
    });
    writeFileSync(path.join(lab.dir, 'stacks/main.ts'), main.replace('{ Custody,', '{ Audit, Custody,'));
  };
  const review = async (exitCode: number, edit: Readonly<Record<string, string>>): Promise<Review> => {
    declare(edit);
    const outcome = await lab.quorate(['review', '--stack', lab.environment, '--format', 'json']);
    expect(outcome.exitCode, outcome.text).toBe(exitCode);
    return JSON.parse(outcome.stdout);
  };
  const report = ({ findings }: Review) =>
    findings.map(({ code, title, detail }) => `${code} ${title} (${detail})`).join('\n');

  beforeAll(async () => {
    declare();
    await lab.deploy();
    for (const role of ['web', 'batch'])
      await (await admin()).write(`auth/approle/role/${role}`, { token_policies: ['app'] });
  });

  test('a reformatted policy needs no approval', async () => {
    const { quorum } = await review(2, { policies: policy('kv/app/*', 'list', 'read') });
    expect(quorum[0]?.stack_changes).toMatchObject([{ summary: 'policies.app is rewritten, and grants the same' }]);
  });

  test('a policy for everything shows its rule, and a renamed auth method what it deletes', async () => {
    const result = await review(3, {
      policies: policy('*', 'read', 'sudo'),
      authMethods: "{ apps: { type: 'approle' } }",
    });
    expect(report(securityOnly(result))).toMatch(/QRV-IAM-WILDCARD policies.app .*read, sudo on path "\*"/);
    expect(report(result)).toContain('QRV-ACCESS-LOST authMethods.approle is renamed to apps: deletes 2 roles');
  });

  test('each removal, one zone, an older TLS and another port have their own finding', async () => {
    const removed = { policies: '{}', authMethods: '{}', audit: 'undefined', snapshots: 'undefined' };
    const text = report(
      await review(3, {
        ...removed,
        engine: "Engine.openbao('2.7.2')",
        platform: 'Platform.local({ zones: 1 })',
        port: '8300',
      }),
    );
    for (const finding of [
      'QRV-ACCESS-LOST policies.app is removed',
      'QRV-ACCESS-LOST authMethods.approle is removed',
      'QRV-AUDIT-OFF audit is removed',
      'QRV-PROTECTION-OFF snapshots is removed',
      'QRV-QUORUM-ZONE losing zone zone-1',
      'QRV-TLS-WEAKER tlsMinVersion: tls13 → tls12',
      'QRV-CLIENTS-BREAK port: 8200 → 8300: every client breaks',
    ])
      expect(text).toContain(finding);
  });

  test('Shamir says that people must unseal', async () => {
    expect(report(await review(3, { seal: 'Seal.shamir().after(Seal.transit())' }))).toContain(
      'seal: transit → shamir: people must unseal after every restart',
    );
  });

  test('a misspelled capability and another type of auth method are rejected in the plan', async () => {
    const text = report(
      await review(4, { policies: policy('kv/app/*', 'raed'), authMethods: "{ approle: { type: 'jwt' } }" }),
    );
    expect(text).toMatch(/QRT-POLICY-INVALID.*"raed"/);
    expect(text).toContain('QRT-AUTH-TYPE');
  });

  test('a downgrade is blocked', async () => {
    expect((await review(4, { engine: "Engine.openbao('2.7.1')" })).headline).toContain('QRT-DOWNGRADE');
  });
}
