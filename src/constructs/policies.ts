import { decodeText } from '../lib/index.js';
import { policyName, unixLineEnds } from '../schema/index.js';

/** @throws Error when a name is invalid or reserved, or a text is empty or not UTF-8. */
export function policiesOf(policies: Readonly<Record<string, string>>): Record<string, string> {
  for (const [name, text] of Object.entries(policies)) {
    const { error } = policyName.safeParse(name);
    if (error) throw new Error(`The policy '${name}': ${error.issues.map(({ message }) => message).join('; ')}`);
    if (/[\0\uFFFD]/.test(text)) {
      throw new Error(`The policy '${name}' is not UTF-8: its file was saved in another encoding. Save it as UTF-8`);
    }
    if (text.trim() === '') {
      throw new Error(`The policy '${name}' is empty, expected HCL such as 'path "kv/*" { capabilities = ["read"] }'`);
    }
  }
  // `readFileSync` keeps a byte-order mark. Engines cannot parse a JSON policy that has one.
  const texts = Object.entries(policies).map(([name, text]) => [name, unixLineEnds(decodeText(Buffer.from(text)))]);
  return Object.fromEntries(texts);
}
