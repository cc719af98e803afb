import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { readInput } from '../../../src/cli/review-input.js';
import { zipOf } from '../../support/cli/zip.js';
import { realPlanText } from '../../support/review/plans.js';

const PROGRAM = fileURLToPath(new URL('../../../bin/quorate.mjs', import.meta.url));
const TOFU = process.env['QUORATE_TOFU'] || 'tofu';
const PLAN = JSON.stringify(JSON.parse(realPlanText('update')));
const CUT = PLAN.slice(0, 500);

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'review-forms-'));
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

async function projectsIn(content: string | Buffer): Promise<readonly (string | null)[]> {
  writeFileSync(join(dir, 'input'), content);
  return (await readInput(join(dir, 'input'), { programs: false, plans: true })).map(({ project }) => project);
}

describe('several plans in one file', () => {
  test.each([
    ['without a line end between them', PLAN + PLAN, [null, null]],
    ['each with a byte order mark', `\uFEFF${PLAN}\r\n\uFEFF${PLAN}\r\n`, [null, null]],
    ['in the log of Terragrunt', `[app] ${PLAN}\n12:00:00.000 STDOUT [db] tofu: ${PLAN}\n`, ['app', 'db']],
    ['repeated by a wrapper', `${PLAN}\n::debug::stdout: ${PLAN}%0A\n`.repeat(2), [null, null]],
    ['in folders of an archive', zipOf({ 'app/plan.json': PLAN, 'db/plan.json': PLAN }), ['app', 'db']],
    [
      'beside other files of an archive',
      zipOf({ 'app.json': PLAN, 'db.json': PLAN, 'notes.json': '// none', 'code.zip': zipOf({ 'a.js': '' }) }),
      ['app', 'db'],
    ],
    ['beside a binary file', zipOf({ 'a/p.json': PLAN, 'b/p.json': PLAN, '._p.json': '\0\u0005' }), ['a', 'b']],
  ])('are all read %s', async (_how, content, projects) => {
    expect(await projectsIn(content)).toEqual(projects);
  });

  test.each([
    ['the last is cut off', `${PLAN}\n${CUT}`, 'only 1 of them'],
    ['one in the middle is cut off', `${PLAN}\n${CUT}\n${PLAN}\n`, 'only 1 of them'],
    ['one follows other output in its line', `${PLAN}\nworking... ${PLAN}\n`, 'only 1 of them'],
    ['one in an archive is cut off', zipOf({ 'a.json': PLAN, 'b.json': CUT }), 'b.json in '],
    ['one in an archive is empty', zipOf({ 'a.json': PLAN, 'b.json': '' }), 'b.json in '],
    ['one in an archive has no mark', zipOf({ 'a.json': PLAN, 'b.json': Buffer.from(PLAN, 'utf16le') }), 'byte-order'],
  ])('get no verdict when %s', async (_how, content, message) => {
    await expect(projectsIn(content)).rejects.toThrow(message);
  });
});

for (const [tool, program] of [
  ['terraform', 'terraform'],
  ['opentofu', TOFU],
] as const) {
  test.runIf(spawnSync(program, ['version']).status === 0)(
    `a plan of ${tool} is reviewed in each form`,
    { timeout: 600_000 },
    async () => {
      const env = { PATH: `${process.env['PATH']}${delimiter}${dirname(program)}`, CHECKPOINT_DISABLE: '1' };
      const run = execa({ cwd: dir, env, stdin: 'ignore' });
      writeFileSync(join(dir, 'main.tf'), 'resource "terraform_data" "one" {}\n');
      await run(program, ['plan', '-out=tfplan']);
      const tfplan = readFileSync(join(dir, 'tfplan'));
      const { stdout: json } = await run(program, ['show', '-json', 'tfplan']);
      const forms = [
        ['tfplan', tfplan, 1],
        ['artifact.zip', zipOf({ tfplan }), 1],
        ['both-forms.zip', zipOf({ tfplan, 'plan.json': json }), 1],
        ['two-projects.zip', zipOf({ 'app/tfplan': tfplan, 'db/plan.json': json }), 2],
        ['policy-input.json', `{"plan":${json},"run":{"id":"run-1"}}`, 1],
        ['run-all.json', `${json}\n${json}\n`, 2],
      ] as const;
      for (const [name, content, created] of forms) {
        writeFileSync(join(dir, name), content);
        const { exitCode, stdout, stderr } = await run(process.execPath, [PROGRAM, 'review', name], { reject: false });
        expect(exitCode, `${name}: ${stderr}`).toBe(2);
        expect(stdout.match(/^CHANGES .*?(\d+) to create$/m)?.[1], name).toBe(String(created));
      }
    },
  );
}
