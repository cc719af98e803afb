import { agentLog } from '../../../src/agent/log.js';

/** A log that goes nowhere. */
export const silent = agentLog('a-00000000', () => undefined);
