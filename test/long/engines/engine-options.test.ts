import { readFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Bootstrapped, bootstrapped } from '../../support/agent/bootstrapped.js';
import { asTransitServer } from '../../support/agent/transit-server.js';
import { testEngine } from '../../support/engine/test-engine.js';
import { CountingClient } from '../../support/labs/counting-client.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { mainOf } from '../../support/labs/main-of.js';
import { until } from '../../support/until.js';

const FIRST = { defaultLeaseTtl: '30s', maxLeaseTtl: '1h', logLevel: 'error' };
const SECOND = {
  ...FIRST,
  logFormat: 'json',
  responseHeaders: { default: { 'X-Team': 'keys' } },
  auditDevices: { collector: { address: 'unix:///run/no-collector.sock' } },
  configuration: { storage: { raft: { trailing_logs: 20_000 } } },
};
const BROKEN = { ...SECOND, configuration: 'listener "tcp" { tls_cipher_suites = "none-such" }' };
const REASON = 'unsupported cipher "none-such"';

describe.each(['openbao@2.7.2', 'vault@1.21.4'])(
  'the options of %s, sealed by an existing transit server',
  (engine) => {
    let lab: Lab;
    /** The user's own server, whose transit key seals the lab. */
    let existing: Bootstrapped;
    let token: string;
    let access: LabAccess;
    const having = (options: object) => ({ OPTIONS: JSON.stringify(options) });
    const cdktf = (args: readonly string[], options: object) =>
      lab.cdktf([...args, lab.environment], { variables: having(options) });
    /** Text without the frame and the line breaks of Terraform's errors. */
    const refusal = async (options: object) => {
      const { exitCode, text } = await cdktf(['deploy', '--auto-approve'], options);
      expect(exitCode, text).not.toBe(0);
      return text.replaceAll(lab.environment, '').replace(/[\s│]+/g, ' ');
    };
    const healthy = () =>
      until('all nodes serve', async () => {
        const { nodes } = await lab.status();
        const codes = await Promise.all(nodes.map(({ address }) => access.health(address)));
        return codes.every((code) => code === 200 || code === 429) ? nodes.map(({ id }) => id) : { not: codes };
      });
    const ofNodes = (ids: readonly string[], file: string) =>
      ids.map((id) => readFileSync(path.join(access.machine(id), file), 'utf8'));

    beforeAll(async () => {
      existing = await bootstrapped(await testEngine('2.7.2', 'openbao'), { name: 'openbao', version: '2.7.2' });
      const transit = await asTransitServer(existing);
      token = transit.token;
      const props = {
        seal: `Seal.transit(${JSON.stringify(transit.server)})`,
        engine: `Engine.parse('${engine}', JSON.parse(process.env['OPTIONS'] ?? '{}'))`,
      };
      lab = Lab.create({ label: 'options', main: (environment) => mainOf([{ environment }], props) });
      access = new LabAccess(lab);
      const stored = await lab.quorate(['keys', 'credentials', lab.environment], { input: token });
      expect(stored.exitCode, stored.text).toBe(0);
    });
    afterAll(async () => {
      await access.close();
      await lab.remove();
      await existing.stop();
    });

    test('stop a first deploy with the reason if the engine refuses them, and the corrected stack is deployed', async () => {
      expect(await refusal(BROKEN)).toContain(REASON);
      const { text } = await lab.cdktfDeploy(having(FIRST));
      const files = [
        path.join(lab.store, 'terraform.tfstate'),
        path.join(lab.dir, 'cdktf.out/stacks', lab.environment, 'cdk.tf.json'),
      ];
      for (const kept of [text, ...files.map((file) => readFileSync(file, 'utf8'))]) expect(kept).not.toContain(token);
      expect((await lab.status()).healthy).toBe(true);
    });

    test('change on the same machines while a client counts, and wrong ones cost no node', async () => {
      const balancer = await access.balancer();
      await access.prepareMount(balancer);
      const ids = await healthy();
      const counting = await CountingClient.start(access, balancer, 100);
      try {
        const [pids, files] = [ofNodes(ids, 'engine.pid'), ofNodes(ids, 'config/engine.hcl')];
        const refused = await refusal(BROKEN);
        expect(refused).toContain('QRT-ENGINE-OPTIONS');
        expect(refused).toContain(REASON);
        await healthy();
        expect(ofNodes(ids, 'engine.pid').filter((pid) => !pids.includes(pid))).toHaveLength(1);
        expect(ofNodes(ids, 'config/engine.hcl')).toEqual(files);

        await lab.deploy(having(SECOND));
        expect(await healthy()).toEqual(ids);
        expect(ofNodes(ids, 'engine.pid').filter((pid) => pids.includes(pid))).toEqual([]);
        for (const file of ofNodes(ids, 'config/engine.hcl')) expect(file).toContain('trailing_logs = 20000');
        const { count } = counting;
        await expect.poll(() => counting.count, { timeout: 30_000 }).toBeGreaterThan(count);
      } finally {
        await counting.stop();
      }
      expect(counting.old).toEqual([]);
      const devices = Object.keys(await (await access.admin(balancer)).audit.list());
      expect(devices.filter((name) => name.includes('collector'))).toHaveLength(1);
      // Nothing listens on the collector's socket.
      await expect
        .poll(async () => (await lab.status()).problems, { timeout: 60_000 })
        .toMatchObject([{ code: 'QRT-AUDIT-DEVICE', message: expect.stringContaining('no-collector.sock') }]);
      expect((await cdktf(['diff'], SECOND)).text).toContain('No changes');
    });
  },
);
