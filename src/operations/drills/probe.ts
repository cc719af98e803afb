import { Isolation, temporaryPaths } from '../../sandbox/index.js';

/** Creates an empty sandbox and removes it. @throws QuorateError `QRT-FENCE` with the remedy, where there can be none */
export async function probeSandbox(): Promise<void> {
  await (await Isolation.open(await temporaryPaths(), [], { plugins: null })).close();
}
