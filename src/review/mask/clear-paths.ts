import { decoded, parseEmbedded } from '../value/embedded.js';
import { isRecord, type JsonRecord } from '../value/json.js';
import { type Mark, markOf } from '../value/marks.js';
import { showPath } from '../value/path.js';
import { assignedSecrets } from './assignments.js';
import type { Masker } from './masker.js';
import { type SafeText, say } from './safe-text.js';
import {
  hasChosenKeys,
  holdsSecret,
  isPlainParameter,
  isReference,
  isSecretOption,
  isSensitiveAttribute,
  secretNameBeside,
  soundsSecret,
} from './sensitive-attributes.js';

/** Shorter texts cannot be recognised as secrets. */
const SHORTEST = 6;

/**
 * Paths of one object where a secret appears in clear text: a known secret, a text that looks like one, or a value
 * whose name says that it is one. Searches JSON, base64 and documents, too.
 *
 * Attributes that a provider defines for secrets are not reported, because a secret belongs there.
 */
export function clearPaths(type: string, root: unknown, marks: Mark, masker: Masker): SafeText[] {
  const search = new Search(type, masker);
  search.walk(root, marks);
  return search.found;
}

class Search {
  readonly found: SafeText[] = [];
  /** Path of the value that is searched at the moment. */
  readonly #path: (string | number)[] = [];

  constructor(
    readonly type: string,
    readonly masker: Masker,
  ) {}

  walk(value: unknown, mark: Mark): void {
    if (mark === true) return;
    if (typeof value === 'string') {
      if (value.length >= SHORTEST) this.#text(value);
    } else if (Array.isArray(value)) {
      for (let index = 0; index < value.length; index += 1) {
        const item: unknown = value[index];
        this.#path.push(index);
        if (!isSecretOption(value[index - 1])) this.walk(item, markOf(mark, index));
        else if (isSecret(item)) this.#report();
        this.#path.pop();
      }
    } else if (isRecord(value)) this.#record(value, mark);
  }

  #record(record: JsonRecord, mark: Mark): void {
    const parent = this.#path.findLast((step) => typeof step === 'string') ?? '';
    if (BELONGS.test(parent)) return;
    for (const key of Object.keys(record)) {
      const value = record[key];
      if (this.#path.length === 0 && isSensitiveAttribute(this.type, key) && !isPlainParameter(this.type, record))
        continue;
      if (markOf(mark, key) === true) continue;
      const name = secretNameBeside(record, key);
      this.#path.push(key);
      if (name === undefined && !(typeof value === 'string' ? holdsSecret(key, value, parent) : soundsSecret(key)))
        this.walk(value, markOf(mark, key));
      else if ((name !== undefined || isChosen(key) || hasChosenKeys(parent)) && isSecret(value)) this.#report(name);
      this.#path.pop();
    }
  }

  #text(text: string): void {
    const document = decoded(text) ?? text;
    const before = this.found.length;
    const json = parseEmbedded(document);
    if (json !== undefined) this.walk(json, undefined);
    if (this.found.length > before) return;
    const isClear = this.masker.reveals(document) || (json === undefined && assignedSecrets(document).some(isAssigned));
    if (isClear) this.#report();
  }

  #report(name?: string): void {
    const path = showPath(this.#path, this.masker);
    this.found.push(name === undefined ? path : say`${path} (${this.masker.text(name)})`);
  }
}

/** Blocks that providers define for secrets; old plans have no marks for them. */
const BELONGS = /^(?:secrets?|secret_variables?|set_sensitive|secure_environment_variables|sensitive_\w+)$/;

/** True for keys that a user chose, such as names of variables. Providers name their attributes in lower case. */
function isChosen(key: string): boolean {
  return !/^[a-z0-9_]+$/.test(key);
}

function isSecret(value: unknown): boolean {
  return typeof value === 'string' && value.length >= SHORTEST && !isReference(value);
}

/** In a document, the name shows that a value is secret: short secrets count, too, but no switches or small numbers. */
function isAssigned(value: string): boolean {
  return !/^(?:true|false|null|none|yes|no|\d{1,5})$/i.test(value);
}
