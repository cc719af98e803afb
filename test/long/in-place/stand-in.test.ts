import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { installStandIn, REMOVE_STAND_IN } from '../../../src/operations/adopt/in-place/stand-in.js';
import { fileScript } from '../../support/platforms/hosts/existing-cluster.js';
import { makeServers } from '../../support/platforms/hosts/servers.js';
import { HAS_RIG, startRig } from '../../support/stock/rig.js';

const SERVICE = '[Service]\nExecStart=/bin/sleep 3600\n';
const API = { host: '127.0.0.1', port: 8200, tls: null };
const UNITS = '/etc/systemd/system';

describe.runIf(HAS_RIG)('the stand-in for an old unit', () => {
  let rig: Awaited<ReturnType<typeof startRig>>;
  const run = (script: string) => rig.run('one', `set -eu; unit=vault.service\n${script}`);
  const expectStates = (units: string, states: string) =>
    expect.poll(() => run(`echo $(systemctl is-active ${units})`), { timeout: 20_000 }).toBe(states);

  beforeAll(async () => {
    rig = await startRig({ kind: 'nspawn' });
    await makeServers(rig, ['one']);
    await run(`${fileScript(`${UNITS}/vault.service`, SERVICE)}
${fileScript(`${UNITS}/bound.service`, `[Unit]\nBindsTo=vault.service\nAfter=vault.service\n${SERVICE}`)}
${fileScript(`${UNITS}/unseal.service`, SERVICE)}
systemctl daemon-reload; systemctl start bound`);
  });
  afterAll(() => rig?.stop());

  test.each([
    ['it is removed', REMOVE_STAND_IN],
    ['the port answers', `systemd-run --quiet python3 -m http.server --bind ${API.host} ${API.port}`],
  ])('makes a bound unit wait until %s', async (_, ending) => {
    await run(installStandIn(API));
    await expectStates('vault bound', 'activating inactive');
    await run(ending);
    await expectStates('vault bound', 'active active');
  });

  test('starts no unit that the old one wants, unlike the way back', async () => {
    await run(`systemctl add-wants vault.service unseal.service\n${installStandIn(API)}`);
    await expectStates('vault bound unseal', 'active active inactive');
    await run(REMOVE_STAND_IN);
    await expectStates('vault bound unseal', 'active active active');
  });

  test('starts although a drop-in requires a masked unit', async () => {
    await run(`mkdir -p ${UNITS}/vault.service.d
${fileScript(`${UNITS}/vault.service.d/consul.conf`, '[Unit]\nRequires=consul.service\n')}
systemctl mask consul.service
${installStandIn(API)}`);
    await expectStates('vault bound', 'active active');
  });
});
