import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parsePlan } from '../../../src/review/plan/parse.js';
import { render } from '../../../src/review/render/index.js';
import { reviewPlan } from '../../../src/review/review.js';
import { codes, NOW } from '../../support/review/review.js';

/** Small plans with one difficulty each. */
const DIR = join(import.meta.dirname, '../../support/review/fixtures/misjudged');

/** The right answer to one plan. */
interface Answer {
  /** Codes of all findings, each once, in their order: every other finding is wrong. */
  readonly codes: readonly string[];
  /** What the report says. */
  readonly texts?: readonly (string | RegExp)[];
  /** What no report says. */
  readonly never?: readonly (string | RegExp)[];
}

const ANSWERS: Readonly<Record<string, Answer>> = {
  'api-management-replaced': { codes: ['QRV-DATA-DESTROYED'] },
  'boundary-removed': { codes: ['QRV-GUARD-REMOVED'], texts: ['permissions_boundary no longer applies'] },
  'errored-blamed-on-target': { codes: ['QRV-PLAN-ERRORED'], never: ['-target'] },
  'iam-user-called-a-bucket': { codes: ['QRV-PROTECTION-OFF'], texts: ['this aws_iam_user'], never: ['bucket'] },
  'ingress-unknown-new': { codes: ['QRV-VALUE-UNKNOWN'], texts: ['ingress is known only after apply'] },
  'key-vault-access-policy-resource': {
    codes: ['QRV-IAM-ATTACHED'],
    texts: ['gives newcomer Get, List, Set, Delete, Purge on secrets in vault kv-shop'],
  },
  'last-snapshot-promised': { codes: ['QRV-DATA-DESTROYED'], texts: ['the deletion will fail'], never: ['is kept'] },
  'new-api-policy-one-address': { codes: [] },
  's3-expire-all': { codes: ['QRV-DATA-DESTROYED'], texts: ['older than 1 day'] },
  's3-versioning-suspended': { codes: ['QRV-PROTECTION-OFF'], texts: ['status is switched off'] },
  'unknown-action-read-as-update': { codes: ['QRV-PLAN-UNKNOWN-ACTION'], texts: ['CANNOT TELL'] },
  'vault-auth-destroyed': { codes: ['QRV-ACCESS-LOST'], texts: ['logs in through approle is locked out'] },
  'azure-google-open': {
    codes: ['QRV-DATA-DESTROYED', 'QRV-NET-WORLD', 'QRV-PUBLIC-STORE'],
    texts: [
      /QRV-DATA-DESTROYED azurerm_storage_account\.data/,
      /QRV-NET-WORLD azurerm_network_security_rule\.ssh: anybody on the internet is let in: SSH/,
      /QRV-NET-WORLD google_compute_firewall\.ssh: anybody on the internet is let in: SSH/,
      /QRV-PUBLIC-STORE google_storage_bucket_iam_member\.all/,
    ],
  },
  'azure-owner-by-id': {
    codes: ['QRV-IAM-ATTACHED'],
    texts: ['gives Owner to deployer on subscription 0a0a0a0a-1111-2222-3333-444444444444'],
  },
  'azure-resource-group-destroyed': {
    codes: ['QRV-DATA-DESTROYED'],
    texts: ['everything in it is deleted', 'warehouse is recreated', 'moved block'],
  },
  'azure-role-by-id-unreadable': {
    codes: ['QRV-IAM-ATTACHED'],
    texts: ['gives Reader to 77777777-aaaa-bbbb-cccc-888888888888 on resource group logs'],
  },
  'azure-role-told-twice': {
    codes: ['QRV-IAM-ATTACHED'],
    texts: [/Reader to \S+ on resource group logs · 1 to create/],
  },
  'azure-services-firewall': { codes: ['QRV-NET-WORLD'], texts: ['every customer of Azure is let in'] },
  'basic-word': { codes: [], texts: ['Basic monitoring alerts'] },
  'big-number-a': { codes: [], texts: ['12345678901234567890'] },
  'big-number-b': { codes: [], texts: ['12345678901234567891'] },
  'blocked-store-called-open': { codes: [] },
  'ci-wrapper': { codes: [], texts: ['NOTHING TO DO'] },
  'ci-wrapper-old': { codes: [], texts: ['NOTHING TO DO'] },
  'destroyed-outside-three-clouds': {
    codes: ['QRV-PROTECTED-DESTROYED', 'QRV-DATA-DESTROYED'],
    texts: [
      /QRV-PROTECTED-DESTROYED aiven_pg\.ledger/,
      /QRV-DATA-DESTROYED github_repository\.billing/,
      /QRV-DATA-DESTROYED kubernetes_namespace\.shop/,
    ],
  },
  'download-address-masked': {
    codes: [],
    texts: [/- .*\/releases\/stable\/platform\/agent/, /\+ .*\/uploads\/anybody\/platform\/agent/],
  },
  'eks-open-by-default': { codes: ['QRV-INTERNET-FACING'], texts: ['tcp 443 from 0.0.0.0/0'] },
  'env-secret': { codes: ['QRV-SECRET-CLEAR'], never: ['correct-horse-battery'] },
  'exposed-outside-three-clouds': {
    codes: ['QRV-NET-WORLD', 'QRV-PUBLIC-STORE'],
    texts: [/QRV-NET-WORLD hcloud_firewall\.db.*SSH/, /QRV-PUBLIC-STORE github_repository\.billing/],
  },
  'firewall-reaches-more-machines': {
    codes: ['QRV-NET-WORLD'],
    texts: ['ingress tcp 22 from 0.0.0.0/0, so far only for bastion'],
  },
  headline: { codes: ['QRV-NET-WORLD'], texts: [/APPROVAL {2}\S+: anybody on the internet is let in: SSH/] },
  'kubectl-manifest-called-secret': { codes: [], texts: ['type: ClusterIP', 'app: ledger'] },
  'kubectl-manifest-change-hidden': {
    codes: [],
    texts: [
      /- .*registry\.example\.com\/web:1\.4/,
      /\+ .*registry\.example\.net\/web:latest/,
      /- .*privileged: false/,
      /\+ .*privileged: true/,
    ],
  },
  'lambda-url-public': { codes: ['QRV-IAM-PUBLIC'], texts: ['everybody may call it'] },
  'logs-destroyed': { codes: ['QRV-DATA-DESTROYED'], texts: ['the records in it are deleted'] },
  'lower-case-secret-missed': { codes: ['QRV-SECRET-CLEAR'], texts: ['smtp_password'], never: ['k3-Lvv92-aalqp'] },
  'marked-secret-called-clear': { codes: [], never: ['k3-Lvv92-aalqp'] },
  'masked-name': { codes: [], texts: [/administrator_login_password.*\(sensitive value\)/] },
  'name-equals-password': { codes: [], texts: [/identifier.*harborview/, /password.*\(sensitive value\)/] },
  'name-of-secret-called-secret': { codes: [], texts: ['pg-credentials'] },
  'new-bucket': { codes: [] },
  'nsg-destination-widened': {
    codes: ['QRV-NET-WORLD'],
    texts: [/ingress tcp 22 .*10\.40\.0\.4/, 'ingress tcp 22 from *, so far only for 10.40.0.4/32'],
  },
  'nsg-priority-swapped': {
    codes: ['QRV-NET-WORLD'],
    texts: ['SSH (tcp 22)', /deny ingress tcp 22 .*100.*4000/, 'which deny-ssh denied so far'],
  },
  'old-plan-key-in-clear': { codes: ['QRV-PLAN-OLD'], texts: [/raw_key.*\(sensitive value\)/], never: ['pTz3v9'] },
  'open-block-removed': { codes: [] },
  'pass-any-role': { codes: ['QRV-IAM-WILDCARD'], texts: ['iam:PassRole on every resource'] },
  'public-policy': {
    codes: ['QRV-PUBLIC-STORE'],
    texts: ['s3:GetObject on arn:aws:s3:::data/* to everybody'],
  },
  'rds-encryption-not-set': { codes: ['QRV-ENCRYPTION-OFF'] },
  'rds-unencrypted': { codes: ['QRV-ENCRYPTION-OFF'] },
  'refresh-only': { codes: [], texts: ['terraform_data.x', 'exit code 2'] },
  'role-without-who-and-where': {
    codes: ['QRV-IAM-ATTACHED'],
    texts: ['gives roles/owner to user:partner@example.net on project shop-prod'],
  },
  'rule-index': {
    codes: ['QRV-NET-WIDENED'],
    texts: ['new traffic by 1 rule', /more traffic is let through\n\s+transit port 443 from 10\.1\.1\.0\/24/],
  },
  'ssm-string': { codes: [], texts: ['vpc-0a1b2c3d'] },
  'unknown-tag': { codes: [], texts: [/Owner.*\(known after apply\)/] },
};

/** Files that hold no plan to review, with the reason that is given. */
const REFUSED: Readonly<Record<string, RegExp>> = {
  'no-plan-argument': /without a plan file/,
  'two-plans': /2 plans/,
};

const textOf = (name: string) => readFileSync(join(DIR, `${name}.json`), 'utf8');
const review = (name: string) => reviewPlan(parsePlan(textOf(name)), { now: NOW });

describe('plans that are easily misjudged', () => {
  it.each(Object.entries(ANSWERS))('%s', async (name, answer) => {
    const found = review(name);
    const report = await render(found, 'terminal');
    for (const text of answer.texts ?? []) expect(report).toMatch(text);
    for (const text of answer.never ?? []) expect(JSON.stringify(found)).not.toMatch(text);
    expect(codes(found)).toEqual(answer.codes);
  });

  it.each(Object.entries(REFUSED))('%s is refused', (name, reason) => {
    expect(() => parsePlan(textOf(name))).toThrow(reason);
  });

  it('are told apart by numbers that a double would round alike', () => {
    expect(review('big-number-a').fingerprint).not.toBe(review('big-number-b').fingerprint);
  });
});
