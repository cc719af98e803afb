import type { Holding } from '../changes/holdings.js';
import { holdingIn, refusesDeletion } from '../changes/protection.js';
import type { Reviewed } from '../changes/resource-change.js';
import type { Masker } from '../mask/masker.js';
import { listed, type SafeText, say } from '../mask/safe-text.js';
import type { Change } from '../model.js';
import type { ResourceChange } from '../plan/format.js';
import { grantOf } from '../semantic/iam/grants.js';
import { describeRule } from '../semantic/network/rule.js';
import { ownersOf, rulesOfResource } from '../semantic/network/rules-of.js';
import { field, isRecord, listField, stringField } from '../value/json.js';
import { type Mark, markOf } from '../value/marks.js';
import type { Surroundings } from '../verdict/security/surroundings.js';
import { grantText } from './grant.js';

const HOLDS: Readonly<Partial<Record<Holding, SafeText>>> = {
  key: say`holds a key`,
  secret: say`holds a secret`,
  accounts: say`holds accounts`,
  names: say`holds names`,
  workloads: say`holds workloads`,
  group: say`holds other objects`,
};

/** Attributes with the name that people know an object by, best first. */
const NAMES = [
  ...['name', 'Name', 'display_name', 'bucket', 'identifier', 'cluster_identifier', 'function_name', 'alarm_name'],
  ...['key_name', 'title', 'friendly_name', 'cluster_name', 'domain_name', 'repository', 'table_id', 'dataset_id'],
  ...['family', 'user_principal_name', 'username', 'email', 'user_email_address', 'filename', 'fqdn'],
  ...['destination_cidr_block', 'cidr_block', 'description'],
];

/** Attributes with the group that an object belongs to, and with its region. */
const GROUPS = ['resource_group_name', 'namespace', 'project'];
const REGIONS = ['location', 'region', 'zone', 'availability_zone'];

/** Ids that people search for: `i-0a1b2c3d4e5f60718`. */
const READABLE_ID = /^[a-z]{1,12}-[0-9a-f]{8,17}$/;

const LONGEST = 100;

/** Adds to a change what its object is, and what is at stake when it is destroyed. */
export function described({ raw, change }: Reviewed, around: Surroundings, masker: Masker): Change {
  const subject = subjectOf(raw, around, masker) ?? (isNameless(change) ? settingsOf(change) : undefined);
  const isLost = change.protected && (change.kind === 'delete' || change.kind === 'replace');
  return { ...change, ...(subject && { subject }), ...(isLost && { stake: stakeOf(raw) }) };
}

/**
 * What the object of a change is, in a few words: its name, group and region, who gets which role on what, or what a
 * firewall rule lets through. Undefined when its address says as much.
 */
function subjectOf(raw: ResourceChange, around: Surroundings, masker: Masker): SafeText | undefined {
  // Of our own, environment, slot and role are in the address, and the quorum verdict says the rest.
  if (raw.type.startsWith('quorate_')) return undefined;
  const { before, after, before_sensitive, after_sensitive } = raw.change;
  const values = isRecord(after) ? after : before;
  const grant = grantOf(raw.type);
  const given = grant === undefined ? undefined : grantText(raw, grant, around, masker);
  if (given !== undefined) return given;
  const rules = ownersOf(raw.type).length === 0 ? [] : rulesOfResource(raw.type, values);
  if (rules.length > 0) return masker.list(rules.map(describeRule), 2);
  const locations = locationsIn(values, isRecord(after) ? after_sensitive : before_sensitive);
  const text = (names: readonly string[]) =>
    names.map((name) => textIn(locations, name)).find((one) => one !== undefined);
  const id = textIn(locations, 'id');
  const name = text(NAMES) ?? (id !== undefined && READABLE_ID.test(id) ? id : undefined);
  if (name === undefined) return undefined;
  const where = [text(GROUPS), text(REGIONS)].flatMap((one) =>
    one === undefined || one === name ? [] : [lastOf(one)],
  );
  const isReported = raw.address.includes(name);
  if (where.length === 0) return isReported ? undefined : masker.text(name);
  const location = masker.list(where);
  return isReported ? say`in ${location}` : say`${masker.text(name)} in ${location}`;
}

function isNameless({ kind, type }: Change): boolean {
  return kind === 'delete' && !type.startsWith('quorate_');
}

/** The zone in `projects/shop/zones/europe-west1-b`. */
function lastOf(location: string): string {
  return location.slice(location.lastIndexOf('/') + 1);
}

/** A few settings of a destroyed object that has no name, so that readers know which one it was. */
function settingsOf({ attributes }: Change): SafeText | undefined {
  const telling = attributes.filter(
    ({ path, before, sensitive }) =>
      !sensitive && before !== null && before.length <= 60 && !/(?:^|_)(?:id|arn)$|^tags/.test(path),
  );
  return telling.length === 0
    ? undefined
    : listed(telling.slice(0, 3).map(({ path, before }) => say`${path} ${before ?? say``}`));
}

/** Where an object can have its name: its attributes, the tags of AWS, the metadata of Kubernetes. */
function locationsIn(values: unknown, marks: Mark): { readonly values: unknown; readonly marks: Mark }[] {
  const [metadata] = listField(values, 'metadata');
  return [
    { values, marks },
    { values: field(values, 'tags'), marks: markOf(marks, 'tags') },
    { values: metadata, marks: markOf(markOf(marks, 'metadata'), 0) },
  ];
}

function textIn(locations: ReturnType<typeof locationsIn>, name: string): string | undefined {
  for (const [index, { values, marks }] of locations.entries()) {
    // Other tags than the name are the user's own words.
    if (index === 1 && name !== 'Name') continue;
    const text = stringField(values, name);
    if (text !== undefined && text !== '' && text.length <= LONGEST && markOf(marks, name) !== true) return text;
  }
  return undefined;
}

/** Why the destruction of an object cannot be undone, for a badge: it is protected, or it holds something. */
function stakeOf({ type, change: { before } }: ResourceChange): SafeText {
  if (refusesDeletion(before)) return say`protected`;
  const holding = holdingIn(type, before);
  return (holding === null ? undefined : HOLDS[holding]) ?? say`holds data`;
}
