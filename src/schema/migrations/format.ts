// How stored data of any release becomes what the current schemas expect (decision 082).
import { writtenByNewer } from '../../protocol/index.js';

/** A JSON object as it was stored, before any schema has checked it. */
export type Stored = Readonly<Record<string, unknown>>;

/** Pure. It passes on what it does not understand, which the schema then rejects. */
export type Migration = (stored: Stored) => Stored;

/** The history of one kind of document, or of one resource type. */
export interface Format {
  /** What this release writes. Older releases refuse a higher one, so added fields do not raise it. */
  readonly version: number;
  /** By the version that needs them. Those of the current version add fields, and leave current data as it is. */
  readonly migrations: Readonly<Record<number, readonly Migration[]>>;
}

/**
 * Runs the migrations of this version and of all later ones, in order.
 *
 * @param name of the data, for the error
 * @throws QuorateError `QRT-OLDER-QUORATE`
 */
export function upgrade(format: Format, stored: Stored, version: number, name: string): Stored {
  if (version > format.version) {
    throw writtenByNewer(name, `it has schema version ${version}, and this one reads up to ${format.version}`);
  }
  const due = Object.entries(format.migrations).filter(([from]) => Number(from) >= version);
  return due.flatMap(([, migrations]) => migrations).reduce((data, migrate) => migrate(data), stored);
}

export function isStored(value: unknown): value is Stored {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Gives these values to the fields that are missing. */
export function adding(fields: Stored): Migration {
  return (stored) => ({ ...fields, ...stored });
}

/** Migrates every object in a list. */
export function inEach(list: string, migrate: Migration): Migration {
  return (stored) => {
    const items = stored[list];
    if (!Array.isArray(items)) return stored;
    return { ...stored, [list]: items.map((item) => (isStored(item) ? migrate(item) : item)) };
  };
}
