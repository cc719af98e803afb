import { randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { processIdentity, tryParseJson } from '../lib/index.js';
import {
  environmentName,
  imageDigest,
  isNewerFormat,
  type MachineLimits,
  machineId,
  machineLimits,
  QuorateError,
  writtenByNewer,
} from '../schema/index.js';

/** `machine.json`: what the driver knows about a machine that it created. Nothing in it is secret. */
export const machineRecord = z.object({
  id: machineId,
  /** The driver that runs it. */
  driver: z.enum(['process', 'nspawn']),
  environment: environmentName,
  role: z.enum(['member', 'seal']),
  slot: z.string(),
  zone: z.string(),
  image: imageDigest,
  /** Address that no other machine has. */
  address: z.string(),
  /** Unix socket of the agent's local API; for an nspawn machine, its path inside the machine. */
  socket: z.string(),
  /** Absolute path of the machine's directory. In a copy of the environment it names the original while that exists. */
  home: z.string().startsWith('/'),
  /** Memory and processors that an nspawn machine may use. */
  limits: machineLimits.optional(),
  /** Public SSH host key that an nspawn machine made at its first boot; absent before. */
  host_key: z.string().optional(),
  /** ISO 8601. */
  created_at: z.string(),
  /** Process that creates the machine or adopted it last. While it runs, no other process continues its work. */
  created_by: processIdentity,
  /** Whether the machine is in Terraform's state. An unclaimed one comes from a killed create. */
  claimed: z.boolean(),
  /** ID of its environment; absent until a deploy has finished. */
  identity: z.string().optional(),
});
export type MachineRecord = z.infer<typeof machineRecord>;

/** Files of a machine's directory that driver and agent share. */
export function machineFiles(home: string) {
  return {
    record: join(home, 'machine.json'),
    identity: join(home, 'identity.json'),
    agentPid: join(home, 'agent.pid'),
    enginePid: join(home, 'engine.pid'),
    agentLog: join(home, 'logs', 'agent.log'),
  };
}

const ALPHABET = '0123456789abcdefghijklmnopqrstuvwxyz';
const LENGTH = 8;

/** A new machine id, which is never used again. */
export function newMachineId({ role, slot }: Pick<MachineSpec, 'role' | 'slot'>): string {
  const suffix = Array.from({ length: LENGTH }, () => ALPHABET[randomInt(ALPHABET.length)]).join('');
  return `${role === 'seal' ? 'seal' : slot}-${suffix}`;
}

/** The kind of a record, and the error code for an invalid one. */
interface RecordKind<T> {
  readonly of: string;
  readonly schema: z.ZodType<T>;
  readonly code: `QRT-${string}`;
}

/**
 * A record from its file, or null when there is no such file.
 *
 * @throws QuorateError with the kind's code when it cannot be understood; `QRT-OLDER-QUORATE`
 */
export async function readRecord<T>(path: string, { of, schema, code }: RecordKind<T>): Promise<T | null> {
  let content: string;
  try {
    // Every observation of a cluster reads dozens of these small files: through the pool of threads each takes four calls.
    content = readFileSync(path, 'utf8');
  } catch (error) {
    const reason = (error as NodeJS.ErrnoException).code;
    if (reason === 'ENOENT' || reason === 'ENOTDIR') return null;
    throw error;
  }
  const record = tryParseJson(content);
  if (isNewerFormat(record)) throw writtenByNewer(path);
  try {
    return schema.parse(record);
  } catch (error) {
    throw new QuorateError(
      code,
      `${path} is not a ${of}'s record as this version writes it`,
      'It was changed manually or by another version of quorate: use that version, or remove the environment with `npm run down`.',
      { cause: error },
    );
  }
}

/** What a machine is made from. */
export interface MachineSpec {
  readonly environment: string;
  /** `member` is a node of the cluster; `seal` the local platform's transit server. */
  readonly role: MachineRecord['role'];
  readonly slot: string;
  readonly zone: string;
  /** Digest of the image. */
  readonly image: string;
  /** Absolute path of that image on this host. */
  readonly imagePath: string;
  /** The driver that the image is made for. */
  readonly driver: MachineRecord['driver'];
  /** Memory and processors that an nspawn machine may use; by default what a lab needs. */
  readonly limits?: MachineLimits;
  /** Absolute path of the directory with the programs that this host runs for its machines. */
  readonly assets: string;
}
