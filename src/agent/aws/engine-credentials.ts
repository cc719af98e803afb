import { createServer, type Server } from 'node:http';
import { openRoles, type RoleCredentials, type Roles } from '../../cloud-clients/aws/index.js';
import { CREDENTIALS_PORT, type IdentityDocument, reasonOf } from '../../schema/index.js';

/** Credentials handed out stay valid for at least this long; clients ask for new ones before they expire. */
const SPARE_MS = 10 * 60_000;

/** Temporary AWS credentials of the engine's role, fetched on request and cached until shortly before they expire. */
export class EngineCredentials {
  #kept: RoleCredentials | undefined;

  constructor(
    private readonly roles: Pick<Roles, 'assume'>,
    private readonly role: string,
    private readonly session: string,
  ) {}

  /** Returns the cached credentials until they expire if new ones cannot be fetched. */
  async current(now = Date.now()): Promise<RoleCredentials> {
    const kept = this.#kept;
    const left = kept === undefined ? 0 : kept.expiration.getTime() - now;
    if (kept !== undefined && left > SPARE_MS) return kept;
    try {
      this.#kept = await this.roles.assume(this.role, this.session);
      return this.#kept;
    } catch (error) {
      if (kept !== undefined && left > 0) return kept;
      throw error;
    }
  }
}

/** An HTTP server that gives the engine its AWS credentials in the format that the AWS SDKs expect. */
export function serveCredentials(
  credentials: Pick<EngineCredentials, 'current'>,
  warn: (reason: string) => void,
): Server {
  return createServer(async (request, response) => {
    if (request.method !== 'GET' || request.url !== '/engine') return void response.writeHead(404).end();
    try {
      const { accessKeyId, secretAccessKey, sessionToken, expiration } = await credentials.current();
      const given = {
        AccessKeyId: accessKeyId,
        SecretAccessKey: secretAccessKey,
        Token: sessionToken,
        Expiration: expiration.toISOString(),
      };
      response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(given));
    } catch (error) {
      warn(reasonOf(error));
      response.writeHead(503).end();
    }
  });
}

/** Starts the credentials server on the machine's loopback address; does nothing outside AWS. */
export async function giveEngineItsRole(
  { account, machine_id }: Pick<IdentityDocument, 'account' | 'machine_id'>,
  warn: (reason: string) => void,
): Promise<void> {
  if (!account) return;
  // A client of its own each hour: the proxy may be known, or another one, only after the agent has started.
  const assume: Roles['assume'] = async (role, session) =>
    (await openRoles({ region: account.region })).assume(role, session);
  const credentials = new EngineCredentials({ assume }, account.engine_role, machine_id);
  const server = serveCredentials(credentials, warn);
  await new Promise<void>((listening, failed) =>
    server.once('error', failed).listen(CREDENTIALS_PORT, '127.0.0.1', listening),
  );
}
