import { type EngineClient, EngineError } from '../../engine/index.js';
import { placeOf } from '../secrets/stored.js';

/**
 * Key-value engines of version 2 with a secret that the copy lists and cannot read. One secret of each is tried, and nothing
 * but the answer "readable" or not leaves this function.
 */
export async function unreadableIn(engine: EngineClient): Promise<readonly string[]> {
  const mounts = await engine.mounts.list();
  const versioned = Object.keys(mounts).filter((path) => placeOf(mounts, path).kind === 'kv2');
  const answers = await Promise.all(versioned.map((path) => isReadable(engine, path)));
  return versioned.filter((_, index) => answers[index] === false);
}

/** Whether the first secret can be read; so can an engine that has none. */
async function isReadable(engine: EngineClient, mount: string): Promise<boolean> {
  const kv = engine.kv2(mount);
  try {
    let path = '';
    do {
      const [first] = await kv.list(path);
      if (first === undefined) return true;
      path += first;
    } while (path.endsWith('/'));
    // A deleted secret is null, and no error.
    await kv.get(path);
    return true;
  } catch (error) {
    if (error instanceof EngineError) return false;
    throw error;
  }
}
