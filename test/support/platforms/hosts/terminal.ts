import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { stripVTControlCharacters } from 'node:util';
import { expect } from 'vitest';
import type { Lab } from '../../labs/lab.js';

/** Types a line on a terminal, and expects exactly one prompt for each password. Returns what the terminal showed. */
export async function typeOn(lab: Lab, line: string, answers: readonly string[], exitCode: number): Promise<string> {
  const script = `stty cols 200 rows 50; PATH=$PWD/node_modules/.bin:$PATH; ${line}`;
  const [program = '', ...words] = [...lab.wrapper, 'script', '-qec', script, '/dev/null'];
  const terminal = spawn(program, words, { cwd: lab.dir, env: lab.environmentVariables(), timeout: 1_200_000 });
  let [shown, prompts] = ['', 0];
  terminal.stdout.setEncoding('utf8').on('data', (chunk: string) => {
    shown += stripVTControlCharacters(chunk).replaceAll('\r', '');
    if (shown.split('(not shown): ').length - 1 > prompts) terminal.stdin.write(`${answers[prompts++] ?? ''}\n`);
  });
  const [code] = await once(terminal, 'close');
  expect({ code, prompts }, shown.slice(-5_000)).toEqual({ code: exitCode, prompts: answers.length });
  return shown;
}
