import { stringify } from 'yaml';
import type { ReleaseData } from '../schema/index.js';
import { alerts, recordings } from './alerts.js';
import { jobOf } from './scrape.js';

/**
 * Recording rules and alerts of an environment, as a file of rules for Prometheus.
 *
 * @param manual where people read the directory `docs`: a URL, or its path
 * @param releases decides which releases raise an alert; by default the data of the package
 */
export function alertRules(environment: string, manual: string, releases?: ReleaseData): string {
  const recorded = Object.entries(recordings(environment)).map(([record, expr]) => ({ record, expr }));
  const raised = alerts(environment, releases).map(({ name, severity, when, during, summary, meaning, guide }) => ({
    alert: name,
    expr: when,
    for: during,
    labels: { severity, environment },
    annotations: { summary, description: meaning, runbook_url: `${manual.replace(/\/+$/, '')}/guides/${guide}` },
  }));
  return stringify({ groups: [{ name: jobOf(environment), rules: [...recorded, ...raised] }] }, { lineWidth: 0 });
}
