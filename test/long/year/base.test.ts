import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { SshSession } from '../../../src/channel/index.js';
import { asRoot, installMissing, upgradePackages } from '../../../src/platforms/machines/set-up.js';
import { HAS_MACHINES } from '../../support/drivers/nspawn/has-machines.js';
import { whileCounting } from '../../support/labs/counting-client.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { makeServers, type Server } from '../../support/platforms/hosts/servers.js';
import { HAS_RIG, startRig } from '../../support/stock/rig.js';

const main = (environment: string) => `import { App, LocalBackend, TerraformStack } from 'cdktf';
import { Engine, HaCluster, Platform, Seal } from '../src/constructs/index.js';
const app = new App();
const stack = new TerraformStack(app, '${environment}');
new LocalBackend(stack, { path: '../../../.quorate/${environment}/terraform.tfstate' });
new HaCluster(stack, 'vault', {
  engine: Engine.openbao('2.7.2'),
  seal: Seal.static(),
  platform: Platform.local({ machines: 'nspawn' }),
  image: {},
  deletionProtection: false,
});
app.synth();
`;

test.runIf(HAS_RIG)('a stock Debian 13 takes the carried packet filter, and its updates', async () => {
  const rig = await startRig({ kind: 'nspawn' });
  onTestFinished(() => rig.stop());
  const [{ address, identityFile, hostKey }] = (await makeServers(rig, ['one'], ['debian-13'])) as [Server];
  const login = await SshSession.connect({
    host: address,
    user: 'admin',
    hostKey,
    privateKey: readFileSync(identityFile, 'utf8'),
  });
  onTestFinished(() => login.close());
  const lines: string[] = [];
  const ctx = { signal: new AbortController().signal, progress: (line: string) => void lines.push(line) };
  await installMissing(asRoot(login), [], { ...ctx, carried: 'amd64' });
  expect(lines).toEqual(['bring nftables']);
  expect(await rig.run('one', 'nft --version')).toContain('v1.1.3');
  await rig.run('one', "sed -i '/^Package: hostname$/,/^Version:/s/^Version:.*/Version: 0.1/' /var/lib/dpkg/status");
  const version = () => rig.run('one', 'dpkg-query --show hostname');
  expect(await version()).toBe('hostname\t0.1');
  await upgradePackages(asRoot(login), ctx);
  expect(await version()).toMatch(/\t3\./);
});

test.runIf(HAS_MACHINES)('baked machines move to a current Debian 13, blue/green', { timeout: 1_800_000 }, async () => {
  const lab = Lab.create({ label: 'base', main });
  const access = new LabAccess(lab);
  onTestFinished(() => access.close().then(() => lab.remove()), 300_000);
  const systems = async () => (await lab.status()).nodes.map(({ system }) => `${system?.name} ${system?.packages_of}`);
  await lab.deploy();
  expect(await systems()).toEqual(Array(3).fill('debian 12 null'));

  const { exitCode, text } = await lab.quorate(['upgrade', lab.environment, '--base', '--to', '2.7.2']);
  process.stdout.write(`${text}\n`);
  expect(exitCode).toBe(0);
  const day = JSON.parse(readFileSync(join(lab.dir, 'quorate.lock.json'), 'utf8')).bases[lab.environment];
  expect(text).toMatch(new RegExp(`security updates of the base system.*${day}`));
  expect(text).toContain('blue/green');

  writeFileSync(join(lab.dir, 'stacks/main.ts'), main(lab.environment).replace('image: {}', 'image: { debian: 13 }'));
  await whileCounting(access, () => lab.deploy());
  expect(await systems()).toEqual(Array(3).fill(`debian 13 ${day}`));
  expect((await lab.deploy()).text).toContain('nothing to do');
});
