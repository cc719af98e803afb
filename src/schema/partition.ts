/** The partitions of AWS other than the standard one, by the beginnings of their regions' names. */
const PARTITIONS = {
  'cn-': { name: 'aws-cn', domain: 'amazonaws.com.cn' },
  'eusc-': { name: 'aws-eusc', domain: 'amazonaws.eu' },
  'eu-isoe-': { name: 'aws-iso-e', domain: 'cloud.adc-e.uk' },
  'us-gov-': { name: 'aws-us-gov', domain: 'amazonaws.com' },
  'us-iso-': { name: 'aws-iso', domain: 'c2s.ic.gov' },
  'us-isob-': { name: 'aws-iso-b', domain: 'sc2s.sgov.gov' },
  'us-isof-': { name: 'aws-iso-f', domain: 'csp.hci.ic.gov' },
};
const STANDARD = { name: 'aws', domain: 'amazonaws.com' };

function find(region: string) {
  return Object.entries(PARTITIONS).find(([prefix]) => region.startsWith(prefix))?.[1] ?? STANDARD;
}

/** The partition of an AWS region, as ARNs have it. */
export function partitionOf(region: string): string {
  return find(region).name;
}

/** The URL of an AWS service in a region. */
export function serviceUrl(service: string, region: string): string {
  return `https://${service}.${region}.${find(region).domain}`;
}
