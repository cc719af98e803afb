// Files for share holders, and the private keys with which the people at this workstation open them.
import { execa } from 'execa';
import { QuorateError, visible } from '../../schema/index.js';
import { loadOpenPgp } from './load.js';
import { type PersonalKey, personalKeyFiles, readPersonalKey } from './personal-keys.js';

/** The status line of gpg, after its message in the user's language. */
const KEY_FAILED = /^(.*)\n\[GNUPG:\] ERROR pkdecrypt_failed (\d+)/m;
/** In libgpg-error, the low 16 bits are the code of an error, and the others its source. */
const [ERROR_CODES, NO_SECRET_KEY] = [2 ** 16, 17];

/** @param publicKey base64 of the binary key */
export async function encryptFile(content: Uint8Array, publicKey: string): Promise<Uint8Array> {
  const pgp = await loadOpenPgp();
  return await pgp.encrypt({
    message: await pgp.createMessage({ binary: content }),
    encryptionKeys: await pgp.readKey({ binaryKey: Uint8Array.from(Buffer.from(publicKey, 'base64')) }),
    format: 'binary',
  });
}

/** Key files without a passphrase, and whatever the user's `gpg` has, including smart cards. */
export class HolderKeys {
  private constructor(
    private readonly keys: readonly PersonalKey[],
    /** For `gpg`; null if it is not to be asked. */
    private readonly env: NodeJS.ProcessEnv | null,
  ) {}

  /** @param files besides those that Quorate has generated. @throws QuorateError `QRT-PRIVATE-KEY` */
  static async open(env: NodeJS.ProcessEnv, files: readonly string[] = []): Promise<HolderKeys> {
    const all = [...files, ...(await personalKeyFiles(env))];
    return new HolderKeys(await Promise.all(all.map(readPersonalKey)), env);
  }

  /** @throws QuorateError `QRT-PRIVATE-KEY` */
  static async only(...files: readonly string[]): Promise<HolderKeys> {
    return new HolderKeys(await Promise.all(files.map(readPersonalKey)), null);
  }

  /**
   * Undefined if no key opens the message, or if it is damaged. `gpg` may ask for a passphrase.
   *
   * @throws QuorateError `QRT-PRIVATE-KEY` if `gpg` has the key, and cannot use it
   */
  async decrypt(message: Uint8Array): Promise<Buffer | undefined> {
    const opened = await this.#withFiles(message).catch(() => undefined);
    return opened ?? (this.env === null ? undefined : await withGpg(message, this.env));
  }

  async #withFiles(binaryMessage: Uint8Array): Promise<Buffer> {
    const pgp = await loadOpenPgp();
    const { data } = await pgp.decrypt({
      message: await pgp.readMessage({ binaryMessage }),
      decryptionKeys: await Promise.all(this.keys.map((key) => pgp.readPrivateKey({ armoredKey: key.private }))),
      format: 'binary',
    });
    return Buffer.from(data);
  }
}

async function withGpg(input: Uint8Array, variables: NodeJS.ProcessEnv): Promise<Buffer | undefined> {
  const env = { ...variables, GPG_TTY: variables['GPG_TTY'] || (await terminalName()) };
  const options = {
    input,
    env,
    extendEnv: false,
    reject: false,
    stripFinalNewline: false,
    encoding: 'buffer',
  } as const;
  const { failed, stdout, stderr } = await execa('gpg', ['--status-fd=2', '--decrypt'], options);
  if (!failed) return Buffer.from(stdout);
  const [, complaint = '', code] = KEY_FAILED.exec(Buffer.from(stderr ?? []).toString()) ?? [];
  if (code === undefined || Number(code) % ERROR_CODES === NO_SECRET_KEY) return undefined;
  throw new QuorateError(
    'QRT-PRIVATE-KEY',
    `gpg has the private key, but cannot use it: ${visible(complaint)}`,
    'Run the command in a terminal, where gpg can ask for the passphrase, and insert the smart card if it has the key.',
  );
}

/** gpg cannot find the terminal for its passphrase prompt by itself, because its standard input is the message. */
async function terminalName(): Promise<string | undefined> {
  const { failed, stdout } = await execa('sh', ['-c', 'tty <&2'], { stderr: 'inherit', reject: false });
  return failed ? undefined : stdout;
}
