/** Shown instead of a masked part of a text. */
export const MASKED = '(masked)';

/**
 * Patterns of texts that are secret wherever they appear, whether or not anybody marked them.
 *
 * Engine tokens (`hvs.`, `hvb.`, `hvr.` and the older `s.`, `b.`, `r.`), PEM blocks and PGP messages (also if they are
 * cut off or have escaped line breaks, but no public keys and certificates), keys of clouds and code hosts, JSON web
 * tokens, bearer headers, credentials in URLs.
 */
const SHAPES: readonly RegExp[] = [
  /hv[sbr]\.[A-Za-z0-9_-]{6,}/,
  /(?<![A-Za-z0-9_.-])[sbr]\.[A-Za-z0-9]{24,}(?:\.[A-Za-z0-9]+)?(?![A-Za-z0-9.-])/,
  /-----BEGIN (?!(?:PGP PUBLIC KEY BLOCK|(?:RSA |EC )?PUBLIC KEY|CERTIFICATE(?: REQUEST)?|X509 CRL)-----)[A-Z0-9 ]{3,40}-----[\s\S]*?(?:-----END [A-Z0-9 ]{3,40}-----|$)/,
  /\b(?:AKIA|ASIA|ABIA|ACCA)[A-Z0-9]{16}\b/,
  /\bAIza[A-Za-z0-9_-]{35}/,
  /\bya29\.[A-Za-z0-9_-]{20,}/,
  /\bgh[pousr]_[A-Za-z0-9]{30,}/,
  /\bgithub_pat_[A-Za-z0-9_]{40,}/,
  /\bglpat-[A-Za-z0-9_-]{20,}/,
  /\bxox[abeprs]-[A-Za-z0-9-]{10,}/,
  /\b[sr]k_(?:live|test)_[A-Za-z0-9]{16,}/,
  /\bnpm_[A-Za-z0-9]{36}\b/,
  /\b(?:AccountKey|SharedAccessKey)=[A-Za-z0-9+/=]{20,}/,
  /\b(?:wcBMA|wcDMA|wcFMA|hQEMA|hQIMA|hQGMA|wV4D|hF4D)[A-Za-z0-9+/]{60,}={0,2}/,
  // An English word after "Basic" or "Bearer" is not a token. Tokens have a digit, padding, or capitals after lower case.
  /(?<=\b(?:Bearer|Basic)\s{1,4})(?=[A-Za-z._~+/-]*[0-9=]|[A-Z]*[a-z]+[A-Z])[A-Za-z0-9._~+/=-]{8,}/,
  /(?<=\bhooks\.slack\.com\/(?:services|workflows)\/)[A-Za-z0-9/]{20,}/,
  // The database engine puts the password in place of `{{password}}`.
  // Passwords are often not encoded, so one ends at the URL's last `@`. In `host:8200/a@b` there is none.
  /(?<=[a-z][a-z0-9+.-]{1,20}:\/\/)(?!\[|git@)[^\s/:"']{0,200}:(?!\{\{password\}\}@|(?:\d{1,5}|\$\{[\w.]+\})(?:,[\w.:-]{1,200}){0,9}\/)(?:(?!:\/\/)[^\s"']){1,200}(?=@)/,
  // MySQL's data source names have no scheme: `user:password@tcp(host)/`.
  /(?<=[\w}]:)(?!\/\/|\{\{password\}\}@)[^\s"]{1,200}(?=@(?:tcp[46]?|unix)\()/,
];

const ANY = new RegExp(SHAPES.map((shape) => `(?:${shape.source})`).join('|'), 'g');

/** Quick first check: a text that matches a pattern above also matches this one. Most texts match neither. */
const HINT =
  /hv[sbr]\.|\b[sbr]\.[A-Za-z0-9]{24}|-----BEGIN|A(?:KIA|SIA|BIA|CCA|Iza)|ya29\.|gh[pousr]_|_pat_|glpat-|xox|k_(?:live|test)_|npm_|eyJ|Key=|wc[BDF]MA|hQ[EIG]MA|wV4D|hF4D|Bearer|Basic|hooks\.|:\/\/|@tcp|@unix/;

/** Masks everything that looks like a secret. */
export function maskShapes(text: string): string {
  return HINT.test(text) ? withoutWebTokens(text.replace(ANY, MASKED)) : text;
}

/** Parts of a name or token with dots between them. */
const DOTTED = /(?<![A-Za-z0-9_-])[A-Za-z0-9_-]+(?:\.[A-Za-z0-9_-]*)+/g;

/**
 * Masks JSON web tokens: `eyJ…`, payload, signature. A regular expression of all three would read on to the end of a text
 * from each `eyJ` in it.
 */
function withoutWebTokens(text: string): string {
  if (!text.includes('eyJ')) return text;
  return text.replace(DOTTED, (found) => {
    const parts = found.split('.');
    const shown: string[] = [];
    for (let index = 0; index < parts.length; index += 1) {
      const [header = '', payload = '', signature] = parts.slice(index, index + 3);
      const start = header.search(/\beyJ/);
      const isToken = start >= 0 && header.length - start > 10 && payload.length >= 8 && signature !== undefined;
      shown.push(isToken ? header.slice(0, start) + MASKED : header);
      if (isToken) index += 2;
    }
    return shown.join('.');
  });
}
