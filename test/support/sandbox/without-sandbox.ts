/**
 * Runs a command as a user without privileges who cannot create user namespaces, as on Ubuntu 24.04. The limit is that
 * of a namespace of the command's own, and the user's namespace takes the only one that it allows.
 */
export const WITHOUT_SANDBOX = [
  ...['unshare', '--user', '--map-root-user', 'sh', '-ec'],
  'echo 1 > /proc/sys/user/max_user_namespaces; exec unshare --user --map-user=65534 --map-group=65534 "$@"',
  'operator',
];
