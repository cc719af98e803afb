// Warns while a node can still work.
import { freeBytesNeeded, sizeIn } from '../../../schema/index.js';
import type { ObservedNode } from '../agents.js';
import type { Check } from '../check.js';
import { node, okUnless, type Problem } from '../finding.js';

/** Less than this part of the inodes or the memory is too little, unless that is still as much as below. */
const LITTLE_PART = 0.05;
const ENOUGH_INODES = 10_000;
const ENOUGH_MEMORY_BYTES = 512 * 1024 ** 2;

export const MEMORY_FIX = 'Stop what uses the memory (`ps -eo rss,comm --sort=-rss`), or give the machine more.';

/** Whether every node has disk space and inodes for what the cluster writes. */
export const disks: Check<'cluster'> = {
  name: 'disks',
  observes: 'cluster',
  run: ({ observation }) => okUnless(observation.nodes.flatMap((one) => [...littleSpace(one), ...fewInodes(one)])),
};

export const memory: Check<'cluster'> = {
  name: 'memory',
  observes: 'cluster',
  run: ({ observation }) => okUnless(observation.nodes.flatMap(littleMemory)),
};

function littleSpace({ machine, status }: ObservedNode): Problem[] {
  const disk = status?.disk;
  if (!disk || disk.free_bytes >= freeBytesNeeded(disk.size_bytes)) return [];
  return [
    {
      code: 'QRT-NODE-DISK',
      severity: 'error',
      subject: node(machine.id),
      message: `the disk of ${machine.id} has ${inMib(disk.free_bytes)} of ${inMib(disk.size_bytes)} left: when it is full, the node cannot store writes`,
      fix: 'Free up space on it, or deploy machines with a larger disk: an engine continues by itself once it can write.',
    },
  ];
}

function fewInodes({ machine, status }: ObservedNode): Problem[] {
  const inodes = status?.inodes;
  if (!inodes || inodes.free >= Math.min(ENOUGH_INODES, inodes.total * LITTLE_PART)) return [];
  return [
    {
      code: 'QRT-NODE-INODES',
      severity: 'error',
      subject: node(machine.id),
      message: `the disk of ${machine.id} has ${inodes.free} of ${inodes.total} inodes left: without one, the node can neither take snapshots nor rotate its audit log`,
      fix: 'Delete files on it: `du --inodes -x` shows where most of them are.',
    },
  ];
}

function littleMemory({ machine, status }: ObservedNode): Problem[] {
  if (!status?.memory) return [];
  const { available_bytes: available, total_bytes: total } = status.memory;
  if (available >= Math.min(ENOUGH_MEMORY_BYTES, total * LITTLE_PART)) return [];
  return [
    {
      code: 'QRT-NODE-MEMORY',
      severity: 'error',
      subject: node(machine.id),
      explains: ['QRT-RESTARTS', 'QRT-DOWN', 'QRT-UNREACHABLE', 'QRT-TOLERANCE'],
      message: `the machine of ${machine.id} has ${inMib(available)} of ${inMib(total)} of memory left: when it runs out, the engine may be killed`,
      fix: MEMORY_FIX,
    },
  ];
}

function inMib(bytes: number): string {
  return sizeIn(bytes, 'MiB', Math.floor);
}

export const CHECKS = [disks, memory];
