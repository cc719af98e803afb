export { dashboard } from './dashboard.js';
export { alertRules } from './rules.js';
export { RUNBOOK_FILE, runbook } from './runbook.js';
export {
  AUTHORITIES_FILE,
  type Discovery,
  RULES_FILE,
  type ScrapeProps,
  scrapeConfiguration,
  TARGETS_FILE,
  type Target,
  targetList,
} from './scrape.js';
