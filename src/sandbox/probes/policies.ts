import { renewedBy } from '../../custody/index.js';
import { type EngineClient, EngineError } from '../../engine/index.js';
import { hexSha256 } from '../../lib/index.js';
import { type Fields, must, NAME, same, spread, type Trial } from './check.js';
import type { Survey } from './survey.js';

/** Every policy is accepted, and grants the same. */
export async function probePolicies(survey: Survey): Promise<void> {
  const { engine, identities, scope } = survey;
  const names = (await survey.seen('sys/policies/acl', engine.policies.list(), [])).filter((name) => name !== 'root');
  const chosen = new Set(spread(names, scope.most));
  if (chosen.size < names.length) {
    survey.sampled(
      'sys/policies/acl',
      `all ${names.length} policies are parsed, and ${chosen.size} tried with a token`,
    );
  }
  for (const name of names) {
    const text = await engine.policies.get(name).catch((error: unknown) => {
      // A policy that the current release rejects is left to its check.
      const isDenied = error instanceof EngineError && error.status === 403;
      return isDenied ? survey.seen(`policy ${name}`, Promise.reject(error), null) : '';
    });
    if (text === null) continue;
    // The engine parses a policy when it is first read.
    survey.add('policy', name, () => async (next) => must((await next.policies.get(name)) !== null, 'it is gone'));
    // Engines maintain these themselves, and no client's token has one.
    if (/^(default-ceiling|response-wrapping|control-group)$/.test(name)) continue;
    if (name !== 'default') identities.policies.push(name);
    if (!chosen.has(name)) continue;
    const policies = [name];
    survey.add('access', `sys/policies/acl/${name}`, () => identities.keepsAccess({ policies }), { policies });
    // Agents send the parameters of their own policies as plain strings, which every engine compares alike.
    if (!/(allowed|denied)_parameters/.test(text) || name === 'default' || renewedBy(name)) continue;
    survey.uses('policy/parameters', name);
    const prepare = (first: EngineClient) => sameConstraints(survey, first, name, text);
    survey.add('access', `parameters of ${name}`, prepare, { policies, isAdvisory: true });
  }
}

/** The values that a rule lists for a parameter: `"name" = [ … ]`, with at most one more level of lists. */
const LISTED = /"?([\w-]+)"?\s*[=:]\s*(\[(?:[^[\]]|\[[^[\]]*\])*\])/g;

/**
 * Whether a request passes `allowed_parameters` and `denied_parameters` shows only when it is sent. So the rules are
 * moved to the token's own cubbyhole, where a write is harmless, and each listed value is sent in several forms.
 */
async function sameConstraints(survey: Survey, first: EngineClient, name: string, text: string): Promise<Trial | null> {
  const [head = '', ...parts] = text.split(/^\s*path\s+"([^"]*)"/m);
  const requests = new Map<string, readonly [path: string, body: Fields]>();
  let moved = head;
  for (let at = 0; at < parts.length; at += 2) {
    const [path, rule] = [`cubbyhole/${at}`, parts[at + 1] ?? ''];
    moved += `\npath "${path}"${rule.replace(/capabilities\s*=\s*\[[^\]]*\]/, 'capabilities = ["create", "update"]')}`;
    for (const [, parameter = '', list = ''] of rule.matchAll(LISTED)) {
      if (/^(capabilities|required_parameters|subscribe_event_types)$/.test(parameter)) continue;
      for (const [index, value] of valuesIn(list).slice(0, 3).entries()) {
        const items = [value].flat();
        const forms = {
          'as it is listed': value,
          'in a list': items,
          'in a list with another value': [...items, NAME],
          'in upper case': items.map((item) => String(item).toUpperCase()),
        };
        for (const [form, sent] of Object.entries(forms)) {
          requests.set(`value ${index + 1} of ${parameter} on \`${parts[at]}\`, ${form}`, [
            path,
            { [parameter]: sent },
          ]);
        }
      }
    }
  }
  if (requests.size === 0) return null;
  const policy = `${NAME}-${hexSha256(name).slice(0, 8)}`;
  await first.policies.put(policy, moved);
  return await same(first, async (engine) => {
    const client = await survey.identities.clientOf(engine, { policies: [policy] });
    const found: Record<string, string> = {};
    for (const [what, [path, body]] of requests) {
      found[what] = (await client.answer({ method: 'PUT', path, body })).status === 403 ? 'denied' : 'allowed';
    }
    return found;
  });
}

function valuesIn(list: string): unknown[] {
  try {
    return JSON.parse(list.replace(/,\s*\]/g, ']')) as unknown[];
  } catch {
    return [];
  }
}
