import { execFileSync } from 'node:child_process';
import { linkSync, mkdirSync, readdirSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { expiryScript } from '../../../src/platforms/hosts/set-up/backup-expiry.js';
import { DEFAULT_RETENTION } from '../../../src/schema/index.js';
import { retained } from '../../../src/snapshots/index.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
/** Noon of a day that is long past: no copy may expire only because no newer one arrives. */
const END = Date.parse('2020-06-17T12:00:00Z');

const idAt = (time: number, index = 1) => `${new Date(time).toISOString().replace(/[-:]|\.\d+/g, '')}-${index}`;

async function server() {
  const dir = await temporaryDir();
  const write = (name: string, arrival: number, text = '') => {
    mkdirSync(dirname(join(dir, name)), { recursive: true });
    writeFileSync(join(dir, name), text);
    utimesSync(join(dir, name), arrival / 1000, arrival / 1000);
    return name;
  };
  const copy = (arrival: number, id = idAt(arrival), kind = 'scheduled') =>
    ['json', 'snap'].map((end) => write(`cluster/${kind}/${id}.${end}`, arrival));
  /** Runs the script, and returns the files that are left. */
  const expire = () => {
    execFileSync('sh', { input: expiryScript(dir, { every: 3600, keep: DEFAULT_RETENTION }) });
    const names = readdirSync(dir, { recursive: true, encoding: 'utf8' });
    return names.filter((name) => statSync(join(dir, name)).isFile()).sort();
  };
  return { dir, write, copy, expire };
}

describe.runIf(process.platform === 'linux')('expiry on the backup server', () => {
  test('keeps what the nodes retain, and the last day', async () => {
    const { copy, expire } = await server();
    const times = Array.from({ length: 40 * 24 }, (_, hours) => END - hours * HOUR);
    for (const time of times) copy(time);
    const all = times.map((time) => ({
      id: idAt(time),
      kind: 'scheduled' as const,
      taken: new Date(time).toISOString(),
    }));
    const ids = [...retained(all, DEFAULT_RETENTION, END).map(({ id }) => id), idAt(END - DAY)];
    const files = ids.flatMap((id) => [`cluster/scheduled/${id}.json`, `cluster/scheduled/${id}.snap`]);
    expect(expire()).toEqual(files.sort());
  });

  test('deletes no genuine copy for forged ones, whatever their names and times', async () => {
    const { dir, write, copy, expire } = await server();
    // The cluster took no snapshots in the evenings.
    for (let days = 0; days < 40; days += 1) for (const hours of [1, 0]) copy(END - days * DAY - hours * HOUR);
    const genuine = expire();
    for (let hours = -48; hours < 40 * 24; hours += 5) copy(END + MINUTE, idAt(END - hours * HOUR + 59 * MINUTE, 2));
    // Just after a genuine one, in its period.
    copy(END - 3 * DAY + 59 * MINUTE);
    // A hard link has the time of an older file.
    const evening = END - 4 * DAY + 11 * HOUR;
    const log = join(dir, write('audit/log', evening));
    for (const end of ['json', 'snap']) linkSync(log, join(dir, `cluster/scheduled/${idAt(evening)}.${end}`));
    expect(expire()).toEqual(expect.arrayContaining(genuine));
  });

  test('keeps manual and late copies for the whole retention, and the newest forever', async () => {
    const { copy, write, expire } = await server();
    const kept = [
      ...copy(END, idAt(END), 'manual'),
      ...copy(END - 27 * DAY, idAt(END - 27 * DAY), 'upgrade'),
      ...copy(END - 27 * DAY, idAt(END - 50 * DAY)),
      ...['json', 'snap'].map((end) => write(`former-cluster/manual/${idAt(0)}.${end}`, 1000)),
      write('cluster/notes', 1000),
    ];
    copy(END - 29 * DAY, idAt(END - 29 * DAY), 'manual');
    copy(END - 29 * DAY, idAt(END - 51 * DAY));
    write(`cluster/manual/${idAt(END - 30 * DAY)}.snap`, END - 30 * DAY);
    expect(expire()).toEqual(kept.sort());
  });

  test('deletes audit logs after a year, and uploads that were published, abandoned or sent again', async () => {
    const { dir, write, expire } = await server();
    const now = Date.now();
    const draft = (digit: string, minutes: number, text: string) =>
      write(`cluster/scheduled/.${digit.repeat(16)}.part`, now - minutes * MINUTE, text);
    const kept = [write('audit/young', now - 364 * DAY), draft('0', 0, 'same'), draft('1', 5, 'same'), 'audit/new'];
    write('audit/old', now - 366 * DAY);
    draft('2', 6, 'same');
    draft('3', 61, 'abandoned');
    linkSync(join(dir, draft('4', 3, 'published')), join(dir, 'audit/new'));
    expect(expire()).toEqual(kept.sort());
  });
});
