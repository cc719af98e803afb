import * as z from 'zod';
import { type EngineClient, EngineError } from '../../../src/engine/index.js';

const token = z.object({ display_name: z.string(), policies: z.array(z.string()), ttl: z.number() });

/** Every token that the cluster stores. */
export async function tokensOf(admin: EngineClient): Promise<z.infer<typeof token>[]> {
  const accessors = await admin.list('auth/token/accessors');
  const lookUp = async (accessor: string) => {
    try {
      return [token.parse((await admin.write('auth/token/lookup-accessor', { accessor })).data)];
    } catch (error) {
      // Agents revoke theirs at any time.
      if (error instanceof EngineError && (error.says('invalid accessor') || error.says('bad token'))) return [];
      throw error;
    }
  };
  return (await Promise.all(accessors.map(lookUp))).flat();
}
