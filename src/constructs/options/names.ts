// Types with which the compiler rejects a list of option names that has one name more or fewer than the props.
import type { Audit } from '../audit.js';
import type { PeerLike } from '../aws/peer.js';
import type { Certificate } from '../certificate.js';
import type { Custody } from '../custody.js';
import type { Engine } from '../engine.js';
import type { Entry } from '../entry.js';
import type { Platform } from '../placement.js';
import type { Seal } from '../seal.js';
import type { Snapshots } from '../snapshots.js';

type FactoryResult = Audit | Certificate | Custody | Engine | Entry | Platform | Seal | Snapshots;

/** The members of a union, or of its lists, that users write as object literals. */
type Literals<T> = T extends FactoryResult | PeerLike | ((...args: never[]) => unknown)
  ? never
  : T extends readonly (infer Item)[]
    ? Literals<Item>
    : Extract<T, object>;

type KeyOfAny<T> = T extends unknown ? keyof T : never;
type ValueOfAny<T, Key> = T extends unknown ? (Key extends keyof T ? T[Key] : never) : never;

/** The names of all options in `T`, at every depth. */
export type NamesOf<T, Props = Literals<T>> = [Props] extends [never]
  ? true
  : string extends KeyOfAny<Props>
    ? { readonly '*': NamesOf<ValueOfAny<Props, string>> }
    : { readonly [Key in KeyOfAny<Props>]: NamesOf<ValueOfAny<Props, Key>> };

type NamesOfEach<Args> = { readonly [Index in keyof Args]-?: NamesOf<Args[Index]> };

/** The names in the arguments of every factory method of `T`. */
export type FactoriesOf<T> = {
  readonly [Key in keyof T as T[Key] extends (...args: never[]) => FactoryResult ? Key : never]: T[Key] extends (
    ...args: infer Args
  ) => unknown
    ? NamesOfEach<Args>
    : never;
};
