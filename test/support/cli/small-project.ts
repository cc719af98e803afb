import { mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';

const CHECKOUT = fileURLToPath(new URL('../../..', import.meta.url));
const PROGRAM = path.join(CHECKOUT, 'bin/quorate.mjs');

export interface SmallProject {
  readonly dir: string;
  /** Runs `quorate` in it, with these variables beside those of the test. */
  quorate(args: readonly string[], variables?: Readonly<Record<string, string>>): ReturnType<typeof run>;
  remove(): void;
}

/**
 * A user's project with a stack `small` of Terraform's built-in resources: plans and applies are real and need no other
 * provider. `SMALL_SIZE` is the value of its only resource, `SMALL_SECONDS` the time that it takes to create, and
 * `SMALL_COMMAND` is run when it is created.
 *
 * @param backend - statement that gives the stack another backend than a local file
 */
export function smallProject(
  backend = "new cdktf.LocalBackend(stack, { path: '../../../state.json' });",
): SmallProject {
  // The path without symbolic links, as Terraform uses it.
  const dir = realpathSync(mkdtempSync(path.join(tmpdir(), 'small project-')));
  symlinkSync(path.join(CHECKOUT, 'node_modules'), path.join(dir, 'node_modules'));
  writeFileSync(path.join(dir, 'cdktf.json'), JSON.stringify({ language: 'typescript', app: 'node main.cjs' }));
  writeFileSync(
    path.join(dir, 'main.cjs'),
    `const cdktf = require('cdktf');
    const app = new cdktf.App();
    const stack = new cdktf.TerraformStack(app, 'small');
    ${backend}
    const { SMALL_SECONDS, SMALL_COMMAND = SMALL_SECONDS && 'exec sleep ' + SMALL_SECONDS } = process.env;
    const provisioners = SMALL_COMMAND ? [{ type: 'local-exec', command: SMALL_COMMAND }] : undefined;
    const data = new cdktf.DataResource(stack, 'data', { input: process.env.SMALL_SIZE || 'one', provisioners });
    new cdktf.TerraformOutput(stack, 'size', { value: data.input, staticId: true });
    app.synth();`,
  );
  return {
    dir,
    quorate: (args, variables = {}) => run(dir, args, variables),
    remove: () => rmSync(dir, { recursive: true, force: true }),
  };
}

function run(dir: string, args: readonly string[], variables: Readonly<Record<string, string>>) {
  return execa(process.execPath, [PROGRAM, ...args], {
    cwd: dir,
    env: { CHECKPOINT_DISABLE: '1', TF_CLI_CONFIG_FILE: '', ...variables },
    stdin: 'ignore',
    reject: false,
    all: true,
  });
}
