import { spawn } from 'node:child_process';
import { constants, createPublicKey, publicEncrypt } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import * as z from 'zod';
import { endOfOutput } from '../../lib/program-output.js';
import { minimalEnvironment } from '../../lib/spawn-detached.js';
import { type HsmKey, keyWrapping, TPM_DEVICE } from '../../protocol/index.js';

/** `data` is the secret for `wrap`, and what `wrap` returned for `unwrap`. */
export const hardwareRequest = z.object({
  action: z.enum(['wrap', 'unwrap']),
  wrapping: keyWrapping,
  pin: z.string().optional(),
  data: z.string(),
});
type HardwareRequest = z.infer<typeof hardwareRequest>;

/** Returns the wrapped or unwrapped text. @throws Error with the reason, which contains no secret */
export type Hardware = (request: HardwareRequest) => Promise<string>;

/** Precedes every secret, so that an agent cannot have anything else decrypted that the same key protects. */
const TAG = 'quorate ';
const TOOL_SECONDS = 10;

/** Uses this machine's TPM through tpm2-tools, or an HSM through OpenSC. Secrets pass only through pipes. */
export const ownHardware: Hardware = async ({ action, wrapping, pin = '', data }) => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-wrap-'));
  try {
    const device = wrapping.wrap === 'tpm' ? tpm(directory) : hsm(directory, wrapping, pin);
    if (action === 'wrap') return await device.wrap(`${TAG}${data}`);
    const secret = String(await device.unwrap(data));
    if (!secret.startsWith(TAG)) throw new Error('the unwrapped data is not a key of the seal');
    return secret.slice(TAG.length);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
};

interface Device {
  wrap(secret: string): Promise<string>;
  unwrap(wrapped: string): Promise<Buffer>;
}

/** Without `noda`, every power cut counts as a wrong password, and a few in a row lock the TPM. */
const SEALED = 'fixedtpm|fixedparent|userwithauth|noda';
const PRIMARY = `${SEALED}|restricted|decrypt|sensitivedataorigin`;
const PARTS = ['public', 'private'];

/** A sealed object of up to 128 bytes, below a primary key that the TPM derives again each time: it stores nothing. */
function tpm(directory: string): Device {
  if (!existsSync(TPM_DEVICE)) throw new Error(`the machine has no TPM 2.0: ${TPM_DEVICE} does not exist`);
  const tool = (name: string, args: readonly string[], input = '') =>
    run(directory, name, [`--tcti=device:${TPM_DEVICE}`, ...args], input);
  // The kernel does this when a program ends. An emulated device has no resource manager, and room for three objects.
  const flush = () => tool('tpm2_flushcontext', ['--transient-object']);
  const primary = async () => {
    await flush();
    await tool('tpm2_createprimary', ['-C', 'o', '-G', 'ecc256', '-a', PRIMARY, '-c', 'primary']);
  };
  const object = ['-C', 'primary', '-u', 'public', '-r', 'private'];
  return {
    async wrap(secret) {
      await primary();
      await tool('tpm2_create', [...object, '-a', SEALED, '-i', '-'], secret);
      return PARTS.map((part) => readFileSync(join(directory, part), 'base64')).join(' ');
    },
    async unwrap(wrapped) {
      for (const [at, part] of PARTS.entries()) {
        writeFileSync(join(directory, part), wrapped.split(' ')[at] ?? '', 'base64');
      }
      await primary();
      await tool('tpm2_load', [...object, '-c', 'sealed']);
      await flush();
      return await tool('tpm2_unseal', ['-c', 'sealed']);
    },
  };
}

/**
 * pkcs11-tool reads the PIN from standard input only if its standard output is a terminal, so it gets one that nobody
 * reads. Its result goes to a pipe: it cannot open the sockets that Node.js uses as pipes.
 */
const PIN_FROM_INPUT = ['bash', '--norc', '-o', 'pipefail', '-c', '"$0" "$@" -o /dev/fd/3 3>&1 1<> /dev/ptmx | cat'];
/** SHA-1 is the only digest for OAEP that SoftHSM has. OAEP does not rely on collision resistance. */
const OAEP = ['--mechanism=RSA-PKCS-OAEP', '--hash-algorithm=SHA-1', '--mgf=MGF1-SHA1'];

/** RSA-OAEP with a key pair whose private half stays in the HSM. */
function hsm(directory: string, { lib, token_label, key_id }: HsmKey, pin: string): Device {
  if (!/^.{1,255}$/.test(pin)) throw new Error('the stored credentials are not a PIN: expected one line');
  const login = [`--module=${trustedModule(lib)}`, `--token-label=${token_label}`, `--id=${key_id}`, '--login'];
  const tool = (...args: string[]) => run(directory, 'pkcs11-tool', [...login, ...args], `${pin}\n`, PIN_FROM_INPUT);
  return {
    async wrap(secret) {
      const key = createPublicKey({ key: await tool('--read-object', '--type=pubkey'), format: 'der', type: 'spki' });
      if (key.asymmetricKeyType !== 'rsa' || (key.asymmetricKeyDetails?.modulusLength ?? 0) < 2048) {
        throw new Error(`the key ${key_id} is not an RSA key of 2048 bits or more`);
      }
      const to = { key, padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: 'sha1' };
      return publicEncrypt(to, Buffer.from(secret)).toString('base64');
    },
    async unwrap(wrapped) {
      writeFileSync(join(directory, 'wrapped'), wrapped, 'base64');
      return await tool('--decrypt', ...OAEP, '--input-file=wrapped');
    },
  };
}

/** The agent specifies the library and root loads it, so it must be a PKCS#11 module that only root can change. */
function trustedModule(lib: string): string {
  if (!existsSync(lib)) throw new Error(`the PKCS#11 library ${lib} does not exist`);
  const file = realpathSync(lib);
  for (let path = file; path !== '/'; path = dirname(path)) {
    const { uid, mode } = statSync(path);
    if (uid !== 0 || (mode & 0o022) !== 0) throw new Error(`${lib} was not loaded: not only root can change ${path}`);
  }
  if (statSync(file).isFile() && readFileSync(file).includes('C_GetFunctionList')) return file;
  throw new Error(`${lib} is not a PKCS#11 library`);
}

const NOT_FOUND = 127;

/** Returns the program's output. `timeout` kills the whole pipeline, because an HSM's library may wait forever. */
async function run(
  cwd: string,
  name: string,
  args: readonly string[],
  input = '',
  shell: string[] = [],
): Promise<Buffer> {
  const child = spawn('timeout', ['--signal=KILL', `${TOOL_SECONDS}`, ...shell, name, ...args], {
    cwd,
    env: { ...minimalEnvironment(), TSS2_LOG: 'all+none' },
  });
  // A program that fails early does not read it.
  child.stdin.on('error', () => undefined).end(input);
  const [[code], output, errors] = await Promise.all([once(child, 'exit'), buffer(child.stdout), text(child.stderr)]);
  if (code === 0) return output;
  if (code === NOT_FOUND) throw new Error(`${name} is not installed`);
  if (code === null) throw new Error(`${name} got no answer within ${TOOL_SECONDS} s`);
  const reasons = errors.replace(/^(Aborting\.|ERROR: Unable to run .*|Using decrypt .*|OAEP param.*)$/gm, '');
  throw new Error(`${name} failed: ${endOfOutput(reasons, 2).replaceAll('\n', '; ') || `exit code ${code}`}`);
}
