import { join } from 'node:path';
import { SharedState, type StoreLocation } from '../state/index.js';
import { openStore } from './open-store.js';
import type { EnvironmentPaths } from './paths.js';
import { locationsOf } from './store-locations.js';

type Note = (line: string) => void;

/** The Terraform state at the location in `context.quorate.states` of `cdktf.json`; undefined without an entry. */
export function sharedStateOf(name: string, paths: EnvironmentPaths, note?: Note): SharedState | undefined {
  const location = locationsOf(join(paths.root, '..')).states[name];
  return location && openSharedState(location, paths, note);
}

/** The Terraform state at a location. */
export function openSharedState(location: StoreLocation, paths: EnvironmentPaths, note?: Note): SharedState {
  return new SharedState(openStore(location, paths), join(paths.home, 'unsent-state.json'), note);
}
