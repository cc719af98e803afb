import { freeBytesNeeded, sizeIn } from '../../../schema/index.js';
import type { ObservedNode } from '../agents.js';
import type { Check } from '../check.js';
import { node, okUnless, type Problem } from '../finding.js';

/** Whether every node has disk space for what the cluster writes. */
export const disks: Check<'cluster'> = {
  name: 'disks',
  observes: 'cluster',
  run: ({ observation }) => okUnless(observation.nodes.flatMap(fullDisk)),
};

function fullDisk({ machine, status }: ObservedNode): Problem[] {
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

function inMib(bytes: number): string {
  return sizeIn(bytes, 'MiB', Math.floor);
}

export const CHECKS = [disks];
