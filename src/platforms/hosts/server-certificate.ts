import { createPublicKey } from 'node:crypto';
import { rejectionByClients, type ServerListener } from '../../custody/index.js';
import type { HostShell } from '../../drivers/index.js';
import { quotedWord } from '../../lib/index.js';
import { QuorateError, reasonOf, servableChain } from '../../schema/index.js';

/**
 * Checks the certificate files of a server before a node depends on them. Only certificates and the public key leave
 * the server. Where it has no `openssl`, the agent finds a wrong key, before its engine starts.
 *
 * @throws QuorateError `QRT-SERVER-CERTIFICATE`
 */
export async function assertServerCertificate(shell: HostShell, server: ServerListener): Promise<void> {
  const { tls_cert_file: certificateFile, tls_key_file: keyFile } = server.listener;
  if (certificateFile === null) return;
  const [certificate, key] = [certificateFile, keyFile ?? certificateFile].map(quotedWord);
  // One file may hold both, so any other PEM label ends a certificate.
  const script = `for file in ${certificate} ${key}; do [ -f "$file" ] || { echo "error: there is no file $file"; exit 0; }; done
sed -n '/-----BEGIN CERTIFICATE-----/,/-----/p' ${certificate}; echo
if command -v openssl > /dev/null; then
  openssl pkey -in ${key} -passin pass: -pubout 2>/dev/null || echo 'error: the key file has no complete PEM key without a passphrase'
fi`;
  const reason = problemIn(await shell.run('read its certificate', script), server);
  if (reason === null) return;
  throw new QuorateError(
    'QRT-SERVER-CERTIFICATE',
    `${shell.host.address} cannot serve ${certificateFile}: ${reason}`,
    "Correct the files, or the stack: a host can have its own `tlsCertFile` and `tlsKeyFile`. The certificate needs all `names`, and the host's `apiAddress`, which is its IP address by default.",
  );
}

function problemIn(output: string, server: ServerListener): string | null {
  const failure = /^error: (.*)$/m.exec(output)?.[1];
  if (failure) return failure;
  try {
    const chain = servableChain(output, Date.now());
    const key = /-----BEGIN PUBLIC KEY-----[^-]+-----END PUBLIC KEY-----/.exec(output)?.[0];
    if (key && !chain[0].publicKey.equals(createPublicKey(key))) return 'the key does not match the certificate';
    return rejectionByClients(chain, server, Date.now());
  } catch (error) {
    return reasonOf(error);
  }
}
