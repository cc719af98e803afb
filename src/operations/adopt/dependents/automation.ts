// Finds the units, cron jobs and configuration management of a server that use its old installation. Their text may
// hold tokens, so it is classified on the server and never leaves it.
import type { OldInstallation } from '../../../cluster/index.js';
import type { HostShell } from '../../../drivers/index.js';
import { quotedWord } from '../../../lib/index.js';
import type { Dependent } from './dependent.js';

type Installed = Pick<OldInstallation, 'unit' | 'raftPath' | 'configPaths' | 'api'>;

/** Prints `KIND USE NAME` for each. `use` reads a unit or crontab, and the scripts that it names. */
const SCRIPT = String.raw`
active() { grep -Ev '^[[:space:]]*([#;]|Description=)' || true; }
use() {
  text=$(active)
  for file in $(printf '%s\n' "$text" | grep -Eo '/[[:alnum:]_./@+-]+' | sort -u | head -n 50); do
    if [ -f "$file" ] && head -c 2 "$file" | grep -qa '#!'; then text="$text
$(head -c 256K "$file" | tr -d '\0' | active)"; fi
  done
  has() { printf '%s\n' "$text" | grep -q "$@"; }
  if has -E '(vault|bao) +server'; then echo server
  elif has -Fw -e "$data"; then echo data
  elif has -E "(journalctl|MainPID).*[ =]$short\b"; then echo process
  elif has -E "^(Requires|Requisite|BindsTo)=(.* )?$unit( |\$)"; then echo unit
  elif has -Ei "\b(vault|bao|openbao)|:$port\b"; then echo api
  else echo none; fi
}
show() { systemctl show --value -p "$1" -- "$2" 2>/dev/null || true; }
units() {
  for property in RequiredBy RequisiteOf BoundBy ConsistsOf; do show $property "$unit"; done
  systemctl list-units --plain --no-legend --type=timer | while read -r timer _; do show Unit "$timer"; done
  grep -rliE '\b(vault|bao|openbao)' /etc/systemd/system /usr/local/lib/systemd/system /usr/lib/systemd/system \
    --include='*.service' 2>/dev/null | sed 's,.*/,,'
}
units | tr ' ' '\n' | sort -u | while read -r name; do
  case $name in '' | "$unit" | quorate-* | *@.service) continue ;; esac
  timer=$(show TriggeredBy "$name")
  [ -n "$timer" ] || [ "$(show UnitFileState "$name")$(show ActiveState "$name")" != disabledinactive ] || continue
  found=$(systemctl cat -- "$name" 2>/dev/null | use)
  case $timer in *.timer*) echo "timer $found $name" ;; *) echo "unit $found $name" ;; esac
done
for job in /etc/crontab /etc/cron.*/* /var/spool/cron/* /var/spool/cron/crontabs/*; do
  if [ -f "$job" ]; then echo "cron $(head -c 256K "$job" | tr -d '\0' | use) $job"; fi
done
for name in puppet puppet-agent chef-client cinc-client salt-minion; do
  if systemctl --quiet is-active $name.service || systemctl --quiet is-active $name.timer; then
    echo "manager - $name" | sed 's/-[a-z]*$//'
  fi
done
{
  grep -rhoiE '(ansible|puppet|chef|salt) managed|(managed|generated) by (ansible|puppet|chef|salt)' "$@" "$(show FragmentPath "$unit")"
  grep -rhoE 'ansible-pull|puppet (agent|apply)|chef-client|salt-call' /etc/crontab /etc/cron.d /var/spool/cron
} 2>/dev/null | grep -oiE 'ansible|puppet|chef|salt' | tr '[:upper:]' '[:lower:]' | sed 's/^/manager - /'`;

const KINDS: Readonly<Record<string, string>> = { unit: 'the unit', timer: 'the timer of', cron: 'the cron job' };

/** What happens to each use. */
function outcomesOf({ unit, raftPath, api }: Installed) {
  const outcomes: Record<string, Pick<Dependent, 'outcome' | 'fix'>> = {
    server: { outcome: 'starts a server itself, with outdated data', fix: 'Disable it.' },
    data: {
      outcome: `uses ${raftPath}, which no longer gets the current data`,
      fix: 'For a backup, use `vault operator raft snapshot save`, or the snapshots of the stack.',
    },
    process: {
      outcome: `reads the journal or the process ID of ${unit}, which no longer runs an engine`,
      fix: 'Use /v1/sys/health, or `quorate logs`.',
    },
    unit: { outcome: `requires ${unit}, and continues with its stand-in` },
    api: { outcome: `continues, if it only uses the API on port ${api.port}` },
  };
  return outcomes;
}

/** Changes nothing on the server. @throws QuorateError of {@link HostShell.run} */
export async function automationOn(shell: Pick<HostShell, 'run'>, installed: Installed): Promise<Dependent[]> {
  const { unit, raftPath, configPaths, api } = installed;
  const variables = {
    unit,
    short: unit.replace(/\.service$/, ''),
    data: raftPath.replace(/\/+$/, ''),
    port: `${api.port}`,
  };
  const preamble = Object.entries(variables).map(([name, value]) => `${name}=${quotedWord(value)}`);
  const script = [...preamble, `set -- ${configPaths.map(quotedWord).join(' ')}`, SCRIPT].join('\n');
  const lines = new Set((await shell.run(`find what depends on ${unit}`, script)).split('\n'));
  const outcomes = outcomesOf(installed);
  return [...lines].flatMap((line): Dependent[] => {
    const [, kind = '', use = '', name = ''] = /^(\w+) (\S+) (.+)$/.exec(line) ?? [];
    if (kind === 'manager') {
      const outcome = `may continue to manage the old package and files: starting ${unit} starts only its stand-in`;
      return [{ id: name, name: `the configuration management (${name})`, outcome }];
    }
    const outcome = outcomes[use];
    return outcome && kind in KINDS ? [{ id: name, name: `${KINDS[kind]} ${name}`, ...outcome }] : [];
  });
}
