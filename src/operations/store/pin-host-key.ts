import { sshHostKey } from '../../schema/index.js';
import { directoryAt, isOnServer, type SshLocation, type StoreLocation } from '../../state/index.js';

/** Asks the SSH server that took the login, whose configuration may name any files. */
const SCAN = `echo "$SSH_CONNECTION" | { read -r _ _ address port; ssh-keyscan -T 3 -t ed25519 -p "$port" "$address"; } 2> /dev/null |
  awk '!/^#/ { print $2, $3 }'`;

/**
 * The host key to record for a store's server, read through the operator's own trusted login. Null if the server shows no
 * Ed25519 key, or if a gateway in front of it shows another.
 *
 * @param present the store's location so far, whose key stays when a move is repeated
 * @throws QuorateError `QRT-STORE` if the login fails
 */
export async function hostKeyOf(location: SshLocation, present: StoreLocation | undefined): Promise<string | null> {
  if (location.host_key !== null) return location.host_key;
  if (isOnServer(present) && present.ssh === location.ssh && present.port === location.port) return present.host_key;
  const key = await scan(location);
  return key && (await scan({ ...location, host_key: key }).catch(() => null));
}

async function scan(location: SshLocation): Promise<string | null> {
  const directory = directoryAt(location);
  const lines = await directory.inspect(SCAN).finally(() => directory.close());
  return lines.find((line) => sshHostKey.safeParse(line).success) ?? null;
}
