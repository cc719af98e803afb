import { type Check, Failure, NAME, withoutPath } from './check.js';
import type { Inventory } from './survey.js';

/** What to do about a request that the listener finds too large. */
export const LIMIT_FIX =
  'Raise the limit in the `listener` stanza of every server (Vault: `max_json_string_value_length = 33554432`; OpenBao: `max_request_json_strings = 100000`), and run `quorate rehearse` with that `--config`.';

/** Requests that storage shows nothing of, and that releases limit. A batch of that size is rare, and an audit log shows it. */
const LARGE = [
  { what: 'a plaintext of 2 MB', isAdvisory: false, body: () => ({ plaintext: Buffer.alloc(2e6).toString('base64') }) },
  {
    what: 'a batch of 600 items',
    isAdvisory: true,
    body: () => ({ batch_input: Array(600).fill({ plaintext: 'AA==' }) }),
  },
] as const;

/** Large requests to the first transit mount. Their limits belong to the listener, so one mount tells for all. */
export function limitChecks({ features, namespaces }: Inventory): Check[] {
  const [mount] = features.get('secrets/transit') ?? [];
  if (mount === undefined) return [];
  const namespace = [...namespaces.keys()].findLast((path) => mount.startsWith(path)) ?? '';
  const inside = mount.slice(namespace.length);
  return LARGE.map(({ what, isAdvisory, body }) => ({
    kind: 'limit',
    subject: `${mount}encrypt, ${what}`,
    isAdvisory,
    prepare: async (first) => {
      await first.inNamespace(namespace).write(`${inside}keys/${NAME}`, {});
      return (engine) =>
        engine
          .inNamespace(namespace)
          .write(`${inside}encrypt/${NAME}`, body())
          .catch((error: unknown) => {
            throw new Failure(`it is rejected with ${withoutPath(error)}`, LIMIT_FIX, [], error);
          });
    },
  }));
}
