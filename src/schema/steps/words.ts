import type { CommandStep } from './commands.js';
import type { Step } from './convergence.js';

/** A step of a convergence or of an operator's command. */
export type AnyStep = Step | CommandStep;

type Words = { readonly [T in AnyStep['type']]: (step: Extract<AnyStep, { type: T }>) => string };

/** The only place in which steps have words. Nothing compares them: they can be changed at any time. */
const WORDS: Words = {
  configure: ({ node }) => `configure ${node}`,
  initialize: ({ node }) => `initialize ${node}`,
  'confirm-keys': ({ clusterId }) => `confirm the keys of cluster ${clusterId}`,
  open: ({ node }) => `open ${node}`,
  secure: ({ node }) => `secure ${node}`,
  'keep-settings': () => 'mend the settings of the engine',
  join: ({ node, nonVoter }) => `join ${node}${nonVoter ? ' as a non-voter' : ''}`,
  unseal: ({ node }) => `unseal ${node}`,
  start: ({ node }) => `start ${node}`,
  wake: ({ node }) => `wake ${node}`,
  restart: ({ node }) => `restart ${node}`,
  reset: ({ node, member }) => `wipe ${node}${member ? ' and remove it' : ''}`,
  hold: ({ seconds }) => `hold joiners back for up to ${seconds} s`,
  release: () => 'let joiners become voters',
  settle: () => 'set production autopilot settings',
  prove: ({ node }) => `prove ${node}`,
  admit: ({ node }) => `admit ${node}`,
  follow: ({ node }) => `keep ${node} as a follower`,
  withdraw: ({ node }) => `withdraw ${node}`,
  promote: ({ node }) => `promote ${node}`,
  demote: ({ node }) => `demote ${node}`,
  'step-down': ({ node }) => `step down ${node}`,
  remove: ({ node }) => `remove ${node}`,
  sweep: ({ node }) => `sweep ${node}`,
  snapshot: () => 'take and verify the pre-upgrade snapshot',
  'try-version': ({ engine, from }) => `try ${engine} on a copy of the snapshot${from ? ', if one is possible' : ''}`,
  restore: ({ snapshot }) => `restore snapshot ${snapshot}`,
  hook: () => 'run the hook',
  intend: ({ version }) => `record that ${version} may lead`,
  'roll-back': ({ nodes }) => `roll back ${nodes.join(' ')}`,
  'migrate-seal': ({ node, to }) => `start ${node} with the seal ${to}`,
  'record-seal': ({ seal }) => `record that ${seal} is the seal`,
  'give-seal-key': ({ nodes }) => `give the key of the seal to ${nodes.join(' ')}`,
  'rotate-seal-key': () => 'rotate the key of the seal',
  wait: ({ until, nodes }) => ['wait for', until.replaceAll('-', ' '), ...nodes].join(' '),

  'declare-lost': ({ node }) => `declare ${node} lost`,
  wipe: ({ nodes }) => `wipe ${nodes.join(', ')}`,
  'let-join': ({ node }) => `let ${node} join`,
  'let-others-join': () => 'let the others join',
  repair: () => 'repair the members',
  stop: ({ node }) => `stop ${node}`,
  pause: ({ seconds }) => `wait ${seconds} s`,

  'take-snapshot': ({ verify }) => (verify ? 'take and verify a snapshot' : 'take a snapshot'),
  'take-safety-snapshot': ({ before }) =>
    `take a safety snapshot${before === null ? '' : ` before ${before} is restored`}`,
  'delete-snapshot': ({ snapshot }) => `delete snapshot ${snapshot}`,
  'thin-out': ({ snapshots }) => `thin out ${snapshots} ${snapshots === 1 ? 'snapshot' : 'snapshots'}`,
  'ask-for-shares': ({ threshold, of }) => `ask for ${threshold} of the ${of} shares`,
  'reseal-copy': () => 'move a fenced copy of it to the Shamir seal, and take a snapshot there',

  'restore-cluster': ({ snapshot }) => `restore ${snapshot}`,
  'restore-into': ({ snapshot, node }) => `restore ${snapshot ?? 'it'} into ${node}`,
  'restore-fenced': ({ snapshot }) => `restore ${snapshot ?? 'it'} into a fenced copy`,
  'discard-try': ({ node }) => `discard what an earlier try left on ${node}`,
  'forget-cluster': () => 'forget the lost cluster',
  'accept-loss': ({ version }) => `accept the loss of going back to ${version}`,
  'plant-canary': () => 'plant a canary',

  'open-secrets': ({ verb, path, snapshot }) => `${verb} ${path} with snapshot ${snapshot}`,
  'copy-secrets': ({ from, to }) => `copy ${from} to ${to}`,
  'replace-secrets': ({ path }) => `put it in the place of ${path}`,
  'remove-former-secrets': ({ path }) => `remove what was at ${path} before`,

  'note-survivor': ({ node }) => `note that ${node} goes on alone`,
  'go-on-alone': ({ node }) => `let ${node} go on alone`,
  'forget-lost': () => 'forget the lost members',
  'note-recovery': ({ node }) => `note the recovery of ${node}`,
  'start-recovery-mode': ({ node }) => `start ${node} in recovery mode`,
  'delete-storage': ({ path }) => `delete ${path}`,
  'start-alone': ({ node }) => `start ${node}, alone`,
  'end-recovery': () => 'end the recovery',

  'give-shares': ({ shares }) => (shares === 1 ? 'give one share' : `give ${shares} shares`),
  'cancel-rekeying': () => 'cancel the rekeying',
  'rotate-encryption-key': () => 'rotate the encryption key',
  'revoke-root-token': () => 'revoke the root token',
  'mend-settings': () => 'mend the settings of the engine',
  'renew-certificate': ({ node }) => `renew the certificate of ${node}`,
  'keep-names-renewed': ({ names }) => `keep the certificate of ${names} renewed`,
  'make-authorities': () => 'make new authorities',
  certify: ({ node }) => `certify ${node}`,
  'certify-others': () => 'certify the machines beside them, and tell this computer',
  'sign-with-new-authorities': () => 'have the new authorities sign',
  'forget-old-authorities': () => 'forget the old authorities',
  'restart-where-needed': () => 'restart where it is needed, one voter at a time',
  'note-authorities': ({ state }) => `note that the authorities are ${state}`,
  'end-rollover': () => 'end the roll-over',
  'let-operator-key-in': ({ machines }) => `let a new key of the operator in on ${machines} machines`,
  'take-operator-key-away': () => 'take the old key away',

  'cut-power': ({ nodes }) => `cut the power of ${nodes.join(', ')}`,
  reboot: ({ nodes }) => `reboot ${nodes.join(', ')} at once`,
  'cut-zone-off': ({ zone, nodes }) => `cut zone ${zone} off, with ${nodes.join(', ')}`,
  reconnect: ({ zones }) => `reconnect ${zones.join(', ')}`,
  'await-voters': () => 'wait until every voter is back',

  'take-last-snapshot': ({ environment }) => `take the last snapshot of ${environment}`,
  'stop-rest': ({ environment }) => `stop what is left of ${environment}`,
  'bring-keys': ({ environment }) => `bring keys and newest snapshot to ${environment}`,
  'give-operators-logins': ({ environment }) => `give the operators of ${environment} their logins`,

  'lead-alone': ({ node }) => `let ${node} serve`,
  'let-first-place-follow': () => 'let the first place follow',
  'note-first-place': () => 'note that the first place is to lead',
  'move-to-first-place': () => 'move the cluster to the first place',
  'list-followers': () => 'tell the engine again which nodes are followers',

  'take-in-snapshot': ({ file, environment }) => `take ${file} into the snapshots of ${environment}`,
  'open-with-shares': ({ threshold, of, recovery }) =>
    `open it with ${threshold} of its ${of} ${recovery ? 'recovery ' : ''}shares`,
  'record-foreign-cluster': ({ cluster }) => `record cluster ${cluster} as the one that the machines join`,
  'add-audit-device': ({ device }) => `add the audit device ${device}`,
  'join-foreign-cluster': ({ node, cluster }) => `join ${node} to cluster ${cluster}`,
  'let-take-traffic': ({ nodes, vote }) => `let ${nodes.join(', ')} ${vote ? 'vote and ' : ''}take traffic`,
  'let-vote': ({ nodes }) => `let ${nodes.join(', ')} vote`,
  'leave-foreign-cluster': ({ node, cluster }) => `take ${node} out of cluster ${cluster}`,
  'set-back-cluster': () => 'set the cluster as it was',
  'take-foreign-snapshot': ({ cluster }) => `take a snapshot of cluster ${cluster}`,
  'remove-leader': ({ node }) => `move leadership from ${node}, and remove it`,
  'set-up-logins': ({ environment }) => `set up the logins of ${environment}`,
  'check-as-deploy': ({ environment }) => `check it as any deploy of ${environment} does`,

  'leave-planning-login': () => 'leave a login to those who plan',
  'tell-prometheus': () => 'tell Prometheus of the machines',
};

/** A step in a few words, for plans, progress, journals and reports. */
export function describeStep(step: AnyStep): string {
  const words = WORDS[step.type] as (step: AnyStep) => string;
  return words(step);
}

/** The same before the cluster is there: for how long joiners are held back and the id of a new one are not known. */
export function describeForeseen(step: Step): string {
  if (step.type === 'hold') return 'hold joiners back';
  if (step.type === 'confirm-keys') return 'confirm the keys of the new cluster';
  return describeStep(step);
}
