import { stringify } from 'yaml';
import type { ReleaseData } from '../schema/index.js';
import { alerts, recordings } from './alerts.js';
import { descriptionOf } from './runbook.js';
import { jobOf } from './scrape.js';

/**
 * Recording rules and alerts of an environment, as a file of rules for Prometheus.
 *
 * @param runbook where people read the page with a section for each alert: a URL, or its path
 * @param releases decides which releases raise an alert; by default the data of the package
 */
export function alertRules(environment: string, runbook: string, releases?: ReleaseData): string {
  const recorded = Object.entries(recordings(environment)).map(([record, expr]) => ({ record, expr }));
  const raised = alerts(environment, releases).map((alert) => ({
    alert: alert.name,
    expr: alert.when,
    for: alert.during,
    labels: { severity: alert.severity, environment },
    annotations: {
      summary: alert.summary,
      description: descriptionOf(alert, environment),
      runbook_url: `${runbook}#${alert.name.toLowerCase()}`,
    },
  }));
  return stringify({ groups: [{ name: jobOf(environment), rules: [...recorded, ...raised] }] }, { lineWidth: 0 });
}
