// hvac, HashiCorp's Go client and Node's fetch, each in a process of its own.
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { execa } from 'execa';
import { httpText } from '../../../src/lib/index.js';
import { go } from '../agent/go.js';
import { pythonWithClient } from '../labs/python.js';
import { type Outcome, type Target, totalOf } from '../platforms/hosts/strict-clients.js';
import { until } from '../until.js';

/** What stock clients have seen. */
export interface StockOutcome extends Outcome {
  /** Writes that a client took for a success, and that are not stored. */
  readonly lost: readonly string[];
  /** The longest time in which one of them had no write acknowledged, milliseconds. */
  readonly longestGapMs: number;
}

export class StockClients {
  private constructor(
    private readonly dir: string,
    private readonly commands: Readonly<Record<string, readonly string[]>>,
  ) {}

  static async install(): Promise<StockClients> {
    const dir = mkdtempSync(join(tmpdir(), 'stock-clients-'));
    const [python] = await Promise.all([
      pythonWithClient(join(dir, 'python')),
      go(join(import.meta.dirname, 'go'), 'build', '-buildvcs=false', '-o', join(dir, 'write'), '.'),
    ]);
    return new StockClients(dir, {
      hvac: [python, join(import.meta.dirname, 'write.py')],
      go: [join(dir, 'write')],
      fetch: [process.execPath, join(import.meta.dirname, 'write.mjs')],
    });
  }

  remove(): void {
    rmSync(this.dir, { recursive: true });
  }

  /** Runs the work while each client writes to one of the addresses. */
  async during(target: Target, work: () => Promise<unknown>): Promise<StockOutcome> {
    const caFile = join(this.dir, 'ca.pem');
    writeFileSync(caFile, target.ca);
    let longestGapMs = 0;
    const writers = Object.entries(this.commands).map(([name, [program = '', ...args]], index) => {
      const [address = '', path] = [target.addresses[index % target.addresses.length], `cubbyhole/${randomUUID()}`];
      const env = { VAULT_ADDR: address, VAULT_TOKEN: target.token, VAULT_CACERT: caFile, NODE_EXTRA_CA_CERTS: caFile };
      const child = execa(program, [...args, path], { env, extendEnv: false, buffer: false, reject: false });
      const lines: string[] = [];
      let writtenAt: number | undefined;
      createInterface(child.stdout).on('line', (line) => {
        lines.push(line);
        if (!line.endsWith(' ok')) return;
        longestGapMs = Math.max(longestGapMs, performance.now() - (writtenAt ?? Infinity));
        writtenAt = performance.now();
      });
      return { name, url: `${address}/v1/${path}`, child, lines };
    });
    const awaitWrites = async () => {
      const successesIn = (lines: readonly string[]) => lines.filter((line) => line.endsWith(' ok')).length;
      const counts = writers.map(({ lines }) => successesIn(lines));
      const silent = () => writers.filter(({ lines }, index) => successesIn(lines) < (counts[index] ?? 0) + 2);
      await until('every client writes', async () => silent().length === 0 || { not: silent()[0]?.name }, 60_000);
    };
    try {
      await awaitWrites();
      await work();
      await awaitWrites();
    } finally {
      for (const { child } of writers) child.stdin.end();
      await Promise.all(writers.map(({ child }) => child));
    }
    const outcomes = await Promise.all(writers.map(({ name, url, lines }) => outcomeOf(name, lines, url, target)));
    return { ...totalOf(outcomes), lost: outcomes.flatMap(({ lost }) => lost), longestGapMs };
  }
}

/** @param lines each `NUMBER MILLISECONDS RESULT` */
async function outcomeOf(name: string, lines: readonly string[], url: string, { ca, token }: Target) {
  const { text } = await httpText({ url: `${url}?list=true`, ca, headers: { 'x-vault-token': token }, agent: false });
  const stored = new Set<string>(JSON.parse(text).data.keys);
  const isLost = (line: string) => line.endsWith(' ok') && !stored.has(line.split(' ')[0] ?? '');
  const named = (line: string) => `${name} ${line}`;
  return {
    requests: lines.length,
    failures: lines.filter((line) => !line.endsWith(' ok')).map(named),
    slowestMs: Math.max(...lines.map((line) => Number(line.split(' ')[1]))),
    lost: lines.filter(isLost).map(named),
  };
}
