import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';

export interface CorporateAuthority {
  /** Path of its root certificate, PEM. */
  readonly roots: string;
  /** Command that certifies a request from standard input. Prints the certificate and its chain, without the root. */
  readonly sign: readonly string[];
  /** Signs a request for a server or client outside of Quorate. */
  issue(request: string, extensions: readonly string[]): string;
}

/**
 * Creates the CA of a company with OpenSSL: a root, and an intermediate CA that signs.
 *
 * @param subordinate extensions of the certificates that `sign` issues
 */
export function corporateAuthority(
  dir: string,
  subordinate: readonly string[] = [
    'basicConstraints=critical,CA:true,pathlen:1',
    'keyUsage=critical,keyCertSign,cRLSign',
  ],
  days = 365,
): CorporateAuthority {
  const at = (name: string) => path.join(dir, name);
  const openssl = (args: readonly string[], input = '') =>
    execFileSync('openssl', [...args], { input, encoding: 'utf8', stdio: ['pipe', 'pipe', 'ignore'] });
  const pair = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-384', '-nodes'];
  const authority = ['-addext', 'basicConstraints=critical,CA:true', '-addext', 'keyUsage=critical,keyCertSign'];
  openssl([
    'req',
    '-x509',
    ...pair,
    ...authority,
    '-days',
    '3650',
    '-subj',
    '/C=DE/O=Example/CN=Root',
    '-keyout',
    at('root.key'),
    '-out',
    at('root.pem'),
  ]);
  openssl([
    'req',
    ...pair,
    '-subj',
    '/C=DE/O=Example/CN=Issuing',
    '-keyout',
    at('issuing.key'),
    '-out',
    at('issuing.csr'),
  ]);
  const below = (name: string) => ['-CA', at(`${name}.pem`), '-CAkey', at(`${name}.key`)];
  writeFileSync(
    at('issuing.ext'),
    'basicConstraints=critical,CA:true\nkeyUsage=critical,keyCertSign\nsubjectKeyIdentifier=hash\n',
  );
  openssl([
    'x509',
    '-req',
    '-in',
    at('issuing.csr'),
    ...below('root'),
    '-days',
    '2000',
    '-extfile',
    at('issuing.ext'),
    '-out',
    at('issuing.pem'),
  ]);
  writeFileSync(
    at('subordinate.ext'),
    `${subordinate.join('\n')}\nsubjectKeyIdentifier=hash\nauthorityKeyIdentifier=keyid\n`,
  );
  writeFileSync(
    at('sign.sh'),
    `#!/bin/sh\nset -e\nhere=$(dirname "$0")\nopenssl x509 -req -CA "$here/issuing.pem" -CAkey "$here/issuing.key" -days ${days} -extfile "$here/subordinate.ext" 2>/dev/null\ncat "$here/issuing.pem"\n`,
  );
  return {
    roots: at('root.pem'),
    sign: ['sh', at('sign.sh')],
    issue: (request, extensions) => {
      writeFileSync(at('leaf.ext'), extensions.join('\n'));
      const leaf = openssl(['x509', '-req', ...below('issuing'), '-days', '90', '-extfile', at('leaf.ext')], request);
      return `${leaf}${readFileSync(at('issuing.pem'), 'utf8')}`;
    },
  };
}
