// Replaces an old installation's unit with one of the same name that runs no engine. Unlike a mask, it lets units that
// require it start, and configuration management has nothing to undo.
import type { OldInstallation } from '../../../cluster/index.js';
import { quotedWord } from '../../../lib/index.js';

/** Takes precedence over /etc/systemd/system, so the unit's own files stay as they are. */
const CONTROL = '/etc/systemd/system.control';
const FILE = `"${CONTROL}/$unit"`;
/** The same text again, because the unit's drop-ins also apply to its stand-in. The last one wins. */
const DROP_IN = `"${CONTROL}/$unit.d/zzzz-quorate.conf"`;
/** Seconds for which units that are ordered after it wait at a boot, until the node has the port. */
const WAIT_SECONDS = 30;

/** Leaves the units that require it running. */
const STOP = 'systemctl --job-mode=ignore-dependencies stop "$unit"';
/** Starts no other unit, such as one that unseals the old engine. It keeps the order, so that a bound unit waits. */
const START_ALONE = 'systemctl --job-mode=ignore-requirements start --no-block';

const RESET = [
  ...['EnvironmentFile', 'User', 'Group', 'WorkingDirectory', 'PIDFile'],
  ...['ExecCondition', 'ExecStartPre', 'ExecStart', 'ExecStartPost', 'ExecReload', 'ExecStop', 'ExecStopPost'],
];

function unitText({ host, port }: OldInstallation['api']): string {
  const connect = `until : <> /dev/tcp/${host}/${port}; do sleep 0.2; done 2> /dev/null`;
  return `[Unit]
Description=Stand-in for the installation that Quorate has taken over
ConditionPathExists=
AssertPathExists=
StartLimitIntervalSec=0

[Service]
${RESET.map((name) => `${name}=`).join('\n')}
Type=oneshot
RemainAfterExit=yes
Restart=no
ExecStart=-/usr/bin/timeout ${WAIT_SECONDS} /bin/bash -c '${connect}'
ExecReload=/bin/true

[Install]
WantedBy=multi-user.target
`;
}

/** Shell text that runs the commands, and keeps the units that depend on `$unit` running. */
function keepingDependents(commands: string): string {
  return `bound=
for one in $(systemctl show -p BoundBy --value "$unit"); do
  if systemctl --quiet is-active "$one" || systemctl list-jobs --no-legend "$one" | grep -q ' start '; then
    bound="$bound $one"
  fi
done
${commands}
for one in $bound; do ${START_ALONE} "$one"; done`;
}

/** Shell text that stops `$unit`, and starts its stand-in. */
export function installStandIn(api: OldInstallation['api']): string {
  // The reload comes after the stop, because systemd then no longer knows the unit's KillSignal and ExecStop. The second
  // stop ends a process that somebody has started between the two.
  return keepingDependents(`mkdir -p "${CONTROL}/$unit.d"
rm -f ${FILE}
printf %s ${quotedWord(unitText(api))} | tee ${FILE} > ${DROP_IN}
sync -f ${CONTROL}
${STOP} || [ $? = 5 ]
systemctl daemon-reload
${STOP}
${START_ALONE} "$unit"`);
}

/** Shell text that removes the stand-in and any mask, and starts `$unit`. */
export const REMOVE_STAND_IN = keepingDependents(`${STOP}
rm -f ${FILE} ${DROP_IN}
rmdir "${CONTROL}/$unit.d" ${CONTROL} 2>/dev/null || true
systemctl --quiet unmask "$unit"
sync -f /etc/systemd/system
systemctl reset-failed "$unit" 2>/dev/null || true
systemctl start --no-block "$unit"`);

/** Shell text that restarts the process of `$unit`. */
export const RESTART = keepingDependents(`systemctl reset-failed "$unit"
${STOP}
systemctl start --no-block "$unit"`);
