/** By the beginnings of their regions' names. */
const PARTITIONS = {
  'cn-': 'aws-cn',
  'eusc-': 'aws-eusc',
  'eu-isoe-': 'aws-iso-e',
  'us-gov-': 'aws-us-gov',
  'us-iso-': 'aws-iso',
  'us-isob-': 'aws-iso-b',
  'us-isof-': 'aws-iso-f',
};

/** The partition of an AWS region, as ARNs have it. */
export function partitionOf(region: string): string {
  return Object.entries(PARTITIONS).find(([prefix]) => region.startsWith(prefix))?.[1] ?? 'aws';
}
