import { DEFAULT_RETENTION, secondsOf } from '../schema/index.js';
import { type ObjectStorageProps, type RemoteFolderProps, type SnapshotStorage, storageOf } from './object-storage.js';

/** How many scheduled snapshots to keep. At least one of the numbers must be above 0. */
export interface RetentionProps {
  /**
   * For this many hours, keep the newest snapshot of each hour.
   * @default 0
   */
  readonly hourly?: number;
  /**
   * For this many days, keep the newest snapshot of each day.
   * @default 0
   */
  readonly daily?: number;
  /**
   * For this many weeks, keep the newest snapshot of each week.
   * @default 0
   */
  readonly weekly?: number;
}

const LONGEST_SECONDS = 7 * 24 * 3600;
const MOST = 9999;

/**
 * When the leader takes snapshots, and which of them are kept. Every snapshot is verified before it is listed.
 *
 * @example
 * Snapshots.every('1h').keep({ hourly: 24, daily: 7, weekly: 4 }).copyTo({ bucket: 'acme-vault', region: 'eu-west-1' });
 */
export class Snapshots {
  /**
   * Takes one snapshot per period: a whole number and s, m, h or d, from 1s to 7d. Keeps 24 hourly, 7 daily and 4
   * weekly snapshots unless {@link keep} says otherwise.
   */
  static every(period: string): Snapshots {
    return new Snapshots(periodOf(period), DEFAULT_RETENTION);
  }

  private constructor(
    /** Seconds between snapshots. */
    readonly period: number,
    readonly retention: Required<RetentionProps>,
    readonly storage: SnapshotStorage | null = null,
  ) {}

  /**
   * Returns the same schedule with a copy of every snapshot in object storage, or in a directory on another host. A
   * copy is never overwritten.
   *
   * @throws Error when a property is invalid
   */
  copyTo(props: ObjectStorageProps | RemoteFolderProps): Snapshots {
    return new Snapshots(this.period, this.retention, storageOf(props));
  }

  /** Returns the same schedule with another retention. */
  keep({ hourly = 0, daily = 0, weekly = 0 }: RetentionProps): Snapshots {
    for (const [name, count] of Object.entries({ hourly, daily, weekly })) {
      if (Number.isInteger(count) && count >= 0 && count <= MOST) continue;
      throw new Error(`Snapshots.keep takes whole numbers from 0 to ${MOST}, received ${name}: ${count}`);
    }
    if (hourly + daily + weekly === 0) {
      throw new Error('Snapshots.keep would keep none: give hourly, daily or weekly a number above 0');
    }
    return new Snapshots(this.period, { hourly, daily, weekly }, this.storage);
  }
}

function periodOf(text: string): number {
  const seconds = secondsOf(text);
  if (seconds >= 1 && seconds <= LONGEST_SECONDS) return seconds;
  throw new Error(`Snapshots.every takes a period from 1s to 7d, for example '1h' or '15m', received '${text}'`);
}
