// Rows for the seal and for custody.
import { nameOfKey } from '../../custody/pgp/index.js';
import type { quorateCluster, StateOf } from '../../schema/resources/index.js';
import { field } from '../value/json.js';
import { mayHaveRecords } from '../verdict/security/recovery-records.js';
import {
  always,
  DERIVED,
  direction,
  type Effect,
  type Judge,
  type Leaf,
  listOf,
  type Rows,
  textOf,
  unprotected,
  weaker,
} from './row.js';

type Cluster = StateOf<(typeof quorateCluster)['attributes']>;

const changed = (reason: string): Effect => ({ code: 'QRV-SEAL-CHANGED', reason });
const OTHER_KEY = changed('nodes stay sealed unless this leads to the same key');
const KEY: Leaf = { judge: always(OTHER_KEY) };

/** A plan does not hold the threshold in force, which differs from the stack's after an adoption and until a rekey. */
function sealKeyHolders(custody: unknown): Effect[] {
  if (field(custody, 'type') === 'lab') return [];
  const [threshold, shares] = ['threshold', 'shares'].map((name) => textOf(field(custody, name)));
  const who =
    shares === '1' ? 'the stack’s only share holder' : `any ${threshold} of the stack’s ${shares} share holders`;
  return [
    {
      code: 'QRV-KEY-POLICY',
      reason: `${who} can then decrypt all data, whatever the threshold of the current shares`,
      detail: 'to keep the threshold that `quorate keys status` shows, set it and its holders in `custody` first',
    },
  ];
}

const migration: Judge = ({ before, after, resource }) => {
  const [from, to] = [before, after].map((seal) => textOf(field(seal, 'type')));
  if (from === to) return null;
  const effect = {
    summary: `seal: ${from} → ${to}`,
    ...changed('the root key is migrated, and older snapshots still need the former seal'),
  };
  if (to === 'static') return [effect, weaker('the key is stored on the disk of every node')];
  if (to === 'peers') return [effect, ...sealKeyHolders(field(resource.after, 'custody'))];
  if (to !== 'shamir') return [effect];
  return [
    effect,
    {
      code: 'QRV-MANUAL-UNSEAL',
      reason: 'people must unseal after every restart',
      clients: 'a restarted node serves nobody until people unseal it',
    },
  ];
};

const sealOption: Judge = ({ key, before, after, resource }) => {
  const [had, has] = [resource.before, resource.after].map((values) =>
    ['seal', 'options', 'wrap'].reduce(field, values),
  );
  if (key === 'wrap') {
    const summary = `seal: hardware ${textOf(before ?? 'none')} → ${textOf(after ?? 'none')}`;
    if (after === null)
      return [{ summary, code: 'QRV-MANUAL-UNSEAL', reason: 'people must unseal once all nodes were down' }];
    return [{ summary, ...changed('a server unseals by itself with this hardware') }];
  }
  if (had !== has) return null;
  // Rotations: the deploy keeps the former static key, and checks that the credentials are stored.
  if (key === 'key_id' && field(field(resource.after, 'seal'), 'type') === 'static') return [];
  return key === 'credentials_id' && before !== null && after !== null ? [] : [OTHER_KEY];
};

const SEAL: Rows<Cluster['seal']> = {
  type: DERIVED,
  address: KEY,
  key_name: KEY,
  mount_path: KEY,
  region: KEY,
  kms_key_id: KEY,
  options: { name: 'seal', each: { format: 'hidden', judge: sealOption } },
};

const holders = (reason: string): Effect => ({
  code: 'QRV-KEY-POLICY',
  reason,
  detail: 'the current shares stay valid until `quorate keys rekey`',
});
const FEWER_SPARE = holders('fewer shares can be lost');

const threshold: Judge = ({ before, after, resource }) => {
  const [had = 0, has = 0] = [resource.before, resource.after].map((values) =>
    Number(field(field(values, 'custody'), 'shares')),
  );
  const summary = `custody.threshold: ${textOf(before)} of ${had} → ${textOf(after)} of ${has}`;
  if (Number(after) < Number(before)) return [{ summary, ...holders('fewer people can generate a root token') }];
  return [{ summary, ...(has - Number(after) < had - Number(before) && FEWER_SPARE) }];
};

/** Anybody can put any name into a key, so the finding has its fingerprint. */
const recipients: Judge = ({ before, after }) => {
  const [had = [], has = []] = [before, after].map((keys) => listOf(keys).map((key) => textOf(key).trim()));
  const isUpdated = (key: string) =>
    [had, has].every((keys) => keys.some((one) => nameOfKey(one)?.fingerprint === (nameOfKey(key)?.fingerprint ?? '')));
  const edits = [
    ...has
      .filter((key) => !had.includes(key))
      .map((key) => ({ ...nameOfKey(key), verb: isUpdated(key) ? 'updated' : 'added' })),
    ...had
      .filter((key) => !has.includes(key) && !isUpdated(key))
      .map((key) => ({ ...nameOfKey(key), verb: 'removed' })),
  ];
  if (edits.length === 0) return null;
  const summary = `share holders: ${edits.map(({ name = 'an unreadable key', verb }) => `${name} ${verb}`).join(', ')}`;
  const keys = edits.map(({ fingerprint = 'unreadable', verb }) => `${fingerprint} ${verb}`).join(', ');
  const effect = holders('other PGP keys get the shares');
  return [{ ...effect, summary, detail: `${effect.detail}; fingerprints: ${keys}` }];
};

/** `recoveryRecordFindings` judges their beginning, which has other causes too. */
const recoveryRecords: Judge = ({ after, resource }) => {
  if (!mayHaveRecords(resource.after)) return null;
  return [
    after === true ? { related: ['QRV-HOLDERS-DECRYPT'] } : unprotected('a lost seal key loses all later backups'),
  ];
};

export const KEYS: Rows<Pick<Cluster, 'seal' | 'former_seal' | 'custody' | 'recovery_records'>> = {
  seal: { whole: migration, fields: SEAL },
  former_seal: {
    name: 'seal.after',
    whole: ({ before, resource }) => {
      const isBack = field(before, 'type') === field(field(resource.after, 'seal'), 'type');
      return before === null || isBack
        ? []
        : [{ code: 'QRV-PROTECTION-OFF', reason: 'snapshots from before the migration need the former seal' }];
    },
    fields: SEAL,
  },
  recovery_records: { name: 'custody.recoveryRecords', default: false, judge: recoveryRecords },
  custody: {
    whole: ({ before, after }) => {
      const [from, to] = [before, after].map((custody) => textOf(field(custody, 'type')));
      if (from === to) return null;
      const reason =
        to === 'lab'
          ? 'whoever reads the store gets an administrator’s login, and every new share'
          : 'people get the shares';
      return [{ summary: `custody: ${from} → ${to}`, ...holders(reason) }];
    },
    fields: {
      type: DERIVED,
      shares: {
        judge: (one) =>
          listOf(field(field(one.resource.after, 'custody'), 'recipients')).length > 0
            ? null
            : direction({ down: FEWER_SPARE })(one),
      },
      threshold: { judge: threshold },
      recipients: { format: 'hidden', judge: recipients },
    },
  },
};
