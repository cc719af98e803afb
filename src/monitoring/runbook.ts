import { type Alert, alerts } from './alerts.js';

export const RUNBOOK_FILE = 'runbook.md';

const STATUS = ['status', 'shows the cause and its fix'] as const;
const MOUNT = ['status', 'shows the mount and the error'] as const;
const REPAIR = ['status', 'shows which node is missing, and why'] as const;
const RENEW = ['certs renew', 'renews it'] as const;
const LOGS = ['logs', "shows the engine's errors"] as const;

/** The command to begin with, and what it does, for each alert that has a better one than {@link STATUS}. */
const COMMANDS: Readonly<Record<string, readonly [command: string, effect: string]>> = {
  QuorateNoSpareNode: REPAIR,
  QuorateBelowDesign: REPAIR,
  QuorateLeadershipUnstable: ['logs', 'shows which peer each node has missed'],
  QuorateNotWatched: ['monitor --out DIR', 'writes the list of machines again'],
  QuorateCertificateEnding: RENEW,
  QuorateNamesCertificateEnding: RENEW,
  QuorateRevocationsFailing: MOUNT,
  QuorateRotationsFailing: MOUNT,
  QuorateCrlStale: MOUNT,
  QuoratePeriodicTaskFailing: MOUNT,
  QuorateLoginsRefused: MOUNT,
  QuorateRequestsFailing: LOGS,
  QuorateLeasesGrowing: ['logs --audit --since 10m --path "auth/*"', 'shows who logs in'],
  QuorateEngineUnsupported: ['upgrade', 'proposes a release'],
};

/** What an alert means, and the command to begin with. */
export function descriptionOf({ name, meaning }: Alert, environment: string): string {
  const [command, effect] = COMMANDS[name] ?? STATUS;
  const [words, ...options] = command.split(/ (?=--)/);
  return `${meaning} \`${['npx quorate', words, environment, ...options].join(' ')}\` ${effect}.`;
}

/** A page with a section for each alert. @param manual the directory `docs`, relative to the page */
export function runbook(environment: string, manual: string): string {
  const sections = alerts(environment).map((alert) => {
    const { name, severity, during, guide } = alert;
    return `## ${name}

*${withPlaceholders(alert.summary)}* (${severity}, after ${during}).

${withPlaceholders(descriptionOf(alert, environment))}
[The guide](${manual}/guides/${guide}) has the details.
`;
  });
  return ['# Alerts\n', ...sections].join('\n');
}

/** Replaces what Prometheus fills in by a word in capitals. */
function withPlaceholders(template: string): string {
  return template.replace(/\{\{ \$(?:labels\.)?(\w+)[^}]*\}\}/g, (_, word: string) => word.toUpperCase());
}
