import { describe, expect, it } from 'vitest';
import { Serializer, shared } from '../../../src/lib/serialize.js';

describe('a serializer', () => {
  it('runs functions one after the other, in the order given, also when the first takes longer', async () => {
    const one = new Serializer();
    const seen: string[] = [];
    let finish = (): void => undefined;
    const first = new Promise<void>((resolve) => {
      finish = resolve;
    });
    const runs = [
      one.run(async () => {
        seen.push('first begins');
        await first;
        seen.push('first ends');
      }),
      one.run(async () => void seen.push('second')),
    ];
    await Promise.resolve();
    finish();
    await Promise.all(runs);
    expect(seen).toEqual(['first begins', 'first ends', 'second']);
  });

  it('gives each caller its own result, and goes on after a failure', async () => {
    const one = new Serializer();
    const failure = one.run(() => Promise.reject(new Error('the first failed')));
    const success = one.run(async () => 'second');
    await expect(failure).rejects.toThrow('the first failed');
    await expect(success).resolves.toBe('second');
  });
});

describe('shared work', () => {
  it('runs once for the callers who wait for the same key, and again for a later one', async () => {
    let runs = 0;
    const work = async () => ++runs;
    expect(await Promise.all([shared('a', work), shared('a', work), shared('b', work)])).toEqual([1, 1, 2]);
    expect(await shared('a', work)).toBe(3);
  });

  it('does not keep a failure', async () => {
    await expect(shared('a', () => Promise.reject(new Error('no leader')))).rejects.toThrow('no leader');
    await expect(shared('a', async () => 'read')).resolves.toBe('read');
  });
});
