import { mkdir, readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { TurnShares } from '../../cluster/index.js';
import { personalKeyDirectory } from '../../custody/index.js';
import { hexSha256, interruptible, writeFileAtomically } from '../../lib/index.js';
import { runOperation } from '../../operations/job/run.js';
import { rootTokenJob } from '../../operations/keys/root-token.js';
import { onCode, QuorateError } from '../../schema/index.js';
import { renderTurn } from '../unseal/read-share.js';
import { ownerOf } from './own-token.js';
import type { Session } from './session.js';

/**
 * The root token of a bootstrap. It stays in a private file until a login works, so that a failed or killed run can be
 * repeated without the share holders. It expires after an hour, in case nobody does that.
 */
export class TemporaryRoot {
  readonly file: string;

  constructor(private readonly session: Session) {
    const { name, paths } = session.environment;
    const file = `${name}-${hexSha256(paths.home).slice(0, 12)}`;
    this.file = join(dirname(personalKeyDirectory(session.env)), 'bootstrap', file);
  }

  /** The token of an earlier run, if it is still valid. */
  async find(): Promise<string | undefined> {
    const token = await readFile(this.file, 'utf8').catch(onCode(undefined, 'ENOENT'));
    return (await ownerOf(this.session, token)) && token;
  }

  /** One share holder's turn. Undefined while more shares are needed. @param share null in a lab */
  async generate(share: TurnShares): Promise<string | undefined> {
    const { io, environment, spec, client } = this.session;
    await mkdir(dirname(this.file), { recursive: true, mode: 0o700 });
    return await interruptible(async (signal) => {
      const options = { signal, progress: io.note };
      const turn = await runOperation(environment, spec, 'keys-root', rootTokenJob(share), options);
      if (turn.token === null) return void io.note(renderTurn(turn));
      // Shares can only generate a token that never expires.
      const lasting = client.withToken(turn.token).token;
      try {
        const request = { policies: ['root'], ttl: '1h', explicit_max_ttl: '1h', display_name: 'bootstrap' };
        const { client_token: token } = await lasting.createOrphan(request);
        await writeFileAtomically(this.file, token, { mode: 0o600 });
        return token;
      } finally {
        await this.#revoke(turn.token);
      }
    });
  }

  /** Revokes the token, and deletes its file. */
  async discard(token: string): Promise<void> {
    await this.#revoke(token);
    await rm(this.file, { force: true });
  }

  async #revoke(token: string): Promise<void> {
    try {
      await this.session.client.withToken(token).token.revokeSelf();
    } catch (cause) {
      throw new QuorateError(
        'QRT-ADMINISTRATORS',
        'a root token could not be revoked',
        'Run the command again. Then find it with `vault list auth/token/accessors` and `vault token lookup -accessor`, and revoke it.',
        { cause },
      );
    }
  }
}
