import { endOfOutput } from '../lib/index.js';
import type { PlatformClient } from './client.js';

const QUOTED_LINES = 12;

/** The end of a machine's console, to append to the error of a failed start. Empty when it cannot be read. */
export async function consoleTail(client: Required<Pick<PlatformClient, 'logs'>>, id: string): Promise<string> {
  const [log] = await client.logs(id, QUOTED_LINES).catch(() => []);
  return log ? `. End of its console:\n${endOfOutput(log.text, QUOTED_LINES)}` : '';
}
