import * as z from 'zod';
import type { EngineClient } from '../../../src/engine/index.js';

const token = z.object({ display_name: z.string(), policies: z.array(z.string()), ttl: z.number() });

/** Every token that the cluster stores. */
export async function tokensOf(admin: EngineClient): Promise<z.infer<typeof token>[]> {
  const accessors = await admin.list('auth/token/accessors');
  const lookUp = async (accessor: string) => (await admin.write('auth/token/lookup-accessor', { accessor })).data;
  return z.array(token).parse(await Promise.all(accessors.map(lookUp)));
}
