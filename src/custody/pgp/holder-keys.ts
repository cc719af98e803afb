// Files for share holders, and the private keys with which the people at this workstation open them.
import { execa } from 'execa';
import { loadOpenPgp } from './load.js';
import { type PersonalKey, personalKeyFiles, readPersonalKey } from './personal-keys.js';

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
  static async only(file: string): Promise<HolderKeys> {
    return new HolderKeys([await readPersonalKey(file)], null);
  }

  /** Undefined if no key opens the message, or if it is damaged. `gpg` may ask for a passphrase. */
  async decrypt(message: Uint8Array): Promise<Buffer | undefined> {
    const opened = await this.#withFiles(message).catch(() => undefined);
    if (opened || this.env === null) return opened;
    const options = {
      input: message,
      env: this.env,
      extendEnv: false,
      reject: false,
      stripFinalNewline: false,
    } as const;
    const { failed, stdout } = await execa('gpg', ['--quiet', '--decrypt'], { ...options, encoding: 'buffer' });
    return failed ? undefined : Buffer.from(stdout);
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
