// What users have set up in the engine, and what depends on the leader or on one node.
import { nodeUrlProblems, sealedNamespaces, unreadProblems } from '../../../cluster/index.js';
import type { Check } from '../check.js';
import { CLUSTER, okUnless } from '../finding.js';

export const namespaces: Check<'details'> = {
  name: 'namespaces',
  observes: 'details',
  run: (observed) =>
    sealedNamespaces(observed.namespaces).map((text) => ({ ...text, severity: 'error', subject: CLUSTER })),
};

/** URLs that clients keep, and that point to one node. */
export const nodeUrls: Check<'details'> = {
  name: 'node URL',
  observes: 'details',
  run({ spec, urls, hasAllUrls }) {
    const found = [...nodeUrlProblems(spec, urls), ...(hasAllUrls ? unreadProblems(urls.unread) : [])];
    return okUnless(found.map((text) => ({ ...text, severity: 'notice', subject: CLUSTER })));
  },
};

export const CHECKS = [namespaces, nodeUrls];
