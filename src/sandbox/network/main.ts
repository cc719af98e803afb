import { readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { assertOnlyLoopback, IsolatedRunner, relay } from '../../lib/index.js';
import { type NextProgram, networkRequest, nextProgram } from '../../protocol/sandbox/network.js';

/**
 * Runs in a network of its own: verifies that nothing can be reached from there, opens the ways to the seal and to the
 * engine, and runs the engine until standard input ends. Every line on standard input is a {@link NextProgram}.
 *
 * However it ends, unless it is killed itself, it deletes what is left: whoever started it may have been killed.
 */
async function main(file: string): Promise<void> {
  const request = networkRequest.parse(JSON.parse(readFileSync(file, 'utf8')));
  process.once('exit', () => {
    for (const path of request.leftovers) rmSync(path, { recursive: true, force: true, maxRetries: 5 });
  });
  // Nobody may listen any more.
  process.stdout.on('error', () => undefined);
  assertOnlyLoopback();
  for (const { socket, ...at } of request.seal) await relay(at, () => connect({ path: socket }));
  await relay({ path: request.engine.socket }, () =>
    connect({ host: request.engine.address, port: request.engine.port }),
  );
  const runner = new IsolatedRunner(request, fail);
  const take = async (next: NextProgram) => process.stdout.write(`${JSON.stringify(await runner.take(next))}\n`);
  await take({ ...request, graceMs: 0 });
  for await (const line of createInterface(process.stdin)) await take(nextProgram.parse(JSON.parse(line)));
  await runner.stop(0);
  process.exit(0);
}

function fail(error: unknown): never {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exit(1);
}

const file = process.argv[2];
if (file) await main(file).catch(fail);
else fail(new Error('The sandbox is started by a drill: fence.mjs FILE'));
