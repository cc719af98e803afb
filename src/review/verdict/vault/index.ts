import { MOUNT_TYPE } from '../../../schema/index.js';
import type { Reviewed } from '../../changes/resource-change.js';
import type { Masker } from '../../mask/masker.js';
import { type SafeText, say } from '../../mask/safe-text.js';
import { field, stringField } from '../../value/json.js';
import type { Code } from '../catalogue.js';
import type { Draft } from '../draft.js';
import type { Surroundings } from '../security/surroundings.js';
import { accessFindings, harmlessPolicies } from './access.js';
import { administratorsIn } from './administrators.js';
import { applicationGains } from './applications.js';
import { type ArgumentFinding, argumentFindings } from './arguments.js';

/** Findings for the provider `vault`, which also configures OpenBao. Mounts and keys are among the holdings. */
export function vaultFindings(all: readonly Reviewed[], around: Surroundings, masker: Masker): Draft[] {
  const items = all.filter(({ raw }) => raw.type.startsWith('vault_') && raw.mode !== 'data');
  const administrators = administratorsIn(items, masker);
  const explained = new Set(administrators.flatMap((one) => one.items));
  const harmless = harmlessPolicies(items);
  const gains = applicationGains(items, around);
  const summarized = new Set(gains.flatMap((gain) => gain.explained));
  const beyondSummary = (item: Reviewed) =>
    findingsOf(item).filter(({ code }) => !summarized.has(item) || !IN_SUMMARY.includes(code));
  const findingsOf = (item: Reviewed): Draft[] => {
    const { kind, address } = item.change;
    const title = kind === 'update' ? interrupted(item, masker) : lost(item, around, masker);
    const losses: ArgumentFinding[] =
      title === undefined ? [] : [{ code: 'QRV-ACCESS-LOST', address, title, about: INTERRUPTING }];
    if (!['create', 'update', 'replace'].includes(kind)) return losses;
    const specific = [...losses, ...accessFindings(item, harmless, around, masker)];
    return [...specific, ...argumentFindings(item, specific, around, masker)];
  };
  return [
    ...administrators.map(({ finding }) => finding),
    ...gains.map(
      ({ subject, sentence }): Draft => ({
        code: 'QRV-IAM-ATTACHED',
        address: subject.change.address,
        title: masker.message(sentence),
      }),
    ),
    ...items.filter((item) => !explained.has(item)).flatMap(beyondSummary),
  ];
}

/** What the sentence about an application says already. */
const IN_SUMMARY: readonly Code[] = ['QRV-IAM-ATTACHED', 'QRV-IAM-BROADENED', 'QRV-TRUST-CHANGED', 'QRV-VALUE-UNKNOWN'];

/** The arguments that a finding about lost access explains. */
const INTERRUPTING = ['path', 'name', 'role_name', 'role', 'disabled', 'min_decryption_version'];
const AUTH_METHOD = /^vault_(?:\w+_)?auth_backend$/;

/** What clients lose with an object, and whether they also lose it when it is created again, with a new ID. */
const LOSSES: readonly (readonly [type: RegExp, loss: (name: SafeText) => SafeText, isRenewed?: true])[] = [
  [AUTH_METHOD, (name) => say`everybody who logs in through ${name} is locked out, and their tokens are revoked`, true],
  [/^vault_approle_auth_backend_role$/, (name) => say`the role ID and all secret IDs of ${name} stop working`, true],
  [/^vault_identity_(?:entity|group)$/, (name) => say`tokens of ${name} lose its policies`, true],
  [/^vault_identity_oidc_(?:client|provider|role)$/, (name) => say`applications that rely on ${name} fail`, true],
  [/^vault_(?:token|approle_auth_backend_role_secret_id)$/, () => say`whoever uses this credential is locked out`],
  [
    /_auth_backend_(?:role|user|group|config|client|cert|sts_role)$|^vault_github_(?:team|user)$/,
    (name) => say`nobody can log in through ${name} any more`,
  ],
  [/^vault_policy$|^vault_identity_\w+_(?:policies|alias|ids)$/, (name) => say`tokens lose what ${name} allows`],
  [
    /_secret_(?:backend_)?(?:\w+_)?(?:role|roleset|account|connection|library|library_set)$|^vault_plugin$/,
    (name) => say`clients get no more credentials from ${name}`,
  ],
];

function lost({ raw, change }: Reviewed, around: Surroundings, masker: Masker): SafeText | undefined {
  const [, loss, isRenewed] = LOSSES.find(([type]) => type.test(raw.type)) ?? [];
  if (change.kind !== 'delete' && !(change.kind === 'replace' && (isRenewed || isRenamed(raw.change))))
    return undefined;
  // The finding for its mount or group says it all.
  if (around.isGoing(raw, ['backend', 'mount', 'group_id', 'entity_id', 'canonical_id'])) return undefined;
  return loss?.(masker.text(nameIn(raw.change.before) ?? raw.address));
}

function nameIn(values: unknown): string | undefined {
  const names = ['role_name', 'role', 'name', 'username', 'groupname', 'path', 'backend', 'type'];
  return names.map((name) => stringField(values, name)).find(Boolean);
}

function isRenamed({ before, after }: Reviewed['raw']['change']): boolean {
  return nameIn(before) !== nameIn(after);
}

function interrupted({ raw }: Reviewed, masker: Masker): SafeText | undefined {
  const { before, after } = raw.change;
  const [from, to] = [before, after].map((values) => stringField(values, 'path'));
  if ((AUTH_METHOD.test(raw.type) || MOUNT_TYPE.test(raw.type)) && from && to && from !== to)
    return say`${masker.text(from)} moves to ${masker.text(to)}: clients of the old path fail, and its leases are revoked`;
  if (field(before, 'disabled') !== true && field(after, 'disabled') === true)
    return say`it is disabled: its tokens stop working`;
  const [was = 0, becomes = 0] = [before, after].map((values) => Number(field(values, 'min_decryption_version') ?? 0));
  return becomes > Math.max(was, 1) ? say`ciphertexts of key versions below ${becomes} cannot be decrypted` : undefined;
}
