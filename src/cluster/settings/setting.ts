import { type EngineClient, EngineError } from '../../engine/index.js';

/** One setting that the engine has to have as it was declared. Each checks the engine before it changes anything. */
export interface Setting {
  /** What it is, in a few words: "policy app". */
  readonly what: string;
  /** How the engine differs from it: "is missing"; null when it does not. */
  differs(engine: EngineClient): Promise<string | null>;
  mend(engine: EngineClient): Promise<void>;
}

/** Said of a setting that the client may not read before an earlier one is corrected. */
const OUT_OF_REACH = 'cannot be read yet';

/** Settings that are read at a time. Each opens a connection, and its handshake takes longer than several reads. */
const AT_A_TIME = 4;

/**
 * The differences, in the order in which they are corrected.
 *
 * @param hidden said of a setting that the client may not read; null says nothing, because unknown is not different
 */
export async function differencesOf(
  engine: EngineClient,
  settings: readonly Setting[],
  hidden: string | null = OUT_OF_REACH,
): Promise<readonly string[]> {
  return (await differing(engine, settings, hidden)).map(([{ what }, difference]) => `${what} ${difference}`);
}

/** Corrects one difference after the other, because an earlier setting may be what allows changing a later one. */
export async function mend(
  engine: EngineClient,
  settings: readonly Setting[],
  report: (what: string) => void,
): Promise<void> {
  for (const [setting] of await differing(engine, settings)) {
    const difference = await setting.differs(engine);
    if (difference === null) continue;
    report(`${setting.what} ${difference}`);
    await setting.mend(engine);
  }
}

async function differing(
  engine: EngineClient,
  settings: readonly Setting[],
  hidden: string | null = OUT_OF_REACH,
): Promise<[Setting, string][]> {
  const unlessOutOfReach = (error: unknown): string | null => {
    if (error instanceof EngineError && error.status === 403) return hidden;
    throw error;
  };
  const found: (string | null)[] = [];
  const unread = settings.entries();
  const read = async () => {
    for (const [index, setting] of unread) found[index] = await setting.differs(engine).catch(unlessOutOfReach);
  };
  await Promise.all(Array.from({ length: AT_A_TIME }, read));
  return settings.flatMap((setting, index): [Setting, string][] => {
    const difference = found[index];
    return difference ? [[setting, difference]] : [];
  });
}
