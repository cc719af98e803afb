import type { EngineClient } from '../../engine/index.js';
import {
  Api,
  type Check,
  Failure,
  type Inventory,
  NAME,
  pathMatching,
  some,
  withoutPath,
} from '../../sandbox/index.js';
import type { Finding } from './report.js';

/** The endpoints of a release, by namespace. One whose description cannot be read is missing. */
export async function apisOf(engine: EngineClient, { namespaces }: Inventory): Promise<Map<string, Api>> {
  const apis = new Map<string, Api>();
  for (const namespace of namespaces.keys()) {
    const api = await Api.of(engine.inNamespace(namespace)).catch(() => undefined);
    if (api) apis.set(namespace, api);
  }
  return apis;
}

/**
 * The endpoints that a release no longer has. One that a policy was written for is in use, and so a break. Whether
 * clients call the others shows only in an audit log.
 *
 * @param silent mounts that do not answer at all, which is reported already
 */
export async function goneEndpoints(inventory: Inventory, apis: ReadonlyMap<string, Api>, silent: readonly string[]) {
  const [breaks, differences]: [Finding[], Finding[]] = [[], []];
  for (const [namespace, { api, identities }] of inventory.namespaces) {
    const gone = api
      .missingIn(apis.get(namespace) ?? api)
      .filter(({ template }) => !silent.some((mount) => `${namespace}${template}`.startsWith(mount)));
    const granted = new Map<string, Set<string>>();
    for (const policy of gone.length > 0 ? identities.policies : []) {
      for (const path of (await identities.patterns(policy)).map(pathMatching)) {
        const route = gone.find((one) => [...one.operations].some((operation) => api.routeOf(operation, path) === one));
        if (route) granted.set(route.template, (granted.get(route.template) ?? new Set<string>()).add(policy));
      }
    }
    for (const { template } of gone) {
      const policies = [...(granted.get(template) ?? [])];
      const found = { kind: 'endpoint', subject: `${namespace}${template}` } as const;
      if (policies.length === 0) {
        const cure = 'Check that no client calls it: rehearse with `--audit-log FILE`.';
        differences.push({ ...found, reason: 'it is gone', cure });
        continue;
      }
      breaks.push({
        ...found,
        reason: `it is gone, and is granted by ${policies.length === 1 ? 'policy' : 'policies'} ${some(policies)}`,
        cure: `Move these clients to another endpoint, then remove the rule: \`CLI policy write ${policies[0]} FILE\`.`,
      });
    }
  }
  return { breaks, differences };
}

/** Requests that storage shows nothing of, and that releases limit. A batch of that size is rare, so only a difference. */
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
            throw new Failure(
              `it is rejected with ${withoutPath(error)}`,
              'Raise the limit in the `listener` stanza of every server (Vault: `max_json_string_value_length = 33554432`; OpenBao: `max_request_json_strings` and `max_request_json_memory`), and run `quorate rehearse` with that `--config`.',
            );
          });
    },
  }));
}
