import type { Masker } from '../mask/masker.js';
import { joined, listed, type SafeText, say } from '../mask/safe-text.js';
import type { Change, ChangeKind, ReplaceOrder } from '../model.js';
import type { ResourceChange } from '../plan/format.js';
import { filled } from '../semantic/filled.js';
import { field, isRecord } from '../value/json.js';
import { showPath } from '../value/path.js';
import { show } from '../value/show.js';
import { type AttributeChanges, attributeChanges } from './attributes.js';
import { holdingIn, refusesDeletion } from './protection.js';

/** A change in two forms: as the plan has it, for the verdicts, and masked, for the reports. */
export interface Reviewed {
  readonly raw: ResourceChange;
  /** The planned values, with a placeholder for every part that is known only after the apply. */
  readonly after: unknown;
  readonly change: Change;
  readonly paths: AttributeChanges['paths'];
  readonly meanings: AttributeChanges['meanings'];
}

const NOTHING: AttributeChanges = {
  attributes: [],
  unchanged: [],
  omitted: 0,
  omitted_digest: null,
  paths: [],
  meanings: [],
};

/** Turns one change of the plan into the model. */
export function reviewedChange(raw: ResourceChange, masker: Masker): Reviewed {
  const kind = kindOf(raw);
  const { paths, meanings, ...compared } =
    kind === 'no-op' || kind === 'move' ? NOTHING : attributeChanges(raw.type, raw.change, masker);
  const change: Change = {
    address: masker.text(raw.address),
    mode: raw.mode === 'data' ? 'data' : 'managed',
    type: masker.text(raw.type),
    provider: masker.optional(raw.provider_name),
    module: masker.optional(raw.module_address),
    kind,
    order: orderOf(raw),
    reason: reasonOfChange(raw, masker),
    replace_paths: replacePaths(raw, masker),
    previous_address: raw.previous_address === raw.address ? null : masker.optional(raw.previous_address),
    deposed: masker.optional(raw.deposed),
    importing: importOf(raw, masker),
    generated_configuration: typeof raw.change.generated_config === 'string',
    protected:
      holdingIn(raw.type, raw.change.before ?? raw.change.after) !== null || refusesDeletion(raw.change.before),
    ...compared,
  };
  return { raw, after: filled(raw.change.after, raw.change.after_unknown), change, paths, meanings };
}

function importOf({ change: { importing } }: ResourceChange, masker: Masker): SafeText | null {
  if (importing === null || importing === undefined) return null;
  if (typeof importing.id === 'string' && importing.id !== '') return say`id ${masker.value(importing.id)}`;
  const identity = importing.identity;
  if (isRecord(identity)) {
    const parts = Object.keys(identity).map((key) => {
      const value = show(field(identity, key), { sensitive: false }, masker);
      return say`${masker.text(key)} ${value}`;
    });
    return joined([say`identity `, joined(parts, ', ')], '');
  }
  return say`an id that is known only after apply`;
}

/** The codes that Terraform gives as `action_reason`, in plain words. */
const WORDS: Readonly<Record<string, SafeText>> = {
  replace_because_tainted: say`it is tainted: its creation failed or someone marked it`,
  replace_by_request: say`the plan was asked to replace it (-replace)`,
  replace_by_triggers: say`one of its triggers changes (replace_triggered_by)`,
  delete_because_no_resource_config: say`it is no longer in the configuration`,
  delete_because_wrong_repetition: say`its count or for_each was added, removed or exchanged`,
  delete_because_count_index: say`its index is beyond the new count`,
  delete_because_each_key: say`its key is no longer in for_each`,
  delete_because_no_module: say`its module is no longer in the configuration`,
  delete_because_no_move_target: say`it was moved to an address that is not in the configuration`,
  read_because_config_unknown: say`what it asks for is known only after apply`,
  read_because_dependency_pending: say`something it depends on changes first`,
  read_because_check_nested: say`it belongs to a check and is read at every apply`,
};

/** Why the object changes; null when the plan gives no reason. */
function reasonOfChange(resource: ResourceChange, masker: Masker): Change['reason'] {
  const paths = replacePaths(resource, masker);
  const code = resource.action_reason ?? (paths.length > 0 ? 'replace_because_cannot_update' : undefined);
  if (code === undefined) return null;
  if (code === 'replace_because_cannot_update') {
    const what = paths.length > 0 ? listed(paths) : say`a part that the plan does not name`;
    return { code, text: say`${what} cannot be changed in place` };
  }
  const known = Object.hasOwn(WORDS, code) ? WORDS[code] : undefined;
  return { code: masker.text(code), text: known ?? joined(masker.text(code).split('_') as SafeText[], ' ') };
}

/** The paths that force a replacement. */
function replacePaths(resource: ResourceChange, masker: Masker): SafeText[] {
  const paths = resource.change.replace_paths ?? [];
  if (paths.length === 0) return [];
  return [...new Set(paths.map((path) => showPath(path, masker)))];
}

/** The kind of change, from the list of actions. To create and to delete or forget in one change is a replacement. */
export function kindOf(resource: ResourceChange): ChangeKind {
  const { actions } = resource.change;
  const creates = actions.includes('create');
  if (creates && (actions.includes('delete') || actions.includes('forget'))) return 'replace';
  if (actions.includes('delete')) return 'delete';
  if (actions.includes('forget')) return 'forget';
  if (creates) return 'create';
  if (actions.includes('update')) return 'update';
  if (actions.includes('read')) return 'read';
  if (actions.some((action) => action !== 'no-op')) return 'update';
  if (isImported(resource)) return 'import';
  return isMoved(resource) ? 'move' : 'no-op';
}

/** In which order a replacement happens; null for everything else. */
export function orderOf({ change: { actions } }: ResourceChange): ReplaceOrder | null {
  const create = actions.indexOf('create');
  if (create < 0) return null;
  if (actions.includes('forget')) return 'create-and-forget';
  const destroy = actions.indexOf('delete');
  if (destroy < 0) return null;
  return create < destroy ? 'create-before-destroy' : 'destroy-before-create';
}

/** True when the plan imports an existing object. */
function isImported({ change }: ResourceChange): boolean {
  return change.importing !== null && change.importing !== undefined;
}

/** True when the state has the object under another address so far. */
function isMoved({ address, previous_address }: ResourceChange): boolean {
  return previous_address !== null && previous_address !== undefined && previous_address !== address;
}
