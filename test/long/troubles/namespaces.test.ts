import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Scene } from '../../support/troubles/scene.js';
import { sealedNamespace } from '../../support/troubles/unserved.js';

describe("OpenBao's namespaces", () => {
  let scene: Scene;

  beforeAll(async () => {
    scene = new Scene(1, { QUORATE_LAB_SPREAD: '' });
    await scene.open();
  });
  afterAll(() => scene.close());

  test('plans warn of namespaces with their own seal, and status lists the sealed ones', () => sealedNamespace(scene));

  test('a secret in a namespace is restored from a snapshot', async () => {
    const { lab, access } = scene;
    const root = await access.admin((await scene.member('active')).address);
    await root.write('sys/namespaces/shop', {});
    const shop = root.inNamespace('shop');
    await shop.mounts.enable('kv', { type: 'kv' });
    await shop.write('kv/db', { password: 'kept' });
    expect((await lab.quorate(['snapshot', 'take', lab.environment])).exitCode).toBe(0);
    await shop.remove('kv/db');
    const { stdout, text } = await lab.quorate(['secret', 'restore', lab.environment, 'shop/kv/db', '--json']);
    expect(stdout, text).toContain('"restored": [\n    "shop/kv/db"');
    expect(await shop.read('kv/db')).toEqual({ password: 'kept' });
  });

  test('the cluster is healthy afterwards, and no client has read an old value', () => scene.expectWhole());
});
