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
  'keep-settings': () => 'apply the engine settings',
  join: ({ node, nonVoter }) => `join ${node}${nonVoter ? ' as a non-voter' : ''}`,
  unseal: ({ node }) => `unseal ${node}`,
  start: ({ node }) => `start ${node}`,
  wake: ({ node }) => `wake ${node}`,
  restart: ({ node }) => `restart ${node}`,
  reset: ({ node, member }) => `wipe ${node}${member ? ' and remove it' : ''}`,
  hold: ({ seconds }) => `delay the promotion of new nodes for up to ${seconds} s`,
  release: () => 'let new nodes become voters',
  settle: () => 'set production autopilot settings',
  prove: ({ node }) => `verify ${node}`,
  admit: ({ node }) => `admit ${node}`,
  follow: ({ node }) => `keep ${node} as a non-voter`,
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
  intend: ({ version }) => `record that ${version} may become the leader`,
  'roll-back': ({ nodes }) => `roll back ${nodes.join(' ')}`,
  'migrate-seal': ({ node, to }) => `start ${node} with the seal ${to}`,
  'record-seal': ({ seal }) => `record that ${seal} is the seal`,
  'give-seal-key': ({ nodes }) => `give the key of the seal to ${nodes.join(' ')}`,
  'rotate-seal-key': () => 'rotate the key of the seal',
  wait: ({ until, nodes }) => ['wait for', until.replaceAll('-', ' '), ...nodes].join(' '),

  'declare-lost': ({ node }) => `declare ${node} lost`,
  readdress: ({ nodes }) => `give ${nodes.join(', ')} the new addresses of their servers`,
  reinstate: ({ nodes }) => `make ${nodes.join(', ')} the members again`,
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
  'reseal-copy': () => 'write a copy of it that has the Shamir seal',

  'restore-cluster': ({ snapshot }) => `restore ${snapshot}`,
  'restore-into': ({ snapshot, node }) => `restore ${snapshot ?? 'it'} into ${node}`,
  'restore-fenced': ({ snapshot }) => `restore ${snapshot ?? 'it'} into an isolated copy`,
  'discard-try': ({ node }) => `discard what an earlier attempt left on ${node}`,
  'forget-cluster': () => 'forget the lost cluster',
  'accept-loss': ({ version }) => `accept the data loss of rolling back to ${version}`,
  'plant-canary': () => 'plant a canary',

  'open-secrets': ({ verb, path, snapshot }) =>
    `${verb} ${path} ${verb === 'compare' ? 'with' : 'from'} snapshot ${snapshot}`,
  'copy-secrets': ({ from, to }) => `copy ${from} to ${to}`,
  'replace-secrets': ({ path }) => `move it to ${path}`,
  'revoke-certificates': ({ path }) => `revoke certificates of ${path} again`,
  'remove-former-secrets': ({ path }) => `remove what was at ${path} before`,

  'note-survivor': ({ node }) => `record that ${node} continues alone`,
  'go-on-alone': ({ node }) => `let ${node} continue alone`,
  'forget-lost': () => 'forget the lost members',
  'note-recovery': ({ node }) => `record the recovery of ${node}`,
  'start-recovery-mode': ({ node }) => `start ${node} in recovery mode`,
  'delete-storage': ({ path }) => `delete ${path}`,
  'start-alone': ({ node }) => `start ${node}, alone`,
  'end-recovery': () => 'end the recovery',

  'give-shares': ({ shares }) => (shares === 1 ? 'submit one share' : `give ${shares} shares`),
  'cancel-rekeying': () => 'cancel the rekey',
  'rotate-encryption-key': () => 'rotate the encryption key',
  'rotate-root-key': () => 'rotate the root key',
  'replace-master-key': () => 'replace the master key of the peer seal',
  'await-keyring-cleanup': () => 'wait until the engine deletes its keyring upgrade entry',
  'revoke-root-token': () => 'revoke the root token',
  'mend-settings': () => 'correct the settings of the engine',
  'renew-certificate': ({ node }) => `renew the certificate of ${node}`,
  'keep-names-renewed': ({ names }) => `keep the certificate of ${names} renewed`,
  'make-authorities': () => 'create new CAs',
  certify: ({ node }) => `certify ${node}`,
  'certify-others': () => "renew the certificates of the seal server, and update this host's CA file",
  'sign-with-new-authorities': () => 'sign with the new CAs',
  'forget-old-authorities': () => 'remove the old CAs',
  'restart-where-needed': () => 'restart where it is needed, one voter at a time',
  'note-authorities': ({ state }) => `record that the CAs are ${state}`,
  'end-rollover': () => 'end the rollover',
  'let-operator-key-in': ({ machines }) => `authorize a new operator key on ${machines} machines`,
  'take-operator-key-away': () => 'remove the old key',

  'run-on-server': ({ server }) => `run the command on ${server}`,
  'reboot-server': ({ server }) => `reboot ${server}`,

  'cut-power': ({ nodes }) => `cut the power of ${nodes.join(', ')}`,
  reboot: ({ nodes }) => `reboot ${nodes.join(', ')} at once`,
  'cut-zone-off': ({ zone, nodes }) => `cut zone ${zone} off, with ${nodes.join(', ')}`,
  reconnect: ({ zones }) => `reconnect ${zones.join(', ')}`,
  'await-voters': () => 'wait until every voter is back',

  'take-last-snapshot': ({ environment }) => `take the last snapshot of ${environment}`,
  'stop-rest': ({ environment }) => `stop what is left of ${environment}`,
  'bring-keys': ({ environment }) => `copy the keys and the newest snapshot to ${environment}`,
  'give-operators-logins': ({ environment }) => `give the operators of ${environment} their logins`,

  'lead-alone': ({ node }) => `let ${node} serve`,
  'let-first-place-follow': () => 'join the primary site as non-voters',
  'note-first-place': () => 'record that the primary site is to become active',
  'move-to-first-place': () => 'move the cluster to the primary site',
  'list-followers': () => 'mark the non-voters in the engine again',

  'take-in-snapshot': ({ file, environment }) => `import ${file} into the snapshots of ${environment}`,
  'open-with-shares': ({ threshold, of, recovery }) =>
    `unseal it with ${threshold} of its ${of} ${recovery ? 'recovery ' : ''}shares`,
  'record-foreign-cluster': ({ cluster }) => `record cluster ${cluster} as the one that the machines join`,
  'add-audit-device': ({ device }) => `add the audit device ${device}`,
  'join-foreign-cluster': ({ node, cluster }) => `join ${node} to cluster ${cluster}`,
  'let-take-traffic': ({ nodes, vote }) => `let ${nodes.join(', ')} ${vote ? 'vote and ' : ''}take traffic`,
  'let-vote': ({ nodes }) => `let ${nodes.join(', ')} vote`,
  'leave-foreign-cluster': ({ node, cluster }) => `remove ${node} from cluster ${cluster}`,
  'set-back-cluster': () => "restore the cluster's original settings",
  'take-foreign-snapshot': ({ cluster }) => `take a snapshot of cluster ${cluster}`,
  'remove-leader': ({ node }) => `move leadership from ${node}, and remove it`,
  'take-over-server': ({ server, unit }) =>
    `move the clients of ${server} to its node, and replace ${unit} with a stand-in`,
  'recover-quorum': ({ nodes }) => `restart ${nodes.join(', ')} as the only members`,
  'restart-old-unit': ({ server, unit }) => `start ${unit} on ${server}, and join it to the cluster`,
  'record-nodes': ({ nodes }) => `record the nodes ${nodes.join(', ')} in a new store`,
  'set-up-logins': ({ environment }) => `set up the logins of ${environment}`,
  'check-as-deploy': ({ environment }) => `check it as any deploy of ${environment} does`,

  'leave-planning-login': () => 'update the login for plans',
  'tell-prometheus': () => 'update the Prometheus targets',
};

/** A step in a few words, for plans, progress, journals and reports. */
export function describeStep(step: AnyStep): string {
  const words = WORDS[step.type] as (step: AnyStep) => string;
  return words(step);
}

/** The same before the cluster is there: for how long joiners are held back and the id of a new one are not known. */
export function describeForeseen(step: Step): string {
  if (step.type === 'hold') return 'delay the promotion of new nodes';
  if (step.type === 'confirm-keys') return 'confirm the keys of the new cluster';
  return describeStep(step);
}
