// Whether the nodes reach what their logins need. The stacks name it, because an engine stores no issuer that it cannot reach.
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { AgentClient } from '../../../../channel/index.js';
import { readSpec } from '../../../../cluster/index.js';
import { clusterPlatform, openEnvironment } from '../../../../environment/index.js';
import { type OutboundRequest, outboundRequest, reasonOf, visible } from '../../../../schema/index.js';
import { configurationStacks } from '../../../../terraform/configuration-stacks.js';
import type { Check } from '../../check.js';
import { type Finding, isProblem, node, ok } from '../../finding.js';
import { failure, warning } from './problems.js';

/** A server that an auth method contacts. Only `oidc` needs the token endpoint; `kubernetes` has no discovery. */
interface LoginServer extends OutboundRequest {
  readonly type: 'jwt' | 'oidc' | 'kubernetes';
}

type Agent = Pick<AgentClient, 'testOutbound'>;

const NETWORK_FIX =
  "Check the URL and the nodes' DNS. In a cloud, set `outboundHttps: true` on the platform, or list the server in `reach`. Elsewhere, open your firewall or set `proxy`.";
const CA_FIX =
  "Check the server's certificate. For a private CA, set `ca` in the login's options, or the cluster's `caCertificates`.";

/** Tests the issuers of the environment's configuration stacks, and the given ones, from every node. */
export const issuers: Check<'project'> = {
  name: 'issuer',
  observes: 'project',
  async run({ project, environment: name, configuration, issuers: given = [], progress }) {
    const stacks = configuration === undefined ? [] : configurationStacks(project);
    const servers = [
      ...stacks.flatMap((stack) => (stack.environment === name ? loginServersIn(stack.configuration) : [])),
      ...given.map((url) => ({ url, type: 'oidc' as const })),
    ];
    if (servers.length === 0) return [];
    if (name === null)
      return [failure('--issuer is tested from the nodes of an environment', 'Run `quorate doctor ENV --issuer URL`.')];
    const slow = setTimeout(() => progress?.('Waiting for the nodes to contact the issuers'), 2_000);
    try {
      const environment = openEnvironment(project, name);
      const spec = await readSpec(environment.store);
      if (!spec) return [warning(`not tested: ${name} has no nodes yet`, `Run this again after you deploy ${name}.`)];
      const platform = clusterPlatform(environment);
      const nodes = Object.values(spec.members).map(({ machine_id }) => machine_id);
      return (
        await Promise.all(servers.map((server) => checkServer(server, nodes, (id) => platform.agent(id))))
      ).flat();
    } catch (error) {
      return [untested(error)];
    } finally {
      clearTimeout(slow);
    }
  },
};

const optional = z
  .string()
  .nullish()
  .transform((text) => text || undefined);
const blocks = <T>(block: z.ZodType<T>) =>
  z
    .record(z.string(), block)
    .default({})
    .transform((all) => Object.values(all));
const configurationStack = z.object({
  resource: z.object({
    vault_jwt_auth_backend: blocks(
      z.object({
        type: z.enum(['jwt', 'oidc']).catch('jwt'),
        oidc_discovery_url: optional,
        oidc_discovery_ca_pem: optional,
      }),
    ),
    vault_kubernetes_auth_backend_config: blocks(
      z.object({ kubernetes_host: z.string(), kubernetes_ca_cert: optional }),
    ),
  }),
});

function loginServersIn(stack: unknown): LoginServer[] {
  const { data } = configurationStack.safeParse(stack);
  if (!data) return [];
  const { vault_jwt_auth_backend: jwt, vault_kubernetes_auth_backend_config: kubernetes } = data.resource;
  return [
    ...jwt.flatMap(({ type, oidc_discovery_url: url, oidc_discovery_ca_pem: ca }) => (url ? [{ type, url, ca }] : [])),
    ...kubernetes.map(({ kubernetes_host: url, kubernetes_ca_cert: ca }) => ({ type: 'kubernetes' as const, url, ca })),
  ];
}

/** One finding for all nodes with the same result. */
export async function checkServer(
  server: LoginServer,
  nodes: readonly string[],
  agentOf: (id: string) => Promise<Agent>,
): Promise<readonly Finding[]> {
  if (!outboundRequest.safeParse(server).success || `${server.url}${server.ca}`.includes('${'))
    return [
      warning(
        `${server.url}: not tested`,
        'The test needs an https:// URL, and no Terraform expression in the URL or its CA.',
      ),
    ];
  const findings = await Promise.all(
    nodes.map((id) =>
      agentOf(id)
        .then((agent) => fromNode(server, agent))
        .catch(untested),
    ),
  );
  const distinct = findings.filter((one, at) => findings.findIndex((other) => isDeepStrictEqual(one, other)) === at);
  return distinct.map((finding) => {
    const ids = nodes.filter((_, at) => isDeepStrictEqual(findings[at], finding));
    const message = visible(`${server.url} from ${ids.join(', ')}: ${finding.message}`);
    return isProblem(finding) ? { ...finding, message, subject: node(...ids) } : ok(message);
  });
}

async function fromNode({ type, url, ca }: LoginServer, agent: Agent): Promise<Finding> {
  const path = type === 'kubernetes' ? '/version' : '/.well-known/openid-configuration';
  const reply = await agent.testOutbound({ url: url.replace(/\/$/, '') + path, ca });
  if ('failure' in reply) return unreachable(reply.failure);
  if (type === 'kubernetes') return ok('reachable');
  const { status, discovery } = reply;
  if (!discovery) {
    // Engines follow redirects.
    const finding = Math.floor(status / 100) === 3 ? warning : failure;
    return finding(
      `no discovery document (HTTP ${status})`,
      `Check the issuer's URL: it must serve ${path} without a login.`,
    );
  }
  if (discovery.issuer !== url)
    return failure(`it calls itself ${discovery.issuer}`, 'Use exactly that URL as the issuer.');
  for (const endpoint of [discovery.jwks_uri, type === 'oidc' ? discovery.token_endpoint : undefined]) {
    const next = endpoint && (await agent.testOutbound({ url: endpoint, ca }));
    if (next && 'failure' in next) return unreachable(`its endpoint ${endpoint}: ${next.failure}`);
  }
  return ok('reachable');
}

const unreachable = (reason: string) => failure(reason, /certificate/i.test(reason) ? CA_FIX : NETWORK_FIX);
const untested = (error: unknown) =>
  warning(`not tested: ${reasonOf(error)}`, 'Check the nodes with `quorate status`.');

export const CHECKS = [issuers];
