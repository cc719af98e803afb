// The script that deletes expired copies on the backup server, where no node may delete (decision 073).
import { quotedWord } from '../../../lib/index.js';
import { AUDIT_ARCHIVE_DIR, AUDIT_RETENTION_DAYS, daysKept, type SnapshotSchedule } from '../../../schema/index.js';

const DAY_S = 86_400;
const DRAFT = String.raw`.*/\.[0-9a-f]{16}\.part`;
const COPY = String.raw`\./[A-Za-z0-9_-]+/(scheduled|manual|upgrade|safety)/[0-9]{8}T[0-9]{6}Z-[0-9]+\.(json|snap)`;
const FIND = 'find . -regextype posix-extended';

/** Reads "SIZE PATH", newest first, and prints the drafts that a later attempt has sent again. */
const REPEATED = '{ dir = $2; sub("[^/]*$", "", dir); if (seen[dir, $1]++) print $2 }';

/**
 * Reads "INODE ARRIVAL HOUR PATH" for the files of copies and "INODE" for all others, and prints the expired files.
 *
 * A node can write any name and content, but cannot choose the time of arrival. So it can expire no copy sooner than
 * the schedule would: all copies that arrived in the schedule's last period of an hour, day or week stay together.
 * A copy's own name can only extend its retention. Ages are counted from the newest copy, which therefore stays.
 */
const EXPIRED = `{ links[$1]++ }
NF == 4 && $2 <= now { inode[$4] = $1; arrival[$4] = $2 + 0; hour[$4] = $3 }
function isKept(cluster, time,   tier, period, newer, key, part) {
  for (tier in count) {
    period = int(time / tier)
    if (last[cluster, tier, period] != int(time / every)) continue
    newer = 0
    for (key in last) {
      split(key, part, SUBSEP)
      if (part[1] == cluster && part[2] == tier && part[3] + 0 > period) newer++
    }
    if (newer < count[tier]) return 1
  }
  return 0
}
END {
  count[3600] = hourly; count[86400] = daily; count[604800] = weekly
  for (file in arrival) {
    stem = substr(file, 1, length(file) - 5); time = arrival[file]; split(file, name, "/")
    if (file != stem ".json" || !((stem ".snap") in arrival)) continue
    if (time > newest[name[1]]) newest[name[1]] = time
    # A late copy has the date of its upload, and a hard link that of another file.
    if (name[2] != "scheduled" || index(name[3], hour[file]) != 1 || links[inode[file]] > 1) continue
    onTime[stem] = 1
    for (tier in count) {
      key = name[1] SUBSEP tier SUBSEP int(time / tier)
      if (int(time / every) > last[key]) last[key] = int(time / every)
    }
  }
  for (file in arrival) {
    stem = substr(file, 1, length(file) - 5); time = arrival[file]; split(file, name, "/")
    if (file != stem ".json" && ((stem ".json") in arrival)) continue
    age = newest[name[1]] - time
    if (age <= 86400 || ((stem in onTime) ? isKept(name[1], time) : age <= longest)) continue
    print stem ".json"; print stem ".snap"
  }
}`;

/** @param dir of the copies. The script runs as its owner. */
export function expiryScript(dir: string, { every, keep }: Pick<SnapshotSchedule, 'every' | 'keep'>): string {
  const values = { every, ...keep, longest: Math.ceil(daysKept(keep) * DAY_S) };
  const variables = Object.entries(values).map(([name, value]) => `-v ${name}=${value}`);
  const audit = `./${AUDIT_ARCHIVE_DIR}*`;
  return `#!/bin/sh
set -eu
export LC_ALL=C TZ=UTC
cd ${quotedWord(dir)}
# A client chooses the mode of what it creates.
find . -maxdepth 3 -type d -user "$(id -u)" ! -perm 700 -exec chmod 700 {} ';'
find . -maxdepth 3 -type f -user "$(id -u)" ! -perm 400 -exec chmod 400 {} +
${FIND} -type f -regex '${DRAFT}' '(' -mmin +60 -o -links +1 -mmin +1 ')' -delete
${FIND} -type f -regex '[A-Za-z0-9_./-]+' -regex '${DRAFT}' -mmin +2 -printf '%Ts %s %p\\n' |
  sort -rn | cut -d ' ' -f 2,3 | awk ${quotedWord(REPEATED)} | xargs -r rm -f --
find . -type f -path '${audit}' -mmin +${(AUDIT_RETENTION_DAYS * DAY_S) / 60} -delete
${FIND} -type f ! -regex '${DRAFT}' \\
  '(' ! -path '${audit}' -regex '${COPY}' -printf '%i %Ts %TY%Tm%TdT%TH %P\\n' -o -printf '%i\\n' ')' |
  awk -v now="$(date +%s)" ${variables.join(' ')} ${quotedWord(EXPIRED)} | xargs -r rm -fv --
`;
}

/** The units that run the script at this path. */
export function expiryUnits(user: string, script: string) {
  const description = `[Unit]\nDescription=Delete the expired backups of ${user}\n`;
  return {
    service: `${description}\n[Service]\nType=oneshot\nUser=${user}\nNoNewPrivileges=yes\nExecStart=/bin/sh ${script}\n`,
    timer: `${description}\n[Timer]\nOnCalendar=*:0/10\n\n[Install]\nWantedBy=timers.target\n`,
  };
}
