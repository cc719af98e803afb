import { isDeepStrictEqual } from 'node:util';
import { placeholderFor, STAND_IN_ARGUMENT, type StandInType } from '../../schema/index.js';
import type { Resource } from '../framework/index.js';
import { decodeUntyped, encodeUntyped, isUnknown, UNKNOWN, type UntypedObject } from '../protocol/index.js';

const ANY_TYPE = Buffer.from('"dynamic"');
const STRING_TYPE = Buffer.from('"string"');
const NO_BYTES = new Uint8Array();

/** A resource of another provider that exists only in the state. It takes any value, and invents what others read of it. */
export function standIn(type: string, declared: StandInType): Resource<unknown> {
  const attributes = [...new Set([STAND_IN_ARGUMENT, ...declared.arguments, ...declared.computed])].map((name) => ({
    name,
    type: ANY_TYPE,
    description: '',
    optional: true,
    computed: true,
    sensitive: declared.sensitive.includes(name),
  }));
  return {
    type,
    schema: { version: 0, block: { attributes } },
    decode: () => null,
    absent: encodeUntyped(null),
    validate: async () => ({ diagnostics: [] }),
    upgrade: async ({ raw_state }) => ({ upgraded_state: { json: raw_state?.json ?? NO_BYTES }, diagnostics: [] }),
    read: async ({ current_state }) => ({ new_state: current_state, private: NO_BYTES, diagnostics: [] }),
    plan: async (request) => {
      const [prior, config] = [decodeUntyped(request.prior_state), decodeUntyped(request.config)];
      const planned = config && plannedObject(declared, prior, config);
      const replacing = declared.replacing.filter((name) => prior && planned && differs(prior, planned, name));
      return {
        planned_state: encodeUntyped(planned),
        requires_replace: replacing.map((name) => ({ steps: [{ attribute_name: name }] })),
        planned_private: NO_BYTES,
        diagnostics: [],
      };
    },
    apply: async ({ planned_state }) => {
      const planned = decodeUntyped(planned_state);
      return { new_state: encodeUntyped(planned && withPlaceholders(planned)), private: NO_BYTES, diagnostics: [] };
    },
    import: async () => ({ imported_resources: [], diagnostics: [] }),
  };
}

function plannedObject({ computed }: StandInType, prior: UntypedObject | null, config: UntypedObject): UntypedObject {
  // With `ignore_changes = all`, Terraform clears every attribute that may be computed.
  if (prior && config[STAND_IN_ARGUMENT] === null) return prior;
  const { configured } = declarationOf(config);
  const readable = computed.filter((name) => !configured.includes(name));
  if (prior === null) return { ...config, ...Object.fromEntries(readable.map((name) => [name, UNKNOWN])) };
  const formerly = declarationOf(prior).configured;
  const isUpdate = [...configured, ...formerly].some((name) => differs(prior, config, name));
  const kept = [STAND_IN_ARGUMENT, ...readable].map((name) => {
    // An update of a launch template or a secret creates a new version.
    const isNew = isUpdate && (formerly.includes(name) || name.includes('version'));
    return [name, isNew ? UNKNOWN : prior[name]];
  });
  return { ...config, ...Object.fromEntries(kept) };
}

function differs(before: UntypedObject, after: UntypedObject, name: string): boolean {
  return !isDeepStrictEqual(before[name], after[name]);
}

function declarationOf(object: UntypedObject): { readonly configured: readonly string[]; readonly address: string } {
  const pair = object[STAND_IN_ARGUMENT];
  const [names = '', ...address] = String(Array.isArray(pair) ? pair[1] : '').split(' ');
  return { configured: names.split(','), address: address.join(' ') };
}

function withPlaceholders(planned: UntypedObject): UntypedObject {
  const { address } = declarationOf(planned);
  const filled = Object.entries(planned).map(([name, value]) => [
    name,
    isUnknown(value) ? [STRING_TYPE, placeholderFor(`${address}.${name}`)] : value,
  ]);
  return Object.fromEntries(filled);
}
