/** Path of the agent's program in the directory of an image. */
export const AGENT_PROGRAM = 'agent/agent.cjs';

/**
 * Flags of Node that save memory in an agent, which is idle most of its life: a young generation of 1 MB, an early
 * first garbage collection, and interpreted code. Without the compilers, 6 MB less of Node's own program are loaded.
 */
export const AGENT_FLAGS = [
  '--max-semi-space-size=1',
  '--initial-old-space-size=8',
  '--no-opt',
  '--no-sparkplug',
  '--no-maglev',
  '--optimize-for-size',
  '--single-threaded',
] as const;

/** Makes the C library return memory that was needed only for a moment, mostly to load the program: 10 MB. */
export const AGENT_ENVIRONMENT = {
  MALLOC_ARENA_MAX: '1',
  MALLOC_MMAP_THRESHOLD_: '65536',
  MALLOC_TRIM_THRESHOLD_: '65536',
} as const;
