import { playAzure } from './azure/azure.js';
import * as azure from './azure/world.js';
import { playGoogle } from './google/google.js';
import * as google from './google/world.js';

/** What the tests of both clouds differ in. */
export const CLOUDS = [
  {
    name: 'azure',
    play: playAzure,
    location: { subscription: azure.SUBSCRIPTION, region: azure.REGION, peers: [azure.HUB] },
    zones: ['1', '2', '3'],
    seal: 'azurekeyvault',
    left: ['a deleted vault that cannot be purged'],
  },
  {
    name: 'google',
    play: playGoogle,
    location: { project: google.PROJECT, region: google.REGION, peers: [google.HUB] },
    zones: google.ZONES,
    seal: 'gcpckms',
    left: ['a key ring', 'a key that is DESTROY_SCHEDULED'],
  },
] as const;

/**
 * Text of `stacks/main.ts`: five nodes in a cloud. Variables: `ENGINE` (`name@version`), `PROTECTED` (`no`), `MORE` (JSON:
 * further properties of the platform).
 *
 * @param certificate that machines trust, which a real one would have for its cloud
 */
export function stackIn(name: string, location: object, certificate = ''): (environment: string) => string {
  const script = `echo '${certificate}' > /usr/local/share/ca-certificates/cloud.crt
cat /usr/local/share/ca-certificates/cloud.crt >> /etc/ssl/certs/ca-certificates.crt
mkdir /etc/systemd/system/quorate-agent.service.d
printf '[Service]\\nEnvironment=NODE_EXTRA_CA_CERTS=/usr/local/share/ca-certificates/cloud.crt\\n' > /etc/systemd/system/quorate-agent.service.d/cloud.conf
systemctl daemon-reload`;
  return (environment) => `
import { App, LocalBackend, TerraformStack } from 'cdktf';
import { Custody, Engine, HaCluster, Platform, Snapshots } from '../src/constructs/index.js';

const { ENGINE = 'vault@1.21.4', PROTECTED, MORE = '{}' } = process.env;
const app = new App();
const stack = new TerraformStack(app, '${environment}');
new LocalBackend(stack, { path: '../../../.quorate/${environment}/terraform.tfstate' });
new HaCluster(stack, 'vault', {
  engine: Engine.parse(ENGINE),
  nodes: 5,
  platform: Platform.${name}({ ...${JSON.stringify(location)}, ...JSON.parse(MORE) }),
  custody: Custody.lab(),
  snapshots: Snapshots.every('1h'),
  image: { provision: [{ name: 'trust the cloud', script: ${JSON.stringify(script)} }] },
  performanceMultiplier: 5, // Ten machines share two cores.
  deletionProtection: PROTECTED !== 'no',
});
app.synth();
`;
}
