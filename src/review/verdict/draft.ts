import type { SafeText } from '../mask/safe-text.js';
import type { Finding } from '../model.js';
import { CATALOGUE, type Code } from './catalogue.js';

/** A finding as a rule writes it. Severity and area come from the catalog. */
export interface Draft {
  readonly code: Code;
  readonly title: SafeText;
  readonly address?: SafeText;
  readonly detail?: SafeText;
  readonly fix?: SafeText;
}

/** Completes a draft with its severity and area. */
export function findingOf({ code, title, address, detail, fix }: Draft): Finding {
  const { severity, area } = CATALOGUE[code];
  return {
    code,
    severity,
    area,
    address: address ?? null,
    title,
    detail: detail ?? null,
    cure: fix ?? null,
    acknowledged: null,
  };
}
