import type { Risk } from '../../backup/risks.js';
import type { Scenario } from '../../backup/scenarios.js';
import { keyReminders } from '../../offboard/reminders.js';
import type { Check } from '../check.js';
import { BACKUP, type Finding, holder, ok, type Problem } from '../finding.js';

const LABELS = {
  workstation: 'if computer lost',
  store: 'if store lost',
  servers: 'if servers lost',
  key: 'if seal key lost',
} as const;

/** What the loss of this workstation, the store, all servers or the seal key would mean, then each risk with its fix. */
export const recovery: Check<'store'> = {
  name: 'recovery',
  observes: 'store',
  run({ recovery: found }) {
    if (found === null) return [];
    if (found instanceof Error) {
      const fix = "Run the command with an operator's access to the store.";
      return [{ severity: 'notice', subject: BACKUP, message: `could not be checked: ${found.message}`, fix }];
    }
    const answers = found.scenarios.map(answerTo);
    if (answers.length === 0) answers.push(ok('this is a lab: it is lost with this workstation'));
    return [...answers, ...found.risks.map(problemOf)];
  },
};

/** The risks have the fixes. */
function answerTo({ lost, at_risk, outcome }: Scenario): Finding {
  const label = LABELS[lost];
  return at_risk
    ? { label, severity: 'notice', subject: BACKUP, message: outcome, fix: '' }
    : { ...ok(outcome), label };
}

function problemOf({ id, message, fix, holders = [] }: Risk): Problem {
  const risk: Problem = { label: 'recovery risk', severity: 'notice', subject: BACKUP, message, fix };
  if (id !== 'kit-outdated') return risk;
  return { ...risk, code: 'QRT-KIT-OUTDATED', severity: 'warning', subject: holder(...holders) };
}

/** Unfinished replacements of keys that former share holders know. */
export const keys: Check<'store'> = {
  name: 'keys',
  observes: 'store',
  async run({ environment, spec }) {
    const reminders = await keyReminders(environment, spec);
    return reminders.map(({ holders = [], ...text }) => ({ ...text, severity: 'notice', subject: holder(...holders) }));
  },
};

export const CHECKS = [keys, recovery];
