import { isRecord, isUnset, type JsonRecord } from './json.js';

/**
 * The plain values that are set below a value, by path. A path has no list indexes, so the order of blocks does not
 * matter: `rule.expiration.days`.
 *
 * @param counts whether to look into a block
 */
export function leavesOf(value: unknown, counts: (block: JsonRecord) => boolean = () => true): Map<string, unknown[]> {
  const leaves = new Map<string, unknown[]>();
  const walk = (one: unknown, path: string): void => {
    if (Array.isArray(one)) for (const item of one) walk(item, path);
    else if (isRecord(one)) {
      if (!counts(one)) return;
      for (const name of Object.keys(one))
        if (!FREE_FORM.has(name)) walk(one[name], path === '' ? name : `${path}.${name}`);
    } else if (!isUnset(one)) leaves.get(path)?.push(one) ?? leaves.set(path, [one]);
  };
  walk(value, '');
  return leaves;
}

/** Maps whose keys users choose, so that they say nothing about a setting. */
const FREE_FORM = new Set([
  ...['tags', 'tags_all', 'labels', 'effective_labels', 'terraform_labels', 'user_labels', 'annotations', 'metadata'],
  ...['variables', 'environment_variables', 'app_settings', 'data', 'triggers', 'input', 'output', 'keepers'],
]);
