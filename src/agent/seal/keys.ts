import * as z from 'zod';
import { sealKey } from '../../protocol/index.js';
import { DurableDocument } from '../durable-document.js';
import type { AgentHome } from '../home.js';

const document = z.object({ keys: z.array(sealKey) });

/** The keys of the static seal, in a file with mode 0600. */
export function sealKeys(home: AgentHome): DurableDocument<z.infer<typeof document>> {
  return new DurableDocument(home.sealKeys, document);
}
