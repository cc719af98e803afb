// Unlike elsewhere, an unknown option is an error here: ignoring a misspelt restriction would admit more workloads.
import * as z from 'zod';
import { authPath, secondsOf } from '../../schema/index.js';

const text = (pattern: RegExp, expected: string) => z.string(`expected ${expected}`).regex(pattern);
const seconds = text(/^[1-9]\d{0,5}[smhd]$/, "a time such as '15m' or '8h'").transform(secondsOf);
const url = text(/^https:\/\/(?!.*\/\.well-known\/)[^\s?#@{}]+$/, 'an https:// URL, without /.well-known/');

/** Terraform would evaluate text with braces. */
const literal = (expected: string) => text(/^[^\s{}]([^{}]*[^\s{}])?$/, expected);

/** A numeric ID, as the text that tokens have. @param source where users find it */
export const numericId = (source: string) =>
  z
    .int(`expected the number ${source}. Without it, or with a name or wildcard, strangers' jobs could log in`)
    .positive()
    .transform(String);

const policyNames = z.array(text(/^(?!root$)[^\s,]+$/i, 'the name of a policy other than root')).default([]);

export const workloadRole = z
  .strictObject({
    policies: policyNames,
    existingPolicies: policyNames,
    ttl: seconds.prefault('1h'),
    maxTtl: seconds.optional(),
  })
  .refine(({ policies, existingPolicies }) => policies.length + existingPolicies.length > 0, {
    path: ['policies'],
    error: 'expected a policy',
  })
  .refine(({ ttl, maxTtl = ttl }) => !(maxTtl < ttl), 'maxTtl is shorter than ttl, which is 1h by default');
export type WorkloadRole = z.infer<typeof workloadRole>;

const oneRef = text(
  /^refs\/[^\s{}]+$/,
  "a full ref such as 'refs/heads/main' or 'refs/tags/v*'. To admit everybody who can push a branch, write 'refs/*'",
).refine((ref) => !/,refs\//.test(ref), 'expected one ref: write several as a list');

/** One ref, or a list of them. */
export const jobRef = z.preprocess(
  (given) => (Array.isArray(given) ? given : [given]),
  z.array(oneRef).min(1, 'expected a ref'),
);

export const workflowFile = text(/^[\w.-]+\.ya?ml$/, "the name of a file in .github/workflows, such as 'deploy.yml'");

/** Terraform's provider takes a list only as text with commas, and then splits every claim of the role. */
export function withoutCommas({
  ref = [],
  environment,
}: {
  ref?: string[] | undefined;
  environment?: string | undefined;
}) {
  return ref.length < 2 || ![...ref, environment].some((value) => value?.includes(','));
}
export const COMMAS = 'with several refs, neither they nor the environment can have a comma';

export const jobRole = workloadRole.safeExtend({
  environment: literal('the name of an environment').optional(),
});

const kubernetesName = text(/^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/, 'one name, without wildcards');

/** The options of a login with roles of this kind. */
export function loginWith<Role extends z.ZodType>(role: Role) {
  return z.strictObject({
    audience: text(/^([^\s*,{}]+|\$\{var\.\w+\})$/, "a name for this cluster alone, such as 'vault-prod'"),
    issuer: url.optional(),
    ca: text(/^(?!.*PRIVATE KEY).*-----BEGIN CERTIFICATE-----/s, 'the text of a PEM file, without a key').optional(),
    roles: rolesOf(role),
  });
}

export const ROLE_NAME = /^[a-z0-9]([a-z0-9_-]*[a-z0-9])?$/;

function rolesOf<Role extends z.ZodType>(role: Role) {
  const error = 'expected roles by name, in lower-case letters, digits, dashes and underscores';
  return z.record(z.string().regex(ROLE_NAME), role, { error });
}

/** One more role of a login. @throws Error that lists every invalid option */
export function validRole<T>(
  login: { readonly node: { readonly id: string } },
  name: string,
  schema: z.ZodType<T>,
  role: unknown,
): T {
  return validated(login.node.id, z.object({ roles: rolesOf(schema) }), { roles: { [name]: role } }).roles[name] as T;
}

export const kubernetesRole = workloadRole.safeExtend({
  namespace: kubernetesName,
  serviceAccount: kubernetesName,
  uid: z.guid().optional(),
});

export const UID_WITH_HOST = 'uid requires issuer: with host, only names can be bound';

export const kubernetesLogin = loginWith(kubernetesRole)
  .extend({ host: url.optional(), secretVersion: z.int().positive().default(1) })
  .refine(({ issuer, host }) => !issuer !== !host, 'expected either issuer or host')
  .refine(({ host, ca }) => !host || ca, 'host requires ca, the CA certificate of the API server')
  .refine(({ host, roles }) => !host || Object.values(roles).every(({ uid }) => !uid), UID_WITH_HOST);

/** @throws Error that lists every invalid option */
export function validated<T>(path: string, schema: z.ZodType<T>, props: unknown): T {
  const parsed = schema.safeParse(props);
  const issues = [authPath.regex(/^[^/]*$/, 'the id of a construct has no slash').safeParse(path), parsed].flatMap(
    ({ error }) => error?.issues ?? [],
  );
  if (parsed.success && issues.length === 0) return parsed.data;
  const problems = issues.map(({ path: option, message }) => `${[path, ...option].join('.')}: ${message}`);
  throw new Error(`The login cannot be used: ${problems.join('; ')}`);
}
