import { TerraformStack, Testing } from 'cdktf';
import { expect, test } from 'vitest';
import { Custody, Engine, Entry, HaCluster, Platform, Snapshots } from '../../../src/index.js';
import { layoutOf } from '../../../src/platforms/hosts/set-up/service-layout.js';
import { serviceIn, serviceUnit, setUpOfStack } from '../../../src/platforms/index.js';
import { hostKey } from '../../support/review/cluster-edits.js';

function configurationOn(platform: Platform): unknown {
  const stack = new TerraformStack(Testing.app(), 'prod');
  const snapshots = Snapshots.every('1h');
  new HaCluster(stack, 'vault', { engine: Engine.openbao('2.7.2'), platform, custody: Custody.lab(), snapshots });
  return JSON.parse(Testing.synth(stack));
}

const SERVERS = [1, 2, 3].map((n) => ({ address: `192.0.2.${n}` }));
const CONTAINERS = SERVERS.map((one) => ({ ...one, nodeAddresses: [`${one.address}1`, `${one.address}2`] }));
const NETWORKS = { clients: ['192.0.2.0/24'], operators: ['192.0.2.0/24'] };

const onServers = () =>
  configurationOn(
    Platform.hosts(SERVERS, {
      ...NETWORKS,
      operationsHost: { address: 'operations', hostKey: hostKey('A') },
      backupServer: { address: 'backup', hostKey: hostKey('B') },
    }),
  );
const inCloud = (type: string) => () => ({ resource: { quorate_operator: { operator: { site: { type } } } } });

test.each([
  ['servers', onServers, ['serviceMachine', 'backupPlace', 'remains']],
  [
    'containers',
    () =>
      configurationOn(Platform.hosts(CONTAINERS, { entry: Entry.at('vault.example.com'), members: NETWORKS.clients })),
    ['backupPlace', 'remains'],
  ],
  ['the local host', () => configurationOn(Platform.local()), []],
  ['AWS', inCloud('ec2'), ['remains']],
  ['Azure', inCloud('azure'), []],
  ['Google Cloud', inCloud('google'), []],
])('a stack on %s gets the parts of the set-up that its platform offers', async (_, configuration, offered) => {
  const setUp = await setUpOfStack(configuration());
  const parts = ['serviceMachine', 'backupPlace', 'remains'] as const;
  expect(parts.filter((part) => setUp[part])).toEqual(offered);
});

test('the servers of the set-up are read from the stack alone', async () => {
  const configuration = onServers();
  const servers = SERVERS.map(({ address }) => ({ address, ip: address }));
  expect(serviceIn(configuration)).toMatchObject({ host: { address: 'operations', user: null }, servers });
  expect(serviceIn(configurationOn(Platform.local()))).toBeUndefined();
  const { remains } = await setUpOfStack(configuration);
  expect(remains?.({ project: '.', name: 'prod', configuration }).steps).toEqual({
    machines: expect.stringMatching(/192.0.2.1, 192.0.2.2, 192.0.2.3, .* backup$/),
    service: expect.stringMatching(/^operations /),
  });
});

test('the service on an operations host runs confined, under its own account', () => {
  const { quorate, settings } = layoutOf('prod');
  expect(serviceUnit('prod', [...quorate, 'heal', 'prod', '--window', '02:00-05:00'], settings)).toBe(`[Unit]
Description=Repairs and routine work of prod
Wants=network-online.target
After=network-online.target

[Service]
User=quorate-service-prod
WorkingDirectory=/var/lib/quorate-service-prod
Environment=PATH=/opt/quorate-service-prod/bin:/usr/sbin:/usr/bin:/sbin:/bin TERRAFORM_BINARY_NAME=tofu NODE_EXTRA_CA_CERTS=/opt/quorate-service-prod/trust-store.pem TMPDIR=/var/tmp QUORATE_AS_SERVICE=1
NoNewPrivileges=yes
PrivateTmp=yes
LimitCORE=0
ExecStart=/opt/quorate-service-prod/bin/node /opt/quorate-service-prod/quorate/dist/quorate/main.mjs heal prod --window 02:00-05:00
Restart=always
RestartSec=30

[Install]
WantedBy=multi-user.target
`);
});
