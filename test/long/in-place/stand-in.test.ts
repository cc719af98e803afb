import { expect, onTestFinished, test } from 'vitest';
import { installStandIn, REMOVE_STAND_IN } from '../../../src/operations/adopt/in-place/stand-in.js';
import { fileScript } from '../../support/platforms/hosts/existing-cluster.js';
import { makeServers } from '../../support/platforms/hosts/servers.js';
import { HAS_RIG, startRig } from '../../support/stock/rig.js';

const SERVICE = '[Service]\nExecStart=/bin/sleep 3600\n';
const API = { host: '127.0.0.1', port: 8200 };

test.runIf(HAS_RIG)('a bound unit returns, although the stand-in has to wait for the port', async () => {
  const rig = await startRig({ kind: 'nspawn' });
  onTestFinished(() => rig.stop());
  await makeServers(rig, ['one']);
  const run = (script: string) => rig.run('one', `set -eu; unit=vault.service\n${script}`);
  const states = () => run('echo $(systemctl is-active vault bound)');
  await run(`${fileScript('/etc/systemd/system/vault.service', SERVICE)}
${fileScript('/etc/systemd/system/bound.service', `[Unit]\nBindsTo=vault.service\nAfter=vault.service\n${SERVICE}`)}
systemctl daemon-reload; systemctl start bound`);

  for (const ending of [REMOVE_STAND_IN, `systemd-run --quiet python3 -m http.server --bind ${API.host} ${API.port}`]) {
    await run(installStandIn(API));
    await expect.poll(states, { timeout: 10_000 }).toBe('activating inactive');
    await run(ending);
    await expect.poll(states, { timeout: 20_000 }).toBe('active active');
  }
});
