// Lines of JSON on the control socket of a trial's unit. Each command gets one reply, in order.
import * as z from 'zod';
import { imagePlugin } from '../image.js';
import { engineRelease } from '../names.js';
import { sealKey } from '../seals.js';
import { trialReply } from '../trial.js';
import { nextProgram } from './network.js';

/** The unit ends after it has heard nothing for this long. An empty line is a heartbeat, and gets no reply. */
export const SILENCE_MS = 60_000;
export const HEARTBEAT_MS = 5_000;
/** The unit ends before it takes the last of the disk space, which a voter on the same server may need. */
export const RESERVE_BYTES = 512e6;
/** Where the unit serves the keys of a peer seal to an engine without a static seal. */
export const TRANSIT = { address: '127.255.0.2', port: 8207 };

export const command = z.discriminatedUnion('do', [
  z.object({
    /** Verifies the isolation. No other command is accepted before it. */
    do: z.literal('open'),
    openings: trialReply.shape.openings,
    transit: z.object({ token: z.string(), keys: z.array(sealKey) }).optional(),
  }),
  nextProgram.extend({ do: z.literal('run'), variables: z.record(z.string(), z.string()).optional() }),
  z.object({
    do: z.literal('write'),
    path: z.string(),
    /** Compressed with gzip, in base64. */
    content: z.string(),
    /** Whether it is a piece of a binary, which is appended. */
    piece: z.boolean(),
  }),
  z.object({ do: z.literal('clear') }),
  z.object({ do: z.literal('output') }),
]);
export type Command = z.infer<typeof command>;

/** An engine that the machine has, with paths as the unit sees them. */
const installedEngine = z.object({ release: engineRelease, path: z.string(), plugins: z.array(imagePlugin) });

/** The result of `open`. */
export const opened = z.object({
  architecture: z.enum(['amd64', 'arm64']),
  freeBytes: z.number(),
  own: installedEngine,
  /** Those of other nodes on the same server. */
  neighbours: z.array(installedEngine),
});
export type Opened = z.infer<typeof opened>;

/** A failure is the unit's last line, and may come without a command. */
export const reply = z.union([
  z.object({ failure: z.string(), kind: z.enum(['isolation', 'disk', 'other']) }),
  z.object({ result: z.unknown() }),
]);
export type Reply = z.infer<typeof reply>;
