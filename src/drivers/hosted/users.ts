// The two users of a node that runs as services: shell text that chooses their IDs, names them, and gives them their files.
import { SERVICES_HOME } from '../../schema/index.js';

/** User IDs that neither distributions nor systemd allocate (systemd's "Users, Groups, UIDs and GIDs"). */
const IDS = { first: 60_800, last: 61_182 };

/** The comment of both accounts. @param unit what the names of the node's units begin with */
const commentOf = (unit: string) => `node ${unit}`;

/** Sets `$agent` and `$engine` to IDs that nothing else on the server has. A repeated call chooses the same. */
export function chooseUsers(unit: string, home: string): string {
  return `for agent in $(seq ${IDS.first} 2 ${IDS.last}); do
  engine=$((agent + 1))
  # getent fails for an unknown ID, and dash applies -e inside a command substitution.
  used=$(getent passwd $agent $engine | grep -vF ':${commentOf(unit)}:' || true
    getent group $agent $engine | grep -v '^quorate-[0-9]*:' || true
    grep -ls -e "--reuid=$agent " /etc/systemd/system/quorate-*-agent.service | grep -vF /${unit}- || true
    find ${SERVICES_HOME}/ -maxdepth 2 -name home -uid $agent ! -path ${home})
  [ -n "$used" ] || break
done
[ -z "$used" ] || { echo 'all user IDs from ${IDS.first} to ${IDS.last + 1} are in use' >&2; exit 1; }`;
}

/** Sets `$agent` and `$engine` to the IDs in the node's units. Without those units, `$agent` is empty. */
export function findUsers(unit: string): string {
  return `agent=$(sed -n 's/^ExecStart=.* --reuid=\\([0-9]*\\) .*/\\1/p' /etc/systemd/system/${unit}-agent.service 2>/dev/null || true)
engine=$((\${agent:-0} + 1))`;
}

/** The commands that create a locked account, and its group, for a user ID. */
export function accountCommands(unit: string, id: number | string): readonly [group: string, user: string] {
  const options = `--no-log-init --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin`;
  return [
    `groupadd --system --gid ${id} quorate-${id}`,
    `useradd --system --uid ${id} --gid ${id} ${options} --comment '${commentOf(unit)}' quorate-${id}`,
  ];
}

/**
 * Gives both IDs a name: hardening hands files whose owner has none to root (CIS 7.1.12). The units use the numbers, so a
 * node also runs where no account can be added.
 */
export function nameUsers(unit: string): string {
  const [group, user] = accountCommands(unit, '$id');
  return `for id in \${agent:+$agent $engine}; do
  getent group $id || ${group} || true
  getent passwd $id || ${user} || true
done > /dev/null 2>&1`;
}

/** Deletes the accounts of a node whose processes have ended. userdel may or may not delete the group. */
export function deleteUsers(unit: string): string {
  return `for account in $(grep -F ':${commentOf(unit)}:' /etc/passwd | cut -d : -f 1); do
  userdel "$account" || true
  groupdel "$account" || true
done > /dev/null 2>&1`;
}

/** Creates the directories of `$agent` and `$engine`. */
export function makeHome(home: string): string {
  return `make() { mkdir -p $1; chown +$2:+$3 $1; chmod $4 $1; }
make ${home} $agent $agent 0755
make ${home}/config $agent $agent 0700
make ${home}/engine $agent $engine 2750
make ${home}/data $engine $agent 0710
make ${home}/logs $engine $agent 2770`;
}

/** Prints a directory or database in `home` that belongs to somebody else than `$agent` and `$engine`, if there is one. */
export function findMisowned(home: string): string {
  const paths = ['', '/config', '/engine', '/logs', '/data', '/data/vault.db', '/data/raft', '/data/raft/raft.db'];
  const foreign = '\\( ! -uid $agent ! -uid $engine -o ! -gid $agent ! -gid $engine \\)';
  return `find ${paths.map((path) => home + path).join(' ')} -maxdepth 0 ${foreign} -print -quit 2>/dev/null || true`;
}

/** Gives all files in `home` back to `$agent` and `$engine`. Both can create links there, so none is followed. */
export function restoreOwners(home: string): string {
  return `find ${home} -mindepth 1 -maxdepth 1 ! -name engine ! -name data ! -name logs -exec chown -hR +$agent:+$agent {} +
chown -hR +$agent:+$engine ${home}/engine
chown -hR +$engine:+$engine ${home}/data
chown -hR +$engine:+$agent ${home}/logs
chown -h +$engine:+$agent ${home}/data
chown -h +$agent:+$agent ${home}`;
}
