import { readdirSync, readFileSync } from 'node:fs';
import { request } from 'node:https';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { MOUNT } from '../../support/labs/lab-access.js';
import { REAL } from '../../support/labs/platform.js';
import type { SharedLab } from '../../support/labs/shared-lab.js';
import { until } from '../../support/until.js';

/** The commands of every day, each once. Unit and long tests try their cases. */
export function routine({ lab, access, balancer, admin, put, get, succeeds, json }: SharedLab): void {
  const read = (file: string) => readFileSync(path.resolve(lab.dir, file), 'utf8');
  const ids = async () => (await lab.status()).nodes.map(({ id }) => id);

  describe('commands that only look', () => {
    test('peers, plan and watch describe the cluster', async () => {
      const peers = await succeeds('node peers');
      for (const id of await ids()) expect(peers).toContain(id);
      expect(await json('plan')).toMatchObject({ steps: [] });
      const watched = await lab.quorate(['watch', lab.environment]);
      const last = REAL ? 'restore' : 'step-down';
      expect(watched).toMatchObject({ exitCode: 0, text: expect.stringContaining(last) });
    });

    test('env, login and exec make a client', async () => {
      expect(await succeeds('env')).toContain(`https://${balancer()}:8200`);
      const token = await succeeds('login');
      expect((await (await access.plain(balancer())).withToken(token).kv2(MOUNT).get('kept'))?.version).toBe(1);
      expect(await succeeds('exec', '--', 'bao', 'kv', 'get', '-field=value', `${MOUNT}/kept`)).toBe(
        'from the beginning',
      );
    });

    test('connect forwards a local port until Ctrl-C', async () => {
      let address = '';
      const onLine = (line: string) => {
        address ||= /answers on (\S+)/.exec(line)?.[1] ?? '';
      };
      const connect = lab.start(process.execPath, ['bin/quorate.mjs', 'connect', lab.environment, '--port', '0'], {
        onLine,
      });
      const ca = read(path.join(lab.store, 'ca.pem'));
      const health = () =>
        new Promise((answered, failed) => {
          const url = `${address}/v1/sys/health?standbyok=true`;
          request(url, { ca, agent: false }, (answer) => answered(answer.resume().statusCode))
            .on('error', failed)
            .end();
        });
      try {
        await until('the port is open', async () => address !== '' || { not: 'yet' });
        expect(await health()).toBe(200);
      } finally {
        process.kill(connect.pid, 'SIGINT');
      }
      expect((await connect.ended).exitCode).toBe(0);
    });

    test('monitor writes a configuration for Prometheus', async () => {
      await succeeds('monitor', '--out', 'watch');
      expect(read('watch/prometheus.yml')).toContain('scrape_configs');
    });

    test('evidence is signed, and its signature is verified', async () => {
      await succeeds('evidence', '--year', `${new Date().getUTCFullYear()}`, '--out', 'audit');
      const [file = ''] = readdirSync(path.join(lab.dir, 'audit')).filter((name) => name.endsWith('.json'));
      const verified = await lab.quorate(['evidence', 'verify', path.join('audit', file), '--json']);
      expect(verified.exitCode, verified.text).toBe(0);
      expect(JSON.parse(verified.stdout)).toMatchObject({ environment: lab.environment, proven: true });
    });

    test('the engines in the cache are verified', async () => {
      expect(await lab.quorate(['engine', 'fetch', 'openbao@2.7.2'])).toMatchObject({ exitCode: 0 });
      expect(await lab.quorate(['engine', 'verify'])).toMatchObject({
        exitCode: 0,
        text: expect.stringContaining('2.7.2'),
      });
    });
  });

  describe('commands that change the environment', () => {
    test('pause refuses a deploy until resume', async () => {
      const before = await ids();
      await succeeds('pause');
      await expect(lab.deploy({ QUORATE_LAB_NODES: '5' })).rejects.toThrow('QRT-PAUSED');
      await succeeds('resume');
      await lab.deploy();
      expect(await ids()).toEqual(before);
    });

    test('configure undoes a manual change', async () => {
      const policy = async () => (await admin()).policies.get('quorate-observer');
      const declared = await policy();
      expect(declared).toContain('capabilities');
      await (await admin()).policies.put('quorate-observer', `${declared}\npath "more" { capabilities = ["read"] }`);
      await succeeds('configure');
      expect(await policy()).toBe(declared);
    });

    test('a deleted secret is found in a snapshot, and restored', async () => {
      await put('precious', 'from before the mistake');
      const { id } = await json('snapshot take');
      expect(await succeeds('snapshot inspect', id)).toContain(id);
      await (await admin()).kv2(MOUNT).remove('precious');
      const from = [`${MOUNT}/precious`, '--snapshot', id];
      expect((await json('secret diff', ...from)).secrets).toMatchObject([{ state: 'missing' }]);
      await succeeds('secret restore', ...from);
      expect(await get('precious')).toBe('from before the mistake');
      await succeeds('snapshot pull', id, '--to', 'safe');
      expect(JSON.parse(read(`safe/${id}.json`))).toMatchObject({ id });
      await succeeds('snapshot prune');
    });

    test('a restore drill is recorded in the status', async () => {
      expect(await succeeds('status')).not.toMatch(/restore drill.* today/);
      await succeeds('drill restore');
      expect(await succeeds('status')).toMatch(/restore drill.* today/);
    });
  });
}
