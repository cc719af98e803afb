import * as z from 'zod';

/** The most lines of one log that can be requested at once. */
export const MOST_LOG_LINES = 5_000;

const cursor = z.string().regex(/^\d{1,15}-[0-9a-f]{1,16}$/);

/** Query of `GET /v1/logs`. A log with a cursor continues there; one without gives its last `lines` lines. */
export const logsRequest = z.object({
  lines: z.coerce.number().int().min(1).max(MOST_LOG_LINES),
  agent: cursor.optional(),
  engine: cursor.optional(),
});
export type LogsRequest = z.infer<typeof logsRequest>;

/** Complete lines of one log, oldest first, and the cursor for the lines after them. */
const logPage = z.object({ lines: z.array(z.string()), cursor });
export type LogPage = z.infer<typeof logPage>;

/** Reply of `GET /v1/logs`. `engine` is null while the machine's disk does not answer. */
export const logsReply = z.object({ agent: logPage, engine: logPage.nullable() });
export type LogsReply = z.infer<typeof logsReply>;

/** An audit device with `file_path=stdout` writes its entries into the engine's log, as JSON or JSONx. */
const AUDIT_ENTRY = /"(?:auth|request)":\{|"type":"(?:request|response)"|<json:object name="(?:auth|request)">/;

/** The lines of a log, without empty ones and without entries of an audit device. */
export function logLines(text: string): string[] {
  return text
    .split('\n')
    .map((line) => line.trimEnd())
    .filter((line) => line !== '' && !AUDIT_ENTRY.test(line));
}

/** The last lines of a log, as text. */
export function endOfLog(text: string, lines: number): string {
  return logLines(text).slice(-lines).join('\n');
}
