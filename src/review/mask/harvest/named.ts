import { decoded, parseEmbedded } from '../../value/embedded.js';
import { field, isRecord, stringField } from '../../value/json.js';
import type { Mark } from '../../value/marks.js';
import { assignedSecrets } from '../assignments.js';
import {
  holdsSecret,
  isIssuerCheck,
  isPlainParameter,
  isReference,
  isSecretOption,
  isSensitiveAttribute,
  secretNameBeside,
} from '../sensitive-attributes.js';
import type { Collector } from './collector.js';
import { hiddenInCopy, secretsInManifest, secretsInYaml } from './manifest.js';

/** Shortest text that counts as a secret only because of its name. */
const SHORTEST = 8;

/** The credentials of a URL: `postgres://user:password@host`. */
const IN_URL = /[a-z][a-z0-9+.-]{1,20}:\/\/[^\s/:@"']{0,200}:([^\s/@"']{1,200})@/g;

/** Collects the values of one object that its provider or a user marked. */
export function harvestMarked(type: string, values: unknown, marks: Mark, into: Collector): void {
  if (isPlainParameter(type, values)) return;
  if (!isRecord(marks)) {
    into.addMarked(values, marks);
    return;
  }
  for (const key of Object.keys(marks)) {
    if (key === 'data_json' && checksOnlyIssuer(type, values)) continue;
    const hidden = marks[key] === true ? hiddenInCopy(values, key, marks) : undefined;
    if (hidden === undefined) into.addMarked(field(values, key), marks[key]);
    else into.add(hidden);
  }
}

/** The provider marks all that is written, but a reviewer has to see the issuer and its CA in the login that trusts them. */
function checksOnlyIssuer(type: string, values: unknown): boolean {
  if (!isIssuerCheck(type, values)) return false;
  const written = parseEmbedded(stringField(values, 'data_json') ?? '');
  return isRecord(written) && Object.keys(written).every((key) => /^oidc_discovery_(?:url|ca_pem)$/.test(key));
}

/** Collects secrets from attributes that hold one by type or by name, whether or not the provider marked them. */
export function harvestNamed(type: string, values: unknown, into: Collector): void {
  if (!isRecord(values)) return;
  for (const key of Object.keys(values)) {
    const value = values[key];
    if (value === null || typeof value === 'boolean' || typeof value === 'number') continue;
    if (isSensitiveAttribute(type, key) && !isPlainParameter(type, values)) into.add(value);
    else if (secretNameBeside(values, key) === undefined) walk(key, value, into);
    else addNamed(value, into);
  }
}

/** @param parent - name of the block or map that holds the value */
function walk(key: string, value: unknown, into: Collector, parent = ''): void {
  if (typeof value === 'string') {
    if (holdsSecret(key, value, parent)) addNamed(value, into);
    else walkText(value, into);
  } else if (Array.isArray(value)) {
    value.forEach((item, index) => {
      if (isSecretOption(value[index - 1])) addNamed(item, into);
      else walk(key, item, into, parent);
    });
  } else if (isRecord(value)) {
    into.add(secretsInManifest(value));
    for (const child of Object.keys(value)) {
      if (secretNameBeside(value, child) === undefined) walk(child, value[child], into, key);
      else addNamed(value[child], into);
    }
  }
}

/** Collects the secrets inside a text: in JSON, base64, assignments of scripts, and URLs with credentials. */
function walkText(text: string, into: Collector): void {
  if (text.length < SHORTEST) return;
  const document = decoded(text) ?? text;
  const json = parseEmbedded(document);
  if (json !== undefined) {
    walk('', json, into);
    return;
  }
  for (const secret of [...assignedSecrets(document), ...secretsInYaml(document)]) addNamed(secret, into);
  if (document.includes('://')) for (const [, password] of document.matchAll(IN_URL)) addNamed(password, into);
}

function addNamed(value: unknown, into: Collector): void {
  if (typeof value !== 'string') into.add(value);
  else if (value.length >= SHORTEST && !isReference(value)) into.add(value);
}
