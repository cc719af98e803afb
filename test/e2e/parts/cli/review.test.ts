import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { zipOf } from '../../../support/cli/zip.js';
import { realPlanText } from '../../../support/review/plans.js';

const PROGRAM = fileURLToPath(new URL('../../../../bin/quorate.mjs', import.meta.url));

/** The command as a user runs it, in a directory of its own. */
describe('quorate review', () => {
  let dir: string;

  beforeAll(() => {
    dir = mkdtempSync(join(tmpdir(), 'review-command-'));
    for (const name of ['no-op', 'move', 'update', 'errored', 'target', 'check-failed', 'lab-other-seal', 'secrets'])
      write(`${name}.json`, realPlanText(name));
    write('people.json', 'Terraform will perform the following actions:\n');
    write('log.json', '{"@level":"info","@message":"Terraform 1.11.4"}\n{"@level":"info"}\n');
    write('state.json', '{"format_version":"1.0","terraform_version":"1.11.4","values":{"root_module":{}}}');
    write('terraform.tfstate', '{"version":4,"serial":1,"lineage":"a","resources":[]}');
    write('cut.json', realPlanText('update').slice(0, 3_000));
    write('major.json', '{"format_version":"2.0","resource_changes":[]}');
    write('huge.json', '{');
    truncateSync(join(dir, 'huge.json'), 600 * 1024 * 1024);
    write('deep.json', `{"format_version":"1.2","variables":{"v":{"value":${'['.repeat(5_000)}${']'.repeat(5_000)}}}}`);
    write(
      'bad-ack.json',
      '{"acknowledgements":[{"code":"QRV-NO-SUCH","reason":"for no reason","expires":"2030-01-01"}]}',
    );
  });
  afterAll(() => rmSync(dir, { recursive: true }));

  const write = (name: string, text: string | Buffer) => writeFileSync(join(dir, name), text);
  const review = (args: readonly string[], input?: string | Buffer) =>
    execa(process.execPath, [PROGRAM, 'review', ...args], {
      cwd: dir,
      env: { CI: '', GITHUB_EVENT_PATH: '' },
      reject: false,
      ...(input === undefined ? { stdin: 'ignore' } : { input }),
    });

  test.concurrent.each([
    [0, 'no-op', []],
    [0, 'move', []],
    [2, 'update', []],
    [3, 'update', ['--fail']],
    [3, 'update', ['--no-refreshed']],
    [0, 'update', ['--security-only']],
    [3, 'check-failed', []],
    [3, 'errored', []],
    [3, 'target', []],
    [3, 'secrets', ['--security-only']],
    [4, 'lab-other-seal', []],
    [4, 'lab-other-seal', ['--security-only']],
  ] as const)('exits %i for the plan %s %j', async (code, name, options) => {
    const { exitCode, stdout } = await review([`${name}.json`, ...options]);
    expect(exitCode, stdout).toBe(code);
    expect(stdout).toContain(`exit code ${code}`);
  });

  test.concurrent.each([
    ['no plan', [], 'QRT-REVIEW-INPUT', 'there is nothing to review'],
    ['a file that does not exist', ['none.json'], 'QRT-REVIEW-INPUT', 'there is no file none.json'],
    ['two sources', ['update.json', '--stack', 'lab'], 'QRT-REVIEW-INPUT', 'a plan and --stack were both given'],
    ['a folder', ['.'], 'QRT-REVIEW-INPUT', 'is a directory'],
    ['a base without its counterpart', ['update.json', '--base-config', 'state.json'], 'QRT-REVIEW-INPUT', '--config'],
    ['a state file', ['terraform.tfstate'], 'QRT-REVIEW-NOT-A-PLAN', 'a state file (.tfstate)'],
    ['a plan as plain text', ['people.json'], 'QRT-REVIEW-NOT-A-PLAN', 'the input is not JSON'],
    ['the JSON log of a plan', ['log.json'], 'QRT-REVIEW-NOT-A-PLAN', 'this is the log of `terraform plan -json`'],
    ['a state', ['state.json'], 'QRT-REVIEW-NOT-A-PLAN', 'this is a state'],
    ['a plan that is cut off', ['cut.json'], 'QRT-REVIEW-TRUNCATED', 'the plan ends in the middle of a value'],
    ['a format of an unknown major version', ['major.json'], 'QRT-REVIEW-VERSION', '2.0'],
    ['a plan that is too large to read', ['huge.json'], 'QRT-REVIEW-TOO-LARGE', 'huge.json has 600 MiB'],
    ['values nested without end', ['deep.json'], 'QRT-REVIEW-TOO-DEEP', 'more than 400 levels'],
    [
      'a mistyped acknowledgement',
      ['update.json', '--ack', 'bad-ack.json'],
      'QRT-REVIEW-ACK',
      'there is no finding with this code',
    ],
  ])('exits 1 for %s, and says what is wrong', async (_name, args, errorCode, message) => {
    const { exitCode, stdout, stderr } = await review(args);
    expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: '' });
    expect(stderr).toContain(`${errorCode}: `);
    expect(stderr).toContain(message);
  });

  test.concurrent('reads a plan in UTF-8 or UTF-16, compressed or inside a log, with the same result', async () => {
    const text = realPlanText('update');
    const line = JSON.stringify(JSON.parse(text));
    const { stdout: expected } = await review(['update.json']);
    const wide = (mark: string) => Buffer.from(`${mark}${text}`, 'utf16le');
    const forms: Readonly<Record<string, Buffer | string>> = {
      'as it is': text,
      'in UTF-16 with a mark': wide('\ufeff'),
      'in big-endian UTF-16': wide('\ufeff').swap16(),
      compressed: gzipSync(text),
      'between the lines of a wrapper': `[command]/usr/bin/terraform-bin show -json p\n${line}\n::debug::exitcode: 0\n`,
      'in a raw log': `2026-01-01T00:00:00.0000000Z ${line}\n2026-01-01T00:00:01.0000000Z done {"\n`,
      'behind the log of planning': `{"@level":"info","@message":"planned"}\n${line}\n`,
    };
    for (const [name, form] of Object.entries(forms)) {
      const piped = await review([], form);
      expect(piped.stdout, `${name}: ${piped.stderr}`).toBe(expected);
    }
    expect((await review([], wide(''))).stderr).toContain('QRT-ENCODING');
    write('plan.json.gz', gzipSync(text));
    expect((await review(['plan.json.gz'])).stdout).toBe(expected);
  });

  test.concurrent('reads standard input, and files written by a redirection of PowerShell', async () => {
    const text = realPlanText('update');
    write('utf16.json', Buffer.concat([Buffer.from([0xff, 0xfe]), Buffer.from(text, 'utf16le')]));
    const piped = await review(['-'], text);
    const redirected = await review(['utf16.json']);
    expect(piped).toMatchObject({ exitCode: 2 });
    expect(redirected.stdout).toBe(piped.stdout);
  });

  test.concurrent('reviews several plans with one verdict, however they are given', async () => {
    const plans = ['no-op', 'lab-other-seal', 'update'].map((name) => JSON.stringify(JSON.parse(realPlanText(name))));
    const [empty = '', blocked = '', changed = ''] = plans;
    const prefixed = `12:00:00.000 STDOUT [live/app] terraform: ${changed}\n12:00:00.100 STDOUT [live/seal] terraform: ${blocked}\n`;
    const forms: Readonly<Record<string, readonly [string | Buffer, RegExp]>> = {
      'run-all.json': [`${changed}\n${blocked}\n${empty}\n`, /plan 2/],
      'labelled.json': [prefixed, /seal/],
      'list.json': [`[${plans.join()}]`, /plan 2/],
      'by-name.json': [`{"dns":${empty},"seal":${blocked}}`, /seal/],
      'artifact.zip': [zipOf({ 'dns/plan.json': empty, 'seal/plan.json': blocked, 'readme.txt': 'x' }), /seal/],
    };
    for (const [name, [content, project]] of Object.entries(forms)) {
      write(name, content);
      const { exitCode, stdout, stderr } = await review([name]);
      expect(exitCode, `${name}: ${stderr}`).toBe(4);
      expect(
        stdout.split('\n').find((line) => line.startsWith('BLOCKED')),
        name,
      ).toMatch(project);
    }
  });

  test.concurrent('names several files by where they differ, and says how to apply them', async () => {
    for (const name of ['vpc', 'app']) mkdirSync(join(dir, 'live', name), { recursive: true });
    write('live/vpc/plan.json', realPlanText('update'));
    write('live/app/plan.json', realPlanText('no-op'));
    const files = ['live/vpc/plan.json', 'live/app/plan.json'];
    const { exitCode, stdout } = await review([...files, '--out', 'both.json']);
    expect(exitCode, stdout).toBe(2);
    expect(stdout).toContain('2 projects: 1 to update');
    expect(stdout).toMatch(/next: terraform -chdir=live\/vpc apply PLANFILE$/);
    // Reviews that jobs of their own have written become one report in the same way.
    for (const name of ['vpc', 'app'])
      await review([`live/${name}/plan.json`, '--environment', name, '--out', `${name}-review.json`]);
    const joined = await review(['vpc-review.json', 'app-review.json', '--fingerprint']);
    expect(joined.stdout).toBe(JSON.parse(readFileSync(join(dir, 'both.json'), 'utf8')).fingerprint);
    expect((await review(['both.json', '--fingerprint'])).stdout).toBe(joined.stdout);
  });

  test.concurrent('reads the input that policies of HCP Terraform get', async () => {
    write('policy-input.json', `{"run":{"id":"run-1"},"plan":${realPlanText('update')}}`);
    const [wrapped, plain] = [await review(['policy-input.json']), await review(['update.json'])];
    expect(wrapped).toMatchObject({ exitCode: 2, stdout: plain.stdout });
  });

  test.concurrent('has a plan file of OpenTofu shown by OpenTofu, and names it when it is not there', async () => {
    const name = fileURLToPath(
      new URL('../../../support/review/fixtures/misjudged/opentofu-plan-file.bin', import.meta.url),
    );
    const bin = join(dir, 'tofu-only');
    mkdirSync(bin);
    const show = (path: string) =>
      execa(process.execPath, [PROGRAM, 'review', name], {
        cwd: dir,
        reject: false,
        stdin: 'ignore',
        env: { PATH: path, TERRAFORM_BINARY_NAME: '' },
      });
    expect((await show(bin)).stderr).toMatch(/tofu does not run: it is not on PATH[\s\S]*tofu show -json/);
    write('shown.json', realPlanText('update'));
    writeFileSync(join(bin, 'tofu'), `#!/bin/sh\nexec /bin/cat '${join(dir, 'shown.json')}'\n`, { mode: 0o755 });
    expect(await show(bin)).toMatchObject({ exitCode: 2, stdout: expect.stringContaining('tofu ') });
  });

  test.concurrent('refuses what PowerShell has broken, and says how to write it', async () => {
    const name = fileURLToPath(
      new URL('../../../support/review/fixtures/misjudged/powershell-swallowed-quote.json', import.meta.url),
    );
    const { exitCode, stderr } = await review([name]);
    expect(exitCode).toBe(1);
    expect(stderr).toMatch(/PowerShell changed letters that are not English[\s\S]*cmd \/c/);
  });

  test.concurrent('writes all formats at once, and reads its own JSON back with the same fingerprint', async () => {
    const outs = ['md', 'html', 'json', 'sarif', 'txt'].map((form) => `report.${form}`);
    const first = await review(['update.json', '--fingerprint', ...outs.flatMap((name) => ['--out', name])]);
    expect(first.exitCode).toBe(2);
    expect(first.stdout).toMatch(/^qrf2:[0-9a-f]{64}$/);
    expect(readdirSync(dir)).toEqual(expect.arrayContaining(outs));
    for (const name of outs) expect(readFileSync(join(dir, name), 'utf8')).toContain(first.stdout);
    const again = await review(['report.json', '--fingerprint']);
    expect(again).toMatchObject({ exitCode: 2, stdout: first.stdout });
  });

  test.concurrent('accepts findings that the repository acknowledges, until the acknowledgement expires', async () => {
    const file = (expires: string) =>
      JSON.stringify({
        acknowledgements: [
          { code: 'QRV-CHECK-FAILED', address: 'check.size', reason: 'the size is raised next week', expires },
        ],
      });
    const nextWeek = new Date(Date.now() + 7 * 86_400_000).toISOString().slice(0, 10);
    write('valid.json', file(nextWeek));
    write('over.json', file('2020-12-31'));
    const valid = await review(['check-failed.json', '--ack', 'valid.json']);
    expect(valid.exitCode, valid.stdout).toBe(0);
    expect(valid.stdout).toContain(`acknowledged until ${nextWeek}: the size is raised next week`);
    const over = await review(['check-failed.json', '--ack', 'over.json']);
    expect(over.exitCode, over.stdout).toBe(3);
    expect(over.stdout).toContain('QRV-ACK-EXPIRED');
  });
});
