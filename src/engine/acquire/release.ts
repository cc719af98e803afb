import { type EngineName, type EngineRelease, engineRelease, QuorateError } from '../../schema/index.js';

/** The release as text, for example `vault@1.21.1`. */
export const releaseName = ({ name, version }: EngineRelease): string => `${name}@${version}`;

/** File name of the engine's program, in archives, in the cache and on the command line. */
export const programName = (name: EngineName): string => (name === 'openbao' ? 'bao' : 'vault');

/**
 * Parses text such as `vault@1.21.1`.
 *
 * @throws QuorateError `QRT-ENGINE-UNKNOWN` when the text has another form or names an unknown engine.
 */
export function parseRelease(text: string): EngineRelease {
  const [name, version, ...rest] = text.split('@');
  const parsed = engineRelease.safeParse({ name, version });
  if (parsed.success && rest.length === 0) return parsed.data;
  throw new QuorateError(
    'QRT-ENGINE-UNKNOWN',
    `an engine is named like vault@1.21.1 or openbao@2.5.5, a plugin like kms-aws@v0.1.1; received ${JSON.stringify(text)}`,
    'Give the name, an @ and the full version; `quorate engine list` shows what is known.',
  );
}
