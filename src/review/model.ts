import * as z from 'zod';
import { membershipStep } from '../schema/index.js';
import { type SafeText, safeText, say } from './mask/safe-text.js';

/**
 * How much a finding weighs. `blocked`: must not be applied; `unclear`: the plan does not say enough to judge;
 * `approval`: a person decides; `note`: worth knowing.
 */
export const severity = z.enum(['blocked', 'unclear', 'approval', 'note']);
export type Severity = z.infer<typeof severity>;

/** Result of the whole review. */
export const decision = z.enum(['nothing', 'changes', 'approval', 'unclear', 'blocked']);
export type Decision = z.infer<typeof decision>;

/** Exit codes. Scripts of users rely on them; 1 is reserved for errors of the tool. */
export const EXIT_CODES: Readonly<Record<Decision, 0 | 2 | 3 | 4>> = {
  nothing: 0,
  changes: 2,
  approval: 3,
  unclear: 3,
  blocked: 4,
};

/** One line of a difference; `~` is a summary that belongs to neither side. */
export const differenceLine = z.object({ sign: z.enum(['+', '-', ' ', '~']), text: safeText });
export type DifferenceLine = z.infer<typeof differenceLine>;

/** One kind of traffic in a comparison of firewall rules, with its peers; null when there was or is no rule for it. */
export const firewallRow = z.object({
  /** Names or descriptions of the rules; empty for rules without any. */
  name: safeText,
  /** For example `ingress tcp 443`. */
  traffic: safeText,
  before: safeText.nullable(),
  after: safeText.nullable(),
});
export type FirewallRow = z.infer<typeof firewallRow>;

/** What a change of a value means, where the text of the value does not show it. */
export const meaning = z.object({
  kind: z.enum(['policy', 'network', 'document', 'json', 'set']),
  /** Whether more is allowed than before. `unclear`: not known before the apply, or not readable. */
  effect: z.enum(['broadened', 'narrowed', 'equal', 'changed', 'unclear']),
  summary: safeText,
  lines: z.array(differenceLine),
  /** Lines that were left out because there were too many. */
  omitted: z.int(),
  /** Firewall rules that differ, for a table; absent for everything else, and in reviews of older versions. */
  rules: z.array(firewallRow).optional(),
});
export type Meaning = z.infer<typeof meaning>;

/** The difference of one attribute, at the most specific path. */
export const attributeChange = z.object({
  path: safeText,
  action: z.enum(['add', 'remove', 'change', 'reorder', 'same']),
  /** Null when the attribute is not set. */
  before: safeText.nullable(),
  after: safeText.nullable(),
  /** Known only after the apply. */
  unknown: z.boolean(),
  sensitive: z.boolean(),
  /** True when this attribute forces the replacement of the object. */
  replaces: z.boolean(),
  meaning: meaning.nullable(),
  /** The values with an inner structure as lines; absent for simple ones, and in reviews of older versions. */
  lines: z.object({ before: z.array(safeText).optional(), after: z.array(safeText).optional() }).optional(),
});
export type AttributeChange = z.infer<typeof attributeChange>;

export const changeKind = z.enum([
  'create',
  'update',
  'replace',
  'delete',
  'forget',
  'read',
  'import',
  'move',
  'no-op',
]);
export type ChangeKind = z.infer<typeof changeKind>;

/** In which order a replacement happens. */
export const replaceOrder = z.enum(['create-before-destroy', 'destroy-before-create', 'create-and-forget']);
export type ReplaceOrder = z.infer<typeof replaceOrder>;

/** What is planned for one object. */
export const change = z.object({
  /** Project that it belongs to, in a review of several; absent otherwise. */
  project: safeText.optional(),
  address: safeText,
  /**
   * What the object is: its name, group and region, or who gets which role on what. Absent where the address says as much,
   * and in reviews of older versions.
   */
  subject: safeText.optional(),
  mode: z.enum(['managed', 'data']),
  type: safeText,
  provider: safeText.nullable(),
  /** Address of the module, null in the root. */
  module: safeText.nullable(),
  kind: changeKind,
  order: replaceOrder.nullable(),
  reason: z.object({ code: z.string(), text: safeText }).nullable(),
  replace_paths: z.array(safeText),
  previous_address: safeText.nullable(),
  /** Key of a deposed object: an older one that an earlier apply left at the same address. */
  deposed: safeText.nullable(),
  /** Id or identity of the imported object, in words. */
  importing: safeText.nullable(),
  generated_configuration: z.boolean(),
  /** True when the object holds something that cannot be recreated, or has deletion protection. */
  protected: z.boolean(),
  /** Which of both: `protected` or, for example, `holds data`. Only for what is destroyed; absent in older reviews. */
  stake: safeText.optional(),
  /** True when a finding about an application says all that matters about it; absent otherwise. */
  summarized: z.literal(true).optional(),
  attributes: z.array(attributeChange),
  unchanged: z.array(z.object({ path: safeText, value: safeText })),
  /** Attributes that were left out because there were too many. */
  omitted: z.int(),
  /** How many of them do not change; absent when none, and in reviews of older versions. */
  omitted_unchanged: z.int().optional(),
  /** Digest of the omitted attributes in their masked form, so that the fingerprint covers them. */
  omitted_digest: z.string().nullable(),
});
export type Change = z.infer<typeof change>;

/** "vault 1.19.0 → 1.21.1"; null when the engine does not change, or is unknown before or after. */
export function engineChange({ before, after }: QuorumVerdict['engine']): SafeText | null {
  if (before === null || after === null || before === after) return null;
  const [name] = before.split(' ', 1);
  const same = name !== undefined && after.startsWith(`${name} `);
  return say`${before} → ${same ? (after.slice(name.length + 1) as SafeText) : after}`;
}

/** A change of an output of the root module. */
export const outputChange = z.object({
  /** Project that it belongs to, in a review of several; absent otherwise. */
  project: safeText.optional(),
  name: safeText,
  kind: z.enum(['create', 'update', 'delete', 'no-op']),
  attributes: z.array(attributeChange),
});
export type OutputChange = z.infer<typeof outputChange>;

/** A check, precondition or postcondition. */
export const check = z.object({
  /** Project that it belongs to, in a review of several; absent otherwise. */
  project: safeText.optional(),
  address: safeText,
  kind: safeText,
  status: z.enum(['pass', 'fail', 'error', 'unknown']),
  problems: z.array(safeText),
});
export type Check = z.infer<typeof check>;

/** A change that Terraform defers to a later plan. */
export const deferredChange = z.object({ project: safeText.optional(), reason: safeText, change });
export type DeferredChange = z.infer<typeof deferredChange>;

/** An action of a provider that runs during the apply. */
export const action = z.object({
  /** Project that it belongs to, in a review of several; absent otherwise. */
  project: safeText.optional(),
  address: safeText,
  type: safeText,
  trigger: safeText.nullable(),
  configuration: z.array(attributeChange),
});
export type Action = z.infer<typeof action>;

/** What a finding is about. `--security-only` keeps the area `security`, and what is `blocked` or `unclear`. */
export const findingArea = z.enum(['security', 'quorum', 'destruction', 'plan']);
export type FindingArea = z.infer<typeof findingArea>;

/** Who accepted a finding, why, and until when (ISO date). */
export const acknowledgement = z.object({ reason: safeText, by: safeText.nullable(), expires: z.string() });

/** Something that a reviewer should know, with a stable code that is documented in docs/reference/findings.md. */
export const finding = z.object({
  /** Project that it belongs to, in a review of several; absent otherwise. */
  project: safeText.optional(),
  code: z.string().regex(/^QRV-[A-Z0-9-]+$/),
  severity,
  area: findingArea,
  /** What the finding is about: an address, or null for the whole plan. */
  address: safeText.nullable(),
  /** One sentence: what would happen. */
  title: safeText,
  /** The evidence, or what a mistake would cost. */
  detail: safeText.nullable(),
  /** What to do. */
  cure: safeText.nullable(),
  acknowledged: acknowledgement.nullable(),
});
export type Finding = z.infer<typeof finding>;

/** What happens to a machine, member, balancer or store. */
export const plannedAction = z.enum(['keep', 'create', 'update', 'replace', 'destroy', 'forget']);
export type PlannedAction = z.infer<typeof plannedAction>;

/** A machine of a cluster, as the plan sees it. */
export const fleetMachine = z.object({
  address: safeText,
  slot: safeText.nullable(),
  zone: safeText.nullable(),
  role: safeText,
  fate: plannedAction,
  /** True when Terraform destroys the old machine before it creates the new one. */
  destroyed_first: z.boolean(),
  image_changes: z.boolean(),
});
export type FleetMachine = z.infer<typeof fleetMachine>;

/** A moment of the apply with its voters, quorum and tolerance. A figure is null when the plan does not tell it. */
export const moment = z.object({
  what: safeText,
  voters: z.int().nullable(),
  quorum: z.int().nullable(),
  tolerance: z.int().nullable(),
  shortfall: membershipStep.shape.shortfall,
});
export type Moment = z.infer<typeof moment>;

/** One edit of a cluster's stack, in the stack's terms. */
export const stackChange = z.object({
  /** The option, for example `engine`, `policies.app` or `options.logLevel`. */
  option: safeText,
  /** One line that stands by itself, for example `openbao 2.7.1 → 2.7.2` or `port: 8200 → 8300`. */
  summary: safeText,
  /** What clients will notice; null when nothing, apart from the restarts and elections of the membership plan. */
  client_impact: safeText.nullable(),
  /** What reverting the edit does not undo; null when it undoes everything. */
  irreversible: safeText.nullable(),
  /** Codes of the findings that the edit causes. */
  findings: z.array(z.string()),
});
export type StackChange = z.infer<typeof stackChange>;

/** Whether one cluster keeps quorum at every moment of the apply. */
export const quorumVerdict = z.object({
  /** Project that it belongs to, in a review of several; absent otherwise. */
  project: safeText.optional(),
  environment: safeText.nullable(),
  cluster: safeText,
  verdict: z.enum(['kept', 'bootstrap', 'untouched', 'unclear', 'blocked', 'destroyed']),
  headline: safeText,
  engine: z.object({ before: safeText.nullable(), after: safeText.nullable() }),
  voters: z.object({ before: z.int().nullable(), after: z.int().nullable() }),
  lowest_tolerance: z.int().nullable(),
  machines: z.array(fleetMachine),
  /** The moments of the apply, in order. */
  moments: z.array(moment),
  /** Steps that the convergence has planned; null when they are not known before the apply. */
  membership_plan: z.array(membershipStep.extend({ step: safeText, reason: safeText })).nullable(),
  /** The edits of the stack, the engine first. Empty for a repair or a first deploy; absent in older reviews. */
  stack_changes: z.array(stackChange).optional(),
  /** The main settings of a new cluster, as lines; absent for every other. */
  settings: z.array(safeText).optional(),
  /** Present if the destroyed nodes had no cluster when last observed, as after `adopt --leave`. */
  empty: z.literal(true).optional(),
  /** Present if the plan found no active node: the verdict `kept` then only says that it does no further harm. */
  leaderless: z.literal(true).optional(),
});
export type QuorumVerdict = z.infer<typeof quorumVerdict>;

/** One node of the picture. `change` is its index in the list of changes; null when nothing is planned for it. */
export const topologyNode = z.object({
  id: z.string(),
  kind: z.enum(['cluster', 'machine', 'seal', 'balancer', 'store', 'network', 'other']),
  label: safeText,
  detail: safeText.nullable(),
  zone: safeText.nullable(),
  fate: plannedAction,
  change: z.int().nullable(),
});
export type TopologyNode = z.infer<typeof topologyNode>;

/** Parts of the clusters and their connections, for the picture. */
export const topology = z.object({
  nodes: z.array(topologyNode),
  edges: z.array(z.object({ from: z.string(), to: z.string(), fate: plannedAction })),
  /** Number of machines that are left out to keep the picture readable. */
  omitted: z.int(),
});
export type Topology = z.infer<typeof topology>;

/** Version of the published model. Fields are only renamed or removed together with a new version. */
export const REVIEW_SCHEMA = 1;

/** How many objects each kind of change touches. A replacement counts under `create`, `destroy` and `replace`. */
export const counts = z.object({
  create: z.int(),
  update: z.int(),
  destroy: z.int(),
  replace: z.int(),
  forget: z.int(),
  import: z.int(),
  move: z.int(),
  read: z.int(),
  drift: z.int(),
  deferred: z.int(),
  actions: z.int(),
  outputs: z.int(),
  failed_checks: z.int(),
  unchanged: z.int(),
});
export type Counts = z.infer<typeof counts>;

/** What an approval of this review covers besides the readable content. */
export const approval = z.object({
  /** Version of the rules that judged the plan. Under another version, the plan needs a new approval. */
  rules: z.string(),
  /** Identifies the key of the digests; null when the review was made without a key. */
  key: z.string().nullable(),
  /** Objects that get a masked value, with a digest of the value that only holders of the key can make. */
  masked: z.array(z.object({ what: safeText, digest: z.string().nullable() })),
  /** Digest of the synthesized stack; only in an offline review. */
  configuration: z.string().optional(),
  /** The variables whose values that digest covers. */
  variables: z.array(z.string()).optional(),
});
export type Approval = z.infer<typeof approval>;

/** Where a plan comes from, and how far it can be relied on. */
export const planOrigin = z.object({
  tool: z.enum(['terraform', 'opentofu', 'unknown']),
  tool_version: safeText.nullable(),
  /** Null when the plan does not say (OpenTofu, Terraform before 1.8). */
  applyable: z.boolean().nullable(),
  complete: z.boolean().nullable(),
  errored: z.boolean(),
  /** False when the state is known not to have been refreshed; null when the plan does not show it. */
  refreshed: z.boolean().nullable(),
  /** The git revision that an offline review assumes to be deployed and healthy; absent for a real plan. */
  base: safeText.optional(),
});

export const exitCode = z.union([z.literal(0), z.literal(2), z.literal(3), z.literal(4)]);

/** What only one project of a review of several has; its changes and findings are in the lists of all projects. */
export const project = z.object({
  name: safeText,
  plan: planOrigin,
  decision,
  exit_code: exitCode,
  headline: safeText,
  counts,
  irrelevant_drift: z.int(),
  topology,
  fingerprint: z.string(),
  approval: approval.nullable(),
});

/** The review of a plan, as `quorate review --format json` prints it. Every text in it is masked. */
export const review = z.object({
  schema: z.literal(REVIEW_SCHEMA),
  environment: safeText.nullable(),
  plan: planOrigin,
  /** The projects of a review of several plans; absent for one plan. */
  projects: z.array(project).optional(),
  decision,
  exit_code: exitCode,
  headline: safeText,
  counts,
  findings: z.array(finding),
  quorum: z.array(quorumVerdict),
  changes: z.array(change),
  drift: z.array(change),
  /** Drift that nothing in the configuration depends on: counted, not shown. */
  irrelevant_drift: z.int(),
  outputs: z.array(outputChange),
  checks: z.array(check),
  deferred: z.array(deferredChange),
  actions: z.array(action),
  topology,
  /** Digest of the canonical changes: two plans with the same fingerprint do the same. */
  fingerprint: z.string(),
  /** Null in a review that was written before approvals covered masked values. */
  approval: approval.nullable().default(null),
});
export type Review = z.infer<typeof review>;
