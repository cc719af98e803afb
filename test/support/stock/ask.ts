import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

export interface Listed {
  readonly name: string;
  readonly address: string;
  /** Only servers of Terraform have one. */
  readonly id?: string | undefined;
}

/** Calls the keeper of the rig in this directory. A call throws what the keeper refuses. */
export const askingAt =
  (dir: string) =>
  async (verb: string, headers: Record<string, string> = {}, body = ''): Promise<string> => {
    const asked = request({ socketPath: join(dir, 'api'), method: 'POST', path: `/${verb}`, headers, agent: false });
    const [response] = (await once(asked.end(body), 'response')) as [IncomingMessage];
    const answer = (await text(response)).slice(0, -1);
    if (response.statusCode !== 200) throw new Error(answer);
    return answer;
  };
