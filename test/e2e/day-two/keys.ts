import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { connect } from 'node:tls';
import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { PORTS } from '../../../src/schema/index.js';
import { SEAL } from '../../support/labs/engine.js';
import type { Outcome } from '../../support/labs/lab.js';
import { metricsOf } from '../../support/labs/metrics.js';
import { expectRead } from '../../support/labs/reads.js';
import type { SharedLab } from '../../support/labs/shared-lab.js';
import { until } from '../../support/until.js';

const json = (outcome: Outcome): unknown => JSON.parse(outcome.stdout);

/** Serial of the certificate that the engine at this address shows. */
async function serialOf(address: string): Promise<string> {
  const socket = connect({ host: address, port: PORTS.api, rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  const { serialNumber } = socket.getPeerCertificate();
  socket.destroy();
  return serialNumber;
}

/** `keys` and `certs`. */
export function keysAndCertificates({ lab, access, balancer, admin, put, succeeds }: SharedLab): void {
  const quorate = (...args: string[]) => lab.quorate(args);

  const restartsOf = async (address: string) =>
    /quorate_engine_restarts (\d+)/.exec(await metricsOf(access, address))?.[1] ?? '';

  describe('keys and certificates', () => {
    test('after a rotation a new key encrypts new data, and old data stays readable', async () => {
      await put('under the old key', 'readable');
      const before = json(await quorate('keys', 'status', lab.environment, '--json'));
      expect(before).toMatchObject({ seal: SEAL, kind: 'recovery', shares: 5, threshold: 3 });
      const rotated = await quorate('keys', 'rotate', lab.environment, '--json');
      const { term, term_before } = z.object({ term: z.number(), term_before: z.number() }).parse(json(rotated));
      expect(term).toBe(term_before + 1);
      await put('under the new key', 'readable');
      for (const secret of ['under the old key', 'under the new key']) {
        await expectRead(await admin(), secret, 'readable');
      }
    });

    test('every engine presents its renewed certificate without a restart', async () => {
      const { nodes } = await lab.status();
      const seen = () =>
        Promise.all(nodes.map(async ({ address }) => [await serialOf(address), await restartsOf(address)]));
      const before = await seen();
      const renewed = await quorate('certs', 'renew', lab.environment, '--json');
      expect(renewed.exitCode, renewed.text).toBe(0);
      const serials = z.array(z.object({ node: z.string(), serial: z.string() })).parse(json(renewed));
      expect(serials).toHaveLength(3);
      await until('every engine shows its new one', async () => {
        const after = await seen();
        const isNew = after.every(([serial], index) => serial !== before[index]?.[0]);
        return isNew || { not: after };
      });
      expect((await seen()).map(([, restarts]) => restarts)).toEqual(before.map(([, restarts]) => restarts));
      expect((await quorate('certs', 'status', lab.environment)).stdout).toMatch(/8\d days|9\d days/);
      expect(await lab.status()).toMatchObject({ healthy: true, voters: 3 });
    });

    test('a rekey replaces the shares; the new ones are verified and exported, and generate a root token', async () => {
      const exported = async (dir: string) => {
        const files = JSON.parse(await succeeds('keys export', '--to', dir, '--json')) as { file: string }[];
        return files.map(({ file }) => readFileSync(path.resolve(lab.dir, file), 'base64'));
      };
      const before = await exported('before');
      await succeeds('keys rekey');
      expect(JSON.parse(await succeeds('keys verify', '--json'))).toMatchObject({ of: 'new shares', proven: true });
      const after = await exported('after');
      expect(after).toHaveLength(5);
      expect(after.filter((share) => before.includes(share))).toEqual([]);
      const { token } = JSON.parse(await succeeds('keys root', '--json'));
      const root = (await access.plain(balancer())).withToken(token);
      expect(await root.policies.list()).toContain('root');
      await root.token.revokeSelf();
    });

    test('two runs of a rollover replace the certificate authorities', async () => {
      const authorities = async () => (await access.environment.signer.authorities()).server;
      const [old] = await authorities();
      expect(await succeeds('certs rollover')).toContain('both CAs');
      expect(await authorities()).toHaveLength(2);
      expect(await succeeds('certs rollover')).toContain('only the new');
      expect(await authorities()).toEqual([expect.not.stringContaining(old ?? '')]);
      expect(await lab.status()).toMatchObject({ healthy: true, voters: 3, problems: [] });
    });
  });
}
