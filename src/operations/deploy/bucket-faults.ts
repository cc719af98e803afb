import { quotedWord } from '../../lib/index.js';
import { type BucketFault, type BucketProbeReply, type BucketProbeRequest, QuorateError } from '../../schema/index.js';
import { lifecycleFor, policyFor, serviceAt } from './bucket-settings.js';

type Setting = 'storage' | 'lock' | 'versioning' | 'lifecycle' | 'policy' | 'multipart';

/** What each fault means, and the settings that fix it. Without versioning the probe cannot check the others. */
const FAULTS: Readonly<Record<BucketFault, readonly [string, ...Setting[]]>> = {
  unversioned: ['versioning is off, so one node can delete or overwrite all', 'versioning', 'lifecycle', 'policy'],
  'versioning-unsupported': ['the storage has no versioning, so one node could delete or overwrite all', 'storage'],
  'versions-deletable': ["the nodes' credentials can delete versions permanently", 'policy'],
  'force-deletable': [
    "MinIO's forced deletion removes all versions, whatever the policy says",
    'lock',
    'lifecycle',
    'policy',
  ],
  'settings-changeable': ["the nodes' credentials can change its versioning, lifecycle rules or policy", 'policy'],
  'versions-unreadable': ["the nodes' credentials cannot read versions, which a restore may need", 'policy'],
  'rules-unreadable': ["the nodes' credentials cannot read its lifecycle rules", 'policy'],
  'multipart-denied': ["the nodes' credentials cannot upload in parts, which snapshots above 5 GB need", 'multipart'],
  'expires-current': ['a lifecycle rule expires current copies, and so the newest one', 'lifecycle'],
  'expires-early': ['a lifecycle rule deletes hidden copies before their retention ends', 'lifecycle'],
  'keeps-versions-forever': ['no lifecycle rule deletes expired copies', 'lifecycle'],
  'keeps-audit-forever': ['no lifecycle rule expires the audit log', 'lifecycle'],
};

/** @throws QuorateError `QRT-SNAPSHOT-STORAGE` if the probe could not use the bucket, else `QRT-BUCKET-UNPROTECTED` */
export function assertProtected(request: BucketProbeRequest, reply: BucketProbeReply): void {
  const url = `s3://${request.storage.bucket}/${request.storage.prefix}`;
  if ('failure' in reply) {
    const fixes = {
      outage: 'Check that the storage is running and can be reached.',
      encryption: 'If the storage cannot encrypt objects, set `serverSideEncryption: false`.',
      region: `The bucket is not in the region ${request.storage.region}. Specify its region: \`region\` in \`copyTo\`, or ?region=REGION in the URL of --backup.`,
      refusal: `Create the bucket, and check the credentials.\n${fixOf(request, ['versioning', 'lifecycle', 'policy'])}`,
    };
    throw new QuorateError('QRT-SNAPSHOT-STORAGE', `${url} cannot be used: ${reply.failure}`, fixes[reply.cause]);
  }
  if (reply.faults.length === 0) return;
  const reasons = reply.faults.map((fault) => FAULTS[fault][0]);
  const settings = reply.faults.flatMap((fault) => FAULTS[fault].slice(1));
  throw new QuorateError(
    'QRT-BUCKET-UNPROTECTED',
    `${url} is not set up to protect backups for ${request.days} days: ${reasons.join('; ')}`,
    `${fixOf(request, settings)}\nThen run this command again.`,
  );
}

function fixOf(request: BucketProbeRequest, settings: readonly string[]): string {
  const { bucket = '', endpoint } = request.storage;
  const server = endpoint === null ? '' : ` --endpoint-url ${quotedWord(endpoint)}`;
  const command = (name: string, value: string) =>
    `  aws s3api put-bucket-${name}${server} --bucket ${quotedWord(bucket)} ${value}`;
  const rules = quotedWord(JSON.stringify(lifecycleFor(request)));
  const steps: Record<Setting, readonly string[]> = {
    storage: ['Keep the backups on a backup server, or on storage with versioning: see docs/guides/s3-services.md.'],
    lock: [
      'Use a bucket with Object Lock enabled, such as one from `mc mb --with-lock`. It needs no default retention.',
    ],
    versioning: [
      "As the bucket's administrator, enable versioning (on MinIO, create the bucket with `mc mb --with-lock`):",
      command('versioning', '--versioning-configuration Status=Enabled'),
    ],
    lifecycle: [
      "As the bucket's administrator, set these lifecycle rules. They replace all others, so add those for other data:",
      command('lifecycle-configuration', `--lifecycle-configuration ${rules}`),
    ],
    policy: accessSteps(request),
    multipart: [
      'Allow multipart uploads. On SeaweedFS, add s3:CreateMultipartUpload, s3:UploadPart and s3:CompleteMultipartUpload to the statement "Use" of the policy.',
    ],
  };
  return Object.entries(steps)
    .flatMap(([setting, lines]) => (settings.includes(setting) ? lines : []))
    .join('\n');
}

/** How to restrict the nodes' key. */
function accessSteps(request: BucketProbeRequest): string[] {
  const { bucket = '', endpoint } = request.storage;
  const [service, policy] = [serviceAt(endpoint), policyFor(request)];
  if (service === 'backblaze') {
    return [
      'Backblaze B2 has no policies. Give the nodes an application key without the capability deleteFiles:',
      `  b2 key create --bucket ${quotedWord(bucket)} quorate-nodes listBuckets,listFiles,readFiles,writeFiles,readBucketLifecycleRules`,
    ];
  }
  if (service === 'hetzner') {
    const Principal = { AWS: ['arn:aws:iam:::user/pPROJECT_ID:ACCESS_KEY'] };
    return [
      "At Hetzner, a key has full access to the buckets of its project. Create the nodes' key in another project, and set this bucket policy with the ids of that project and key:",
      `  ${JSON.stringify({ ...policy, Statement: policy.Statement.map((one) => ({ ...one, Principal })) })}`,
    ];
  }
  return [
    "Give the nodes' access key or role only this policy for the bucket:",
    `  ${JSON.stringify(policy)}`,
    `If the storage has no policies, enable Object Lock with a default retention of ${request.days} days in compliance mode.`,
  ];
}
