import * as z from 'zod';
import { dataOf } from './answer.js';
import { listKeys, orNull } from './listing.js';
import { segment } from './path.js';
import type { Transport } from './transport.js';

const POLICIES = 'sys/policies/acl';
const policyBody = dataOf(z.object({ policy: z.string() }));

/** ACL policies, as HCL. */
export class PoliciesApi {
  constructor(private readonly transport: Transport) {}

  list(): Promise<readonly string[]> {
    return listKeys(this.transport, POLICIES);
  }

  /** The policy's text; null if there is no policy with this name. */
  async get(name: string): Promise<string | null> {
    const path = `${POLICIES}/${segment(name)}`;
    return (await orNull(this.transport.json({ method: 'GET', path }, policyBody)))?.policy ?? null;
  }

  put(name: string, policy: string): Promise<void> {
    return this.transport.send({ method: 'PUT', path: `${POLICIES}/${segment(name)}`, body: { policy } });
  }

  remove(name: string): Promise<void> {
    return this.transport.send({ method: 'DELETE', path: `${POLICIES}/${segment(name)}` });
  }
}
