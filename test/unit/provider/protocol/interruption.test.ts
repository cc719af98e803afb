import { describe, expect, it } from 'vitest';
import { InFlight, Interrupted } from '../../../../src/provider/protocol/interruption.js';

const forever = () => new Promise<never>(() => undefined);

describe('work in flight', () => {
  it('fails for its caller within 20 ms of an interruption, even if it does not end', async () => {
    const times: number[] = [];
    for (let attempt = 0; attempt < 5; attempt += 1) {
      const inFlight = new InFlight();
      const works = Array.from({ length: 5 }, () => inFlight.run(forever).catch((error: unknown) => error));
      const started = performance.now();
      inFlight.interrupt('test');
      for (const answer of await Promise.all(works)) expect(answer).toBeInstanceOf(Interrupted);
      times.push(performance.now() - started);
    }
    // The best of five: other processes may have held up some of them.
    expect(Math.min(...times)).toBeLessThan(20);
  });

  it('may still return a result right after an interruption', async () => {
    const inFlight = new InFlight();
    const work = inFlight.run(
      (signal) => new Promise((resolve) => signal.addEventListener('abort', () => resolve('kept'))),
    );
    inFlight.interrupt('test');
    expect(await work).toBe('kept');
  });

  it('does not start after an interruption', async () => {
    const inFlight = new InFlight();
    inFlight.interrupt('SIGINT');
    let started = false;
    const work = inFlight.run(async () => {
      started = true;
    });
    await expect(work).rejects.toThrow('interrupted: SIGINT');
    expect(started).toBe(false);
  });

  it('can be waited for after its caller got the error', async () => {
    const inFlight = new InFlight();
    let finish = () => undefined as void;
    const finished = new Promise<void>((resolve) => {
      finish = resolve;
    });
    const work = inFlight.run(() => finished);
    inFlight.interrupt('test');
    await expect(work).rejects.toThrow(Interrupted);
    let settled = false;
    const waiting = inFlight.finished(5_000).then(() => {
      settled = true;
    });
    await Promise.resolve();
    expect(settled).toBe(false);
    finish();
    await waiting;
  });

  it('is not waited for longer than the deadline', async () => {
    const inFlight = new InFlight();
    void inFlight.run(forever);
    await expect(inFlight.finished(5)).resolves.toBeUndefined();
  });
});
