import type { Reviewed } from '../../changes/resource-change.js';
import type { Masker } from '../../mask/masker.js';
import { joined, say } from '../../mask/safe-text.js';
import { azureScopeName } from '../../semantic/iam/azure.js';
import { textsIn } from '../../semantic/iam/grants.js';
import { listField, stringField } from '../../value/json.js';
import { UNKNOWN } from '../../value/show.js';
import type { Draft } from '../draft.js';
import type { Surroundings } from './surroundings.js';

const KINDS = { secret: 'secrets', key: 'keys', certificate: 'certificates', storage: 'storage accounts' };

/** Findings for permissions on an existing Azure key vault, from its own blocks or from separate resources. */
export function keyVaultFindings(items: readonly Reviewed[], around: Surroundings, masker: Masker): Draft[] {
  return items.flatMap(({ raw, after, change }) => {
    const isInline = raw.type === 'azurerm_key_vault';
    if (raw.mode === 'data' || !(isInline || raw.type === 'azurerm_key_vault_access_policy')) return [];
    if (isInline ? change.kind === 'create' : around.isNew(raw, ['key_vault_id'])) return [];
    const policiesIn = (values: unknown) => (isInline ? listField(values, 'access_policy') : [values]);
    const id = stringField(raw.change.after, isInline ? 'name' : 'key_vault_id');
    const vault = id === undefined ? around.referredName(raw, ['key_vault_id']) : azureScopeName(id);
    return policiesIn(after).flatMap((policy): Draft[] => {
      const who = stringField(policy, 'object_id');
      const old = policiesIn(raw.change.before).filter((one) => stringField(one, 'object_id') === who);
      const gained = Object.entries(KINDS).flatMap(([kind, objects]) => {
        const of = (one: unknown) => textsIn(one, [`${kind}_permissions`]);
        const had = new Set(old.flatMap(of).map((verb) => verb.toLowerCase()));
        const verbs = of(policy).filter((verb) => !had.has(verb.toLowerCase()));
        return verbs.length === 0 ? [] : [say`${masker.list(verbs, 8)} on ${masker.text(objects)}`];
      });
      if (gained.length === 0) return [];
      const name = who === undefined || who === UNKNOWN ? around.referredName(raw, ['object_id']) : around.nameOf(who);
      const where = vault === undefined ? say`` : say` in ${masker.text(vault)}`;
      const title = say`gives ${masker.text(name ?? who ?? 'somebody')} ${joined(gained, '; ')}${where}`;
      return [{ code: 'QRV-IAM-ATTACHED', address: change.address, title }];
    });
  });
}
