import { parseEmbedded } from '../../value/embedded.js';
import { listField, stringField } from '../../value/json.js';

/** The roles and members of an IAM policy of Google Cloud, as text; undefined for anything else. */
export function parsePolicyData(value: unknown): { role: string; who: string }[] | undefined {
  const document = parseEmbedded(value);
  return document === undefined ? undefined : bindingsOf(document, 'bindings');
}

/** The same for the data source `google_iam_policy`, whose bindings are blocks. */
export function bindingsOf(values: unknown, name = 'binding'): { role: string; who: string }[] {
  return listField(values, name).flatMap((binding) => {
    const role = stringField(binding, 'role');
    const members = listField(binding, 'members').filter((member) => typeof member === 'string');
    return role === undefined ? [] : members.map((who) => ({ role, who }));
  });
}
