import type { StepRecord } from '../steps/record.js';
import type { Stored } from './format.js';

/** The first releases kept a step's words alone. This reads back the steps that anything depends on. */
export function addStepData(stored: Stored): Stored {
  if (stored['what']) return stored;
  for (const [words, read] of RELEASED) {
    const found = words.exec(String(stored['step']));
    if (found) return { ...stored, what: read(found[1] ?? '', found[2]) };
  }
  return stored;
}

const ON_A_NODE =
  'configure|initialize|open|secure|unseal|start|wake|restart|prove|admit|withdraw|promote|demote|sweep';

/** The words of those releases, which never change. More particular ones come first. */
const RELEASED: readonly (readonly [words: RegExp, read: (first: string, second?: string) => StepRecord])[] = [
  [/^join (\S+)( as a non-voter)?$/, (node, nonVoter) => ({ type: 'join', node, nonVoter: nonVoter !== undefined })],
  [/^let joiners become voters$/, () => ({ type: 'release' })],
  [/^hold joiners back/, () => ({ type: 'hold' })],
  [/^take and verify the pre-upgrade snapshot$/, () => ({ type: 'snapshot' })],
  [/^set production autopilot settings$/, () => ({ type: 'settle' })],
  [/^step down (\S+)$/, (node) => ({ type: 'step-down', node })],
  [/^record that (\S+) may lead$/, (version) => ({ type: 'intend', version })],
  [/^roll back /, () => ({ type: 'roll-back' })],
  [/^confirm the keys/, () => ({ type: 'confirm-keys' })],
  [/^remove (\S+)$/, (node) => ({ type: 'remove', node })],
  [/^let the others join$/, () => ({ type: 'let-others-join' })],
  [/^let (\S+) join$/, (node) => ({ type: 'let-join', node })],
  [/^forget the lost members$/, () => ({ type: 'forget-lost' })],
  [/^take a safety snapshot before (\S+) is /, (before) => ({ type: 'take-safety-snapshot', before })],
  [/^restore (\S+) into (\S+)$/, (snapshot, node = '') => ({ type: 'restore-into', snapshot, node })],
  [/^restore (\S+)$/, (snapshot) => ({ type: 'restore-cluster', snapshot })],
  [new RegExp(`^(${ON_A_NODE}) (\\S+)$`), (type, node = '') => ({ type, node })],
];
