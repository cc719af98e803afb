// Shell text for the settings that a server's sshd gets for one account of the set-up. Those of other accounts never change.
export const DROP_INS = '/etc/ssh/sshd_config.d';

export const RELOAD = `for unit in ssh sshd; do
  if systemctl --quiet is-active $unit.service; then systemctl reload $unit.service; break; fi
done`;

export const settingsFile = (user: string) => `${DROP_INS}/${user}.conf`;

/** Prints the settings that apply to this user. */
export const settingsOf = (user: string) => `sshd -T -C user=${user},host=node,addr=192.0.2.1`;

/** The beginning of the account's block. Its lists replace those of the server, but `DenyUsers` and `DenyGroups` still apply. */
export const matchBlock = (user: string) => `Match User ${user}
  AllowUsers ${user}
  AllowGroups ${user}
`;
