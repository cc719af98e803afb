// Plans of any size, in the shapes whose rules look at other objects of the plan.
import type { SyntheticChange } from './plans.js';
import { create, destroy, update } from './review.js';

const rule = (path: string, capabilities: string) => `path "${path}" { capabilities = [${capabilities}] }`;
const each = (count: number, changes: (name: string) => readonly SyntheticChange[]) =>
  Array.from({ length: count }, (_, index) => changes(`app${index}`)).flat();

/** A mount, a policy and a role. */
function application(name: string, capabilities = '"read"', prefix = ''): [string, object][] {
  const policy = `${prefix}${name}`;
  const role = { backend: 'approle', role_name: name, token_policies: [policy], token_max_ttl: 3600 };
  return [
    [`vault_mount.${name}`, { path: name, type: 'kv' }],
    [`vault_policy.${name}`, { name: policy, policy: rule(`${name}/data/*`, capabilities) }],
    [`vault_approle_auth_backend_role.${name}`, role],
  ];
}

function changedRules(count: number, pathOf: (index: number) => string): SyntheticChange[] {
  const policy = (capabilities: string) => ({
    name: 'all',
    policy: Array.from({ length: count }, (_, index) => rule(pathOf(index), capabilities)).join('\n'),
  });
  return [update('vault_policy.all', policy('"read"'), policy('"read", "update"'))];
}

const publicPolicy = (name: string) =>
  JSON.stringify({
    Statement: [{ Effect: 'Allow', Principal: '*', Action: 's3:GetObject', Resource: `arn:aws:s3:::${name}/*` }],
  });

export const LARGE_PLANS: Readonly<Record<string, (count: number) => SyntheticChange[]>> = {
  'new applications': (count) =>
    each(count, (name) => application(name, '"read"', 'application-').map((one) => create(...one))),
  'new mounts with policy and role': (count) => each(count, (name) => application(name).map((one) => create(...one))),
  'changed applications': (count) =>
    each(count, (name) =>
      application(name).map(([address, before], part) => {
        const after = application(name, '"list"')[part]?.[1];
        return update(address, before, after, part === 1 ? {} : { actions: ['no-op'] });
      }),
    ),
  'removed applications': (count) => each(count, (name) => application(name).map((one) => destroy(...one))),
  'public buckets': (count) =>
    each(count, (bucket) => [
      create(`aws_s3_bucket.${bucket}`, { bucket }),
      create(`aws_s3_bucket_policy.${bucket}`, { bucket, policy: publicPolicy(bucket) }),
      create(`aws_s3_bucket_public_access_block.${bucket}`, { bucket, block_public_policy: true }),
    ]),
  'firewall rules': (count) =>
    each(count, (name) => [
      create(`aws_vpc_security_group_ingress_rule.${name}`, {
        ...{ security_group_id: 'sg-1', ip_protocol: 'tcp', cidr_ipv4: '10.0.0.0/8' },
        ...{ from_port: 1_000 + Number(name.slice(3)), to_port: 1_000 + Number(name.slice(3)) },
      }),
    ]),
  'capabilities of changed rules': (count) => changedRules(count / 2, (index) => `secret/data/app${index}/*`),
  'capabilities of changed rules with wildcards': (count) => changedRules(count / 2, (index) => `+/data/app${index}*`),
};
