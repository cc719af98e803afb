// An upgrade trial or a drill on a machine: what operator, agent and the trial's unit agree on.
import * as z from 'zod';
import { runtimeConfiguration } from './configuration.js';
import type { MachineLayout } from './machine-paths.js';

/** Starts the unit in which a copy of the cluster can run. */
export const trialRequest = z.object({
  /** For the stack's proxy and CAs: a new machine is not configured yet. */
  configuration: runtimeConfiguration,
  /** The seal's key service, to which the agent relays the copy's connections. */
  key_services: z.array(z.object({ address: z.string(), port: z.number().int().min(1).max(65_535) })).max(8),
  /** Whether the copy uses the seal key with the cloud identity of the machine's engine. */
  identity: z.boolean(),
});
export type TrialRequest = z.infer<typeof trialRequest>;

export const trialReply = z.object({
  /** What the agent serves to the copy: an address, and the name of the socket that stands for it. */
  openings: z.array(z.object({ address: z.string(), port: z.number().int(), socket: z.string() })),
  /** Environment variables for the copy's engine. They are not secret. */
  variables: z.record(z.string(), z.string()),
});
export type TrialReply = z.infer<typeof trialReply>;

/** The unit's sockets. A CONNECT request for {@link trialRelay} asks the agent for a connection to one. */
export const TRIAL_SOCKETS = ['control', 'engine'] as const;
export type TrialSocket = (typeof TRIAL_SOCKETS)[number];

export function trialRelay(socket: TrialSocket): string {
  return `trial-${socket}:0`;
}

/** The directory that the agent shares with the unit, as the agent sees it. */
export function trialSockets({ run }: MachineLayout): string {
  return `${run}/trial/sockets`;
}

/** The unit's program, in an image. */
export const TRIAL_PROGRAM = 'agent/trial.cjs';
