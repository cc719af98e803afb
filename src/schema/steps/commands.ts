/**
 * A step of an operator's command. Steps that a convergence has as well are in `Step`. What an interrupted command had
 * begun is recognised by these values, so a type keeps its name and its fields for as long as journals are kept.
 */
export type CommandStep =
  // Members
  | { readonly type: 'declare-lost'; readonly node: string }
  | { readonly type: 'reinstate'; readonly nodes: readonly string[] }
  | { readonly type: 'readdress'; readonly nodes: readonly string[] }
  | { readonly type: 'wipe'; readonly nodes: readonly string[] }
  | { readonly type: 'let-join'; readonly node: string }
  | { readonly type: 'let-others-join' }
  | { readonly type: 'repair' }
  | { readonly type: 'stop'; readonly node: string }
  | { readonly type: 'pause'; readonly seconds: number }
  // Reboots
  | { readonly type: 'run-on-server'; readonly server: string }
  | { readonly type: 'reboot-server'; readonly server: string }
  // Snapshots
  | { readonly type: 'take-snapshot'; readonly verify: boolean }
  | { readonly type: 'take-safety-snapshot'; readonly before: string | null }
  | { readonly type: 'delete-snapshot'; readonly snapshot: string }
  | { readonly type: 'thin-out'; readonly snapshots: number }
  | { readonly type: 'ask-for-shares'; readonly threshold: number; readonly of: number }
  | { readonly type: 'reseal-copy' }
  // Restores. `snapshot` is null while it is only to be taken.
  | { readonly type: 'restore-cluster'; readonly snapshot: string }
  | { readonly type: 'restore-into'; readonly snapshot: string | null; readonly node: string }
  | { readonly type: 'restore-fenced'; readonly snapshot: string | null }
  | { readonly type: 'discard-try'; readonly node: string }
  | { readonly type: 'forget-cluster' }
  | { readonly type: 'accept-loss'; readonly version: string }
  | { readonly type: 'plant-canary' }
  // Secrets
  | {
      readonly type: 'open-secrets';
      readonly verb: 'compare' | 'restore';
      readonly path: string;
      readonly snapshot: string;
    }
  | { readonly type: 'copy-secrets'; readonly from: string; readonly to: string }
  | { readonly type: 'replace-secrets'; readonly path: string }
  | { readonly type: 'remove-former-secrets'; readonly path: string }
  | { readonly type: 'revoke-certificates'; readonly path: string }
  // Recoveries
  | { readonly type: 'note-survivor'; readonly node: string }
  | { readonly type: 'go-on-alone'; readonly node: string }
  | { readonly type: 'forget-lost' }
  | { readonly type: 'note-recovery'; readonly node: string }
  | { readonly type: 'start-recovery-mode'; readonly node: string }
  | { readonly type: 'delete-storage'; readonly path: string }
  | { readonly type: 'start-alone'; readonly node: string }
  | { readonly type: 'end-recovery' }
  // Keys, certificates and settings
  | { readonly type: 'give-shares'; readonly shares: number }
  | { readonly type: 'cancel-rekeying' }
  | { readonly type: 'rotate-encryption-key' }
  | { readonly type: 'rotate-root-key' }
  | { readonly type: 'replace-master-key' }
  | { readonly type: 'await-keyring-cleanup' }
  | { readonly type: 'revoke-root-token' }
  | { readonly type: 'mend-settings' }
  | { readonly type: 'renew-certificate'; readonly node: string }
  | { readonly type: 'keep-names-renewed'; readonly names: string }
  | { readonly type: 'make-authorities' }
  | { readonly type: 'certify'; readonly node: string }
  | { readonly type: 'certify-others' }
  | { readonly type: 'sign-with-new-authorities' }
  | { readonly type: 'forget-old-authorities' }
  | { readonly type: 'restart-where-needed' }
  | { readonly type: 'note-authorities'; readonly state: string }
  | { readonly type: 'end-rollover' }
  | { readonly type: 'let-operator-key-in'; readonly machines: number }
  | { readonly type: 'take-operator-key-away' }
  // Drills
  | { readonly type: 'cut-power'; readonly nodes: readonly string[] }
  | { readonly type: 'reboot'; readonly nodes: readonly string[] }
  | { readonly type: 'cut-zone-off'; readonly zone: string; readonly nodes: readonly string[] }
  | { readonly type: 'reconnect'; readonly zones: readonly string[] }
  | { readonly type: 'await-voters' }
  // Failover to another environment
  | { readonly type: 'take-last-snapshot'; readonly environment: string }
  | { readonly type: 'stop-rest'; readonly environment: string }
  | { readonly type: 'bring-keys'; readonly environment: string }
  | { readonly type: 'give-operators-logins'; readonly environment: string }
  // Failover to followers, and back
  | { readonly type: 'lead-alone'; readonly node: string }
  | { readonly type: 'let-first-place-follow' }
  | { readonly type: 'note-first-place' }
  | { readonly type: 'move-to-first-place' }
  | { readonly type: 'list-followers' }
  // Adoption of a cluster that Quorate did not make
  | { readonly type: 'take-in-snapshot'; readonly file: string; readonly environment: string }
  | { readonly type: 'open-with-shares'; readonly threshold: number; readonly of: number; readonly recovery: boolean }
  | { readonly type: 'record-foreign-cluster'; readonly cluster: string }
  | { readonly type: 'add-audit-device'; readonly device: string }
  | { readonly type: 'join-foreign-cluster'; readonly node: string; readonly cluster: string }
  | { readonly type: 'let-take-traffic'; readonly nodes: readonly string[]; readonly vote: boolean }
  | { readonly type: 'let-vote'; readonly nodes: readonly string[] }
  | { readonly type: 'leave-foreign-cluster'; readonly node: string; readonly cluster: string }
  | { readonly type: 'set-back-cluster' }
  | { readonly type: 'take-foreign-snapshot'; readonly cluster: string }
  | { readonly type: 'remove-leader'; readonly node: string }
  | { readonly type: 'take-over-server'; readonly server: string; readonly unit: string }
  | { readonly type: 'recover-quorum'; readonly nodes: readonly string[] }
  | { readonly type: 'restart-old-unit'; readonly server: string; readonly unit: string }
  | { readonly type: 'record-nodes'; readonly nodes: readonly string[] }
  | { readonly type: 'set-up-logins'; readonly environment: string }
  | { readonly type: 'check-as-deploy'; readonly environment: string }
  // At the end of every operation
  | { readonly type: 'leave-planning-login' }
  | { readonly type: 'tell-prometheus' };
