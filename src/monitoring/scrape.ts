import { join } from 'node:path';
import { stringify } from 'yaml';
import { hostPortOf } from '../schema/index.js';

/** Names of the files that the configuration needs beside it. */
export const AUTHORITIES_FILE = 'ca.pem';
export const TARGETS_FILE = 'targets.json';
export const RULES_FILE = 'rules.yml';

/** How Prometheus asks a platform for the machines of an environment. */
export interface Discovery {
  /** The part of a scrape job that finds them, such as `ec2_sd_configs`. */
  readonly configs: Readonly<Record<string, unknown>>;
  /** Entries of `relabel_configs` that set the labels `node`, `slot` and `zone`. */
  readonly labels: readonly Readonly<Record<string, unknown>>[];
}

export interface ScrapeProps {
  readonly environment: string;
  /** Absolute path of the directory in which the files are. */
  readonly dir: string;
  /** Null: the machines are listed in a file. */
  readonly discovery: Discovery | null;
}

/** Name of the scrape job, by which the rules know its targets. */
export function jobOf(environment: string): string {
  return `quorate-${environment}`;
}

/** A configuration of Prometheus that scrapes all agents of an environment, also on machines that are made later. */
export function scrapeConfiguration({ environment, dir, discovery }: ScrapeProps): string {
  // Machines on this host are scraped from here, others from a computer in their network, to which files are copied.
  const at = (file: string) => (discovery ? file : join(dir, file));
  const job = {
    job_name: jobOf(environment),
    scrape_interval: '15s',
    scheme: 'https',
    tls_config: { ca_file: at(AUTHORITIES_FILE) },
    ...(discovery?.configs ?? { file_sd_configs: [{ files: [at(TARGETS_FILE)] }] }),
    relabel_configs: [{ target_label: 'environment', replacement: environment }, ...(discovery?.labels ?? [])],
  };
  const configuration = { global: { evaluation_interval: '15s' }, rule_files: [at(RULES_FILE)], scrape_configs: [job] };
  return `${explanation(environment)}${stringify(configuration, { lineWidth: 0 })}`;
}

const explanation = (environment: string) => `# Written by \`quorate monitor ${environment}\`.
# For a Prometheus that runs already, copy the entries of rule_files and scrape_configs into its configuration. The rules
# need the name of the job.
`;

/** A machine whose agent is scraped. */
export interface Target {
  /** Id of the machine. */
  readonly node: string;
  readonly address: string;
  readonly slot: string;
  readonly zone: string;
}

/** The targets in the format of Prometheus's file discovery. */
export function targetList(targets: readonly Target[]): string {
  const entries = targets.map(({ address, ...labels }) => ({ targets: [hostPortOf(address, 'probe')], labels }));
  return `${JSON.stringify(entries, null, 2)}\n`;
}

/** Selects the series of one environment, because several may be in the same Prometheus. */
export function selectors(environment: string) {
  return {
    of: (metric: string, more = '') => `${metric}{environment="${environment}"${more}}`,
    up: `up{job="${jobOf(environment)}"}`,
  };
}
