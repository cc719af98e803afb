import { Agent, request } from 'undici';
import { PORTS } from '../../../src/schema/index.js';
import type { LabAccess } from './lab-access.js';

/** The metrics of a node's agent. */
export async function metricsOf(access: LabAccess, address: string): Promise<string> {
  const { server } = await access.environment.signer.authorities();
  const dispatcher = new Agent({ connect: { ca: [...server] } });
  const { body } = await request(`https://${address}:${PORTS.probe}/metrics`, { dispatcher });
  const text = await body.text();
  await dispatcher.close();
  return text;
}
