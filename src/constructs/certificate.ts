/**
 * The certificate that clients see under the cluster's own `names`, from a CA that they trust already: your
 * company's or a public one. Deploys and `quorate certs renew` get a new one when two thirds of its lifetime are over,
 * and nodes read it without a restart.
 *
 * @example
 * Certificate.fromCommand(['pki/sign.sh'], { roots: 'pki/root.pem' });
 * Certificate.fromFiles('/etc/letsencrypt/live/vault/fullchain.pem', '/etc/letsencrypt/live/vault/privkey.pem');
 */
export class Certificate {
  /**
   * Gets the certificate from a command. It reads a request (PKCS #10, PEM) on standard input and prints the
   * certificate followed by its issuers, within ten minutes. It runs in the project's directory on the deploying host.
   * Quorate generates the private key, which the command never sees.
   *
   * @param command program and arguments, which are not passed through a shell. They are stored in the Terraform state,
   * so do not put secrets into them.
   */
  static fromCommand(command: readonly string[], { roots }: CertificateProps = {}): Certificate {
    if ((command[0] ?? '') === '') {
      throw new Error("Certificate.fromCommand takes a program, for example ['pki/sign.sh'], received an empty one");
    }
    return new Certificate({ command: [...command], ...(roots !== undefined && { roots }) });
  }

  /**
   * Takes the certificate from files that something else renews, for example cert-manager or certbot. Paths are
   * relative to the project, and are read on the deploying host.
   *
   * @param certificate PEM file with the certificate followed by its issuers
   * @param key PEM file with its private key, without a passphrase
   */
  static fromFiles(certificate: string, key: string, { roots }: CertificateProps = {}): Certificate {
    if (certificate === '' || key === '') {
      throw new Error(`Certificate.fromFiles takes two paths, received '${certificate}' and '${key}'`);
    }
    return new Certificate({ certificate, key, ...(roots !== undefined && { roots }) });
  }

  private constructor(
    /** @internal */
    readonly source: {
      readonly command?: string[];
      readonly certificate?: string;
      readonly key?: string;
      readonly roots?: string;
    },
  ) {}
}

/** Further settings of a certificate. */
export interface CertificateProps {
  /**
   * PEM file with the root certificates that your clients trust, relative to the project.
   * @default the public roots that Node.js trusts
   */
  readonly roots?: string;
}
