import type { FindingArea, Severity } from '../model.js';

interface Rule {
  readonly area: FindingArea;
  readonly severity: Severity;
  /** What the rule looks for, as the documentation and SARIF show it. */
  readonly summary: string;
}

const rule = (area: FindingArea, severity: Severity, summary: string): Rule => ({ area, severity, summary });

/**
 * Every code that a review can report, the gravest of each severity first. Findings are listed in this order, and the
 * first one is the headline. Codes never change, because acknowledgements and scripts of users rely on them.
 */
export const CATALOGUE = {
  'QRV-PLAN-REFUSED': rule('plan', 'blocked', 'Quorate refuses the plan, so it cannot be applied.'),
  'QRV-SEAL-DESTROYED': rule(
    'destruction',
    'blocked',
    'The seal is destroyed: the cluster cannot be unsealed any more.',
  ),
  'QRV-SEAL-DISABLED': rule(
    'destruction',
    'blocked',
    'The seal key is disabled: no node unseals after its next restart.',
  ),
  'QRV-QUORUM-LOST': rule('quorum', 'blocked', 'The cluster would have fewer live voters than its quorum.'),
  'QRV-QUORUM-ORDER': rule('quorum', 'blocked', 'A voter is destroyed before its replacement has joined.'),
  'QRV-QUORUM-NO-CONVERGENCE': rule(
    'quorum',
    'blocked',
    'Machines of a cluster change and nothing converges its membership.',
  ),
  'QRV-PROTECTED-DESTROYED': rule(
    'destruction',
    'blocked',
    'Something that is protected against deletion is destroyed.',
  ),
  'QRV-BALANCER-STALE': rule(
    'quorum',
    'blocked',
    'The load balancer keeps sending traffic to a machine that is destroyed.',
  ),

  'QRV-PLAN-ERRORED': rule('plan', 'unclear', 'Planning failed; the plan is incomplete.'),
  'QRV-PLAN-INCOMPLETE': rule('plan', 'unclear', 'The plan leaves something out: more changes will follow.'),
  'QRV-PLAN-STALE': rule(
    'plan',
    'unclear',
    'The state was not refreshed, so the plan may rest on what no longer exists.',
  ),
  'QRV-PLAN-UNKNOWN-ACTION': rule('plan', 'unclear', 'The plan has an action that this version does not know.'),
  'QRV-PLAN-OFFLINE': rule('plan', 'unclear', 'Only a real plan can show what this change does.'),
  'QRV-QUORUM-UNKNOWN': rule('quorum', 'unclear', 'The plan does not say how the membership changes.'),

  'QRV-DATA-DESTROYED': rule('destruction', 'approval', 'Something that cannot be recreated is destroyed.'),
  'QRV-ACCESS-LOST': rule('destruction', 'approval', 'Clients of Vault or OpenBao lose their login or their access.'),
  'QRV-CLIENTS-BREAK': rule('destruction', 'approval', 'Clients can no longer connect, or get other answers.'),
  'QRV-ENGINE-REPLACED': rule('quorum', 'approval', 'The cluster moves to another engine, and cannot move back.'),
  'QRV-MANUAL-UNSEAL': rule('quorum', 'approval', 'People must unseal nodes that unsealed by themselves.'),
  'QRV-REVIEW-CHANGED': rule('security', 'approval', 'Acknowledgements, code owners or a CI job of Quorate change.'),
  'QRV-SEAL-CHANGED': rule('security', 'approval', 'Another seal or key protects the root key.'),
  'QRV-NET-WORLD': rule('security', 'approval', 'Ingress is allowed from the whole internet.'),
  'QRV-PUBLIC-STORE': rule('security', 'approval', 'A store is open to the public, or no longer closed to it.'),
  'QRV-IAM-PUBLIC': rule('security', 'approval', 'Everybody may use something: a function, a queue, a key, a role.'),
  'QRV-SECRET-CLEAR': rule('security', 'approval', 'A secret appears in a value that is not marked as sensitive.'),
  'QRV-SECRET-UNMARKED': rule('security', 'approval', 'An output that was sensitive will be shown in plaintext.'),
  'QRV-QUORUM-TOLERANCE': rule('quorum', 'approval', 'For a while the cluster cannot lose a single voter.'),
  'QRV-QUORUM-SHRINK': rule('quorum', 'approval', 'The cluster ends with fewer voters, or an even number of them.'),
  'QRV-QUORUM-ZONE': rule('quorum', 'approval', 'Losing one zone would lose quorum.'),
  'QRV-BALANCER-EMPTY': rule('quorum', 'approval', 'For a while no machine is attached to the load balancer.'),
  'QRV-BALANCER-MISSING': rule('quorum', 'approval', 'A new machine is not attached to the load balancer.'),
  'QRV-ENGINE-DOWNGRADE': rule('quorum', 'approval', 'The engine is downgraded.'),
  'QRV-PROTECTION-OFF': rule('destruction', 'approval', 'Deletion protection, backups or retention are reduced.'),
  'QRV-ENCRYPTION-OFF': rule('security', 'approval', 'Data is stored or sent without encryption.'),
  'QRV-PUBLIC-ADDRESS': rule('security', 'approval', 'Something becomes reachable under a public address.'),
  'QRV-AUDIT-OFF': rule('security', 'approval', 'Audit logging is removed or disabled.'),
  'QRV-TLS-WEAKER': rule('security', 'approval', 'The cluster accepts an older version of TLS.'),
  'QRV-ACCESS-GRANTED': rule(
    'security',
    'approval',
    'Quorate adds an account to a server, gives the service or CI a role, or lets the service unseal.',
  ),
  'QRV-HOLDERS-DECRYPT': rule('security', 'approval', 'Share holders can open backups without the key service.'),
  'QRV-SETTING-WEAKER': rule('security', 'approval', 'A security option of the cluster gets weaker.'),
  'QRV-CODE-CHANGED': rule('security', 'approval', 'Other code runs on the nodes, or with the deploy credentials.'),
  'QRV-DESTINATION-CHANGED': rule('security', 'approval', 'Snapshots or audit logs go to another destination.'),
  'QRV-CHECK-FAILED': rule('plan', 'approval', 'A check, precondition or postcondition does not hold.'),
  'QRV-KEY-POLICY': rule('security', 'approval', 'Who may use or manage a key changes.'),
  'QRV-IAM-DENY-REMOVED': rule('security', 'approval', 'A deny statement is removed.'),
  'QRV-GUARD-REMOVED': rule('security', 'approval', 'Something that limited or filtered access no longer applies.'),
  'QRV-IAM-WILDCARD': rule('security', 'approval', 'A policy allows something new by a wildcard.'),
  'QRV-IAM-ATTACHED': rule('security', 'approval', 'Somebody is given a role or a managed policy.'),
  'QRV-IAM-BROADENED': rule('security', 'approval', 'A policy allows more than before.'),
  'QRV-TRUST-CHANGED': rule('security', 'approval', 'Vault or OpenBao trusts another issuer, key, server or identity.'),
  'QRV-NET-WIDENED': rule('security', 'approval', 'More traffic is let through.'),
  'QRV-FORGOTTEN': rule(
    'destruction',
    'approval',
    'A stateful resource is removed from the state, but keeps existing.',
  ),
  'QRV-IMDS-OPTIONAL': rule('security', 'approval', 'Instance metadata is served without a token.'),
  'QRV-IMDS-HOPS': rule('security', 'approval', 'Instance metadata can be reached from containers and proxies.'),
  'QRV-KEY-WINDOW': rule('security', 'approval', 'There will be less time to notice that a key or secret was deleted.'),
  'QRV-KEY-ROTATION': rule('security', 'approval', 'A key is no longer rotated.'),
  'QRV-IAM-UNKNOWN': rule('security', 'approval', 'A policy is known only after the apply.'),
  'QRV-VALUE-UNKNOWN': rule('security', 'approval', 'A firewall rule or security setting cannot be judged.'),
  'QRV-CHECK-REMOVED': rule('quorum', 'approval', 'Nodes or upgrades are checked less.'),
  'QRV-CAPACITY': rule('quorum', 'approval', 'Nodes get less memory, CPU or disk.'),
  'QRV-MONITORING-OFF': rule('destruction', 'approval', 'A receiver of metrics or alarms is removed.'),
  'QRV-ACTION-RUN': rule('plan', 'approval', 'The apply runs an action of a provider.'),

  'QRV-ENGINE-ONE-WAY': rule(
    'quorum',
    'note',
    'Once a node of the new version has been active, a rollback requires a restore.',
  ),
  'QRV-QUORUM-BRIEF': rule('quorum', 'note', 'For some seconds, a cluster of three nodes cannot lose a server.'),
  'QRV-ACCESS-NARROWED': rule('destruction', 'note', 'An ACL policy allows less than before.'),
  'QRV-ENGINE-UNSUPPORTED': rule('security', 'note', 'The engine gets no more fixes, or has known vulnerabilities.'),
  'QRV-INTERNET-FACING': rule('security', 'note', 'Something new is meant to be reached from the internet.'),
  'QRV-IAM-UNSEEN': rule('security', 'note', 'The permissions of a new principal are unknown until the apply.'),
  'QRV-OPTION-UNKNOWN': rule('plan', 'note', 'The stack sets an option that does not exist, and is ignored.'),
  'QRV-PLAN-OLD': rule('plan', 'note', 'The plan is of Terraform 0.12 to 1.0, whose format has less information.'),
  'QRV-NOT-JUDGED': rule('plan', 'note', 'Resources of providers without rules are not judged.'),
  'QRV-ACK-EXPIRED': rule('plan', 'note', 'An acknowledgement has expired and no longer counts.'),
  'QRV-ACK-IGNORED': rule('plan', 'note', 'An acknowledgement is too broad to count.'),
} as const satisfies Record<string, Rule>;

/** Code of a finding. */
export type Code = keyof typeof CATALOGUE;
