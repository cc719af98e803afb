import { createConnection } from 'node:net';
import { json } from 'node:stream/consumers';
import * as z from 'zod';
import { readAtMost } from '../../lib/read-at-most.js';
import { reasonOf } from '../../protocol/index.js';
import { type Hardware, hardwareRequest, ownHardware } from './hardware.js';

const reply = z.union([z.object({ data: z.string() }), z.object({ failure: z.string() })]);
const LONGEST_REQUEST = 64 * 1024;
/** More than all of the tools' own deadlines. */
const ANSWER_MS = 90_000;

/** The hardware as an agent under systemd uses it: it sees no devices, so root runs the tools. @param socket of the commands */
export function hardwareBehind(socket: string): Hardware {
  return async (request) => {
    const connection = createConnection({ path: socket, signal: AbortSignal.timeout(ANSWER_MS) });
    connection.end(`hardware\n${JSON.stringify(request)}`);
    // The messages of parsers quote the answer.
    const { data: answer } = reply.safeParse(await json(connection).catch(() => null));
    if (answer && 'data' in answer) return answer.data;
    throw new Error(answer?.failure ?? 'the service that uses it as root did not answer');
  };
}

/** Root's side: answers the one request on standard input. */
export async function answerHardwareCommand(): Promise<void> {
  const answer = await requestIn(process.stdin)
    .then(ownHardware)
    .then(
      (data) => ({ data }),
      (error: unknown) => ({ failure: reasonOf(error) }),
    );
  process.stdout.write(JSON.stringify(answer));
}

async function requestIn(input: AsyncIterable<Buffer>) {
  const tooLarge = () => new Error(`the request has more than ${LONGEST_REQUEST} bytes`);
  const request = await readAtMost(input, LONGEST_REQUEST, tooLarge);
  try {
    return hardwareRequest.parse(JSON.parse(String(request)));
  } catch {
    throw new Error('the request was not understood');
  }
}
