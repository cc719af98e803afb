import { type Command, InvalidArgumentError } from 'commander';
import { environmentOf } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';
import { visible } from '../../schema/index.js';
import { currentHolder, type JournalEntry, readHistory, WHOLE } from '../../state/index.js';
import { environmentCommand, withExitCodes } from '../exit.js';

/** `quorate store log ENV`: who did what, from the journal. */
export function storeLogCommand(io: CommandIO): Command {
  const command = environmentCommand('log', 'prod')
    .description('list the operations in the journal: when, who, what, and the result')
    .option('--last <count>', 'number of operations, counted from the newest', count, 20)
    .option('--json', 'print them as JSON', false)
    .action(async (name: string, { last, json }: { last: number; json: boolean }) => {
      const { store } = environmentOf(io.cwd, name);
      const running = (await currentHolder(store))?.operation;
      const operations = (await readHistory(store, last)).flatMap((entries) => operationOf(entries, running));
      if (json) io.print(JSON.stringify({ operations }, null, 2));
      else if (operations.length === 0) io.note(`${name}: no operation was recorded yet`);
      else io.print(table(operations));
    });
  return withExitCodes(command, { 0: 'listed', 1: 'the store cannot be read' });
}

function count(text: string): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new InvalidArgumentError('Expected a number of 1 or more.');
}

function operationOf(entries: readonly JournalEntry[], running: string | undefined) {
  const [first] = entries;
  if (!first) return [];
  const { operation, kind, who, when, approved = null } = first;
  const end = entries.findLast(({ step }) => step === WHOLE)?.state;
  const result = end === 'done' || end === 'failed' ? end : operation === running ? 'running' : 'interrupted';
  return [{ operation, kind, who, when, approved, result }];
}

function table(operations: ReturnType<typeof operationOf>): string {
  const rows = operations.map(({ when, who, kind, result, approved }) => [
    visible(when.replace(/\.\d+Z$/, 'Z')),
    who,
    kind,
    approved === null ? result : `${result}, approved: ${approved}`,
  ]);
  const width = (column: number) => Math.max(...rows.map((row) => row[column]?.length ?? 0));
  const widths = [0, 1, 2].map(width);
  return rows.map((row) => row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  ')).join('\n');
}
