import { type EngineClient, EngineError } from '../../engine/index.js';
import { Failure, must, NAME, reasonForReport, type Trial, withoutPath } from './check.js';
import type { Survey } from './survey.js';

const LOOKUP = 'auth/token/lookup-self';

/** Subjects of the checks whose use an audit log can show. */
export const LARGE_TOKENS = 'tokens over 8 KB';
export const NAMESPACE_HEADER = 'X-Vault-Namespace header';

/**
 * Adds a check of something that only clients hold or send. The copy shows whether a release still accepts it, but not
 * whether any client depends on it.
 *
 * @param consequence what a failure means for such clients
 */
export function addClientCheck(
  survey: Survey,
  { subject, consequence, fix }: Readonly<Record<'subject' | 'consequence' | 'fix', string>>,
  prepare: (first: EngineClient) => Trial | Promise<Trial>,
): void {
  const explain = (error: unknown): never => {
    const reason = error instanceof EngineError ? withoutPath(error) : reasonForReport(error);
    throw new Failure(`${consequence}: ${reason}`, fix, [], error);
  };
  const check = async (first: EngineClient): Promise<Trial> => {
    const trial = await prepare(first);
    return (engine) => trial(engine).catch(explain);
  };
  survey.add('client', subject, check, { isAdvisory: true });
}

/** Tokens, headers and paths that the current release tolerates. They leave no trace in the storage, but some in an audit log. */
export function probeClients(survey: Survey): void {
  const large = {
    subject: LARGE_TOKENS,
    consequence: 'a batch token with that much metadata or that many policies is rejected',
    fix: 'Give such clients service tokens. Or set `max_token_header_size = 65536` in the `listener` stanza.',
  };
  // A real batch token of the copy would be valid in the cluster too. An invalid one is denied only after it was read.
  addClientCheck(survey, large, () => async (engine) => {
    const client = engine.withToken(`hvb.${'A'.repeat(12_000)}`);
    await client.call({ method: 'GET', path: LOOKUP }).catch((error: unknown) => {
      if (!(error instanceof EngineError && error.status === 403)) throw error;
    });
  });
  const namespace = {
    subject: NAMESPACE_HEADER,
    consequence: 'a namespace that does not exist was ignored, and now fails the request',
    fix: 'Before the upgrade, remove `VAULT_NAMESPACE` and `namespace` settings from clients, agents and CI jobs. The audit log shows them after `CLI write -f sys/config/auditing/request-headers/X-Vault-Namespace`.',
  };
  addClientCheck(survey, namespace, () => (engine) => engine.inNamespace(NAME).call({ method: 'GET', path: LOOKUP }));
  const slashes = {
    subject: 'paths with //',
    consequence: 'such a request is neither served nor redirected',
    fix: 'Before the upgrade, correct clients that join paths with a doubled slash.',
  };
  addClientCheck(survey, slashes, () => async (engine) => {
    const { status } = await engine.answer({ method: 'GET', path: LOOKUP.replace('/', '//') });
    must(status < 400, String(status));
  });
}
