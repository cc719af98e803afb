import type { AccountCheck, AccountFinding } from './finding.js';

/** EC2's quotas for running instances, in vCPUs, by the first letters of the instance type. */
const SPECIAL: Readonly<Record<string, string>> = {
  dl: 'L-6E869C2A',
  f: 'L-74FC7D96',
  g: 'L-DB2E81BA',
  gr: 'L-DB2E81BA',
  hpc: 'L-F7808C92',
  inf: 'L-1945791B',
  p: 'L-417A185B',
  trn: 'L-2C3B7624',
  u: 'L-43DA4232',
  vt: 'L-DB2E81BA',
  x: 'L-7295265B',
};
/** All other types: A, C, D, H, I, M, R, T, Z. */
const STANDARD = 'L-1216C47A';
const NETWORKS = 'L-F678F1CE';
const ELASTIC_IPS = 'L-0263D0A3';

/** The quota needs room for the new machines beside the running ones, and for old and new ones in a later rollout. */
export const checkQuota: AccountCheck = async ({ request, account, missing, isFirst }) => {
  if (missing.length === 0) return [];
  const code = quotaOf(request.instance_type);
  const running = (await account.runningTypes()).filter((type) => quotaOf(type) === code);
  const types = new Set([...running, request.instance_type]);
  const known = new Map((await account.instanceTypes([...types])).map(({ name, vcpus }) => [name, vcpus]));
  const size = known.get(request.instance_type);
  // `checkOffers` reports a type that does not exist.
  if (size === undefined) return [];
  const limit = await account.quota('ec2', code);
  const used = running.reduce((sum, type) => sum + (known.get(type) ?? 0), 0);
  const wanted = missing.length * size;
  const said = `${limit} vCPUs may run in ${request.region} (quota ${code}), ${used} do, and ${missing.length} ${request.instance_type} need ${wanted}`;
  if (used + wanted > limit) return [tooSmall('error', said, used + wanted, code)];
  // After a first deploy, the next rollout runs every machine twice, old and new. Later `used` contains the old ones.
  const peak = used + wanted + (isFirst ? wanted : 0);
  if (peak <= limit) return [];
  return [tooSmall('warning', `${said}; a rollout would need ${peak}, old and new machines side by side`, peak, code)];
};

/** Whether the quota has room for the cluster's own network. */
export const checkNetworkQuota: AccountCheck = async ({ request, account, isFirst }) => {
  // `quorate doctor` reads no state and so never knows the subnets, but machines have a network.
  if (!request.own_network || request.subnet_ids !== null || !isFirst) return [];
  const [limit, there] = [await account.quota('vpc', NETWORKS), await account.networks()];
  if (there < limit) return [];
  return [
    {
      severity: 'error',
      code: 'QRT-QUOTA',
      message: `the account has ${there} networks in ${request.region} and may have ${limit} (quota ${NETWORKS})`,
      fix: 'Ask Amazon for a higher quota of VPCs, delete one, or give the platform an existing `vpc`.',
    },
  ];
};

/** Whether the quota has room for the addresses of the NAT gateways. */
export const checkElasticIpQuota: AccountCheck = async ({ request: { elastic_ips, environment, region }, account }) => {
  if (!elastic_ips) return [];
  const used = await account.elasticIps();
  const wanted = elastic_ips - used.filter((owner) => owner === environment).length;
  if (wanted <= 0) return [];
  const limit = await account.quota('ec2', ELASTIC_IPS);
  if (used.length + wanted <= limit) return [];
  const message = `the account has ${used.length} Elastic IP addresses in ${region} and may have ${limit} (quota ${ELASTIC_IPS}); outboundHttps needs ${wanted} more`;
  return [tooSmall('error', message, used.length + wanted, ELASTIC_IPS)];
};

function quotaOf(type: string): string {
  const letters = /^[a-z]+/.exec(type)?.[0] ?? '';
  return SPECIAL[letters] ?? SPECIAL[/^(?:[pxf])/.exec(letters)?.[0] ?? ''] ?? STANDARD;
}

function tooSmall(severity: AccountFinding['severity'], message: string, least: number, code: string): AccountFinding {
  const fix = `Ask Amazon for at least ${least}: aws service-quotas request-service-quota-increase --service-code ec2 --quota-code ${code} --desired-value ${least}`;
  return { severity, code: 'QRT-QUOTA', message, fix };
}
