import { isRecord, type JsonRecord, stringField } from '../value/json.js';
import { remembered } from '../value/remembered.js';

/** Attributes that hold a secret by their nature, whatever the type of the resource. */
const OF_ANY_TYPE = new Set([
  'private_key',
  'private_key_pem',
  'private_key_openssh',
  'private_key_pem_pkcs8',
  'secret_string',
  'secret_binary',
]);

/** The same by resource type. */
const BY_TYPE: Readonly<Record<string, readonly string[]>> = {
  aws_secretsmanager_secret_version: ['secret_string', 'secret_binary', 'secret_string_wo'],
  aws_ssm_parameter: ['value', 'value_wo'],
  aws_iam_access_key: ['secret', 'ses_smtp_password_v4', 'encrypted_secret'],
  aws_db_instance: ['password', 'password_wo'],
  aws_rds_cluster: ['master_password', 'master_password_wo'],
  aws_kms_ciphertext: ['plaintext'],
  aws_kms_external_key: ['key_material_base64'],
  random_password: ['result', 'bcrypt_hash'],
  tls_private_key: ['private_key_pem', 'private_key_openssh', 'private_key_pem_pkcs8'],
  vault_generic_secret: ['data_json'],
  vault_kv_secret_v2: ['data_json'],
  vault_token: ['client_token'],
  vault_approle_auth_backend_role_secret_id: ['secret_id'],
  kubernetes_secret: ['data', 'binary_data'],
  kubernetes_secret_v1: ['data', 'binary_data'],
  local_sensitive_file: ['content', 'content_base64'],
  azurerm_key_vault_secret: ['value', 'value_wo'],
  google_secret_manager_secret_version: ['secret_data', 'secret_data_wo'],
  github_actions_secret: ['plaintext_value', 'encrypted_value'],
  github_actions_organization_secret: ['plaintext_value', 'encrypted_value'],
  github_actions_environment_secret: ['plaintext_value', 'encrypted_value'],
  github_dependabot_secret: ['plaintext_value', 'encrypted_value'],
};

/** Names that say that a value is secret, as the last part of an attribute's path. */
const SOUNDS_SECRET =
  /(?:^|[_.-])(?:passw(?:or)?d|pass_?phrase|passwd|passcode|secret|secret_?key|private_?key|api_?key|access_?key|client_secret|(?:access|auth|api|bearer|session|refresh|root|client|bootstrap)_?token|token|credentials?|shared_key|connection_string|unseal_keys?|recovery_keys?|kube_?config|kube_admin_config|protected_settings|secret_data|key_material|sas_ur[il])(?:_wo|_base64|_pem|_raw|_json)?$/i;

/**
 * Names of keys that providers mark as sensitive. Plans of Terraform 0.12 to 0.14 mark nothing, so that names must do.
 */
const NAMES_KEY =
  /(?:^|_)(?:(?:raw|preshared|pre_shared|encryption|encrypted|client|signing|master|account|storage|authorization|auth|function|workspace|instrumentation|ingestion|hmac|mac|admin|host|service|license|application|app|sas)_key|(?:primary|secondary)_(?:\w{1,20}_)?key|psk)(?:_raw|_rsa|_base64|_\d)?$/;

/**
 * The same for names that people choose: of environment variables, settings and parameters (`PGPASSWORD`,
 * `DB_PASSWORD_2`, `SECRET_KEY_BASE`, `ConnectionStrings__Main`).
 */
const CHOSEN_NAME =
  /(?:passw(?:or)?d|passphrase|(?:^|[_.:/-])(?:pass|pwd|salt)|secret|token|credentials?|(?:api|private|access|encryption|signing|master|shared|auth|account|storage|license|hmac|jwt|deploy|webhook)[_-]?key|connection[_-]?strings?(?:__?\w{1,60})?|(?:unseal|recovery)[_-]?keys?)(?:[_-]?(?:\d|key|base|value|string|text|plain|b64|pem|old|new|current|previous|primary|secondary|prod|production|staging|dev|test))*$/i;

/**
 * Names that say which secret is meant, and not what it is: `auth.existingSecret`, `secretName`, `passwordSecretRef`,
 * `auth.secretKeys.adminPasswordKey`.
 */
const NAMES_REFERENCE =
  /existing_?secret|secret_?(?:name|ref|reference|arn|path|version|key_?ref)s?$|secret_?keys?\.|pull_?secrets?$|(?:password|token|credentials?)_?(?:file|path|ref|name)$|password_?secret$/i;

/** Maps whose keys the user chooses: variables of functions and containers, settings of applications. */
const CHOSEN_KEYS =
  /^(?:(?:\w+_)?variables|(?:\w+_)?environment|env(?:_vars?)?|app_settings|settings|config(?:_vars)?|parameters|default_arguments|metadata|data|values)$/i;

const CAMEL = /([a-z0-9])([A-Z])/g;

/** References to a secret, which are not secret: names of variables, URLs, paths, names of stored secrets, variables, placeholders. */
const REFERENCE =
  /^(?:[A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+$|https?:\/\/|projects\/|ssm:|vault:|op:\/\/|@Microsoft\.KeyVault|[$%]\{|\{\{|\$\(|\$[A-Z_]+$|<[^>]*>$|\.{0,2}(?:\/[a-z_][a-z0-9_.-]*)+\/?$)/;

/** Ids that clouds assign: `vpc-0a1b2c3d`, ARNs. Providers mark some of them, but they are not secrets elsewhere. */
const IDENTIFIER = /^(?:arn:[a-z-]+:|[a-z]+-(?=\d*[a-f])(?:[0-9a-f]{8}|[0-9a-f]{17})$)/;

/** Words that are not secret, even in places that are marked as sensitive. */
const HARMLESS = new Set(' true false null none yes no on off default enabled disabled required optional'.split(' '));

/** True for an attribute that is known to hold a secret by its resource type. */
export function isSensitiveAttribute(type: string, attribute: string): boolean {
  return OF_ANY_TYPE.has(attribute) || (Object.hasOwn(BY_TYPE, type) && BY_TYPE[type]?.includes(attribute) === true);
}

/** True for an attribute or key whose name sounds secret. Its value is masked only if it is text, no number or flag. */
export const soundsSecret = remembered((name): boolean => {
  const plain = name.replace(CAMEL, '$1_$2');
  if (NAMES_REFERENCE.test(plain)) return false;
  // Providers name attributes in lower case; a capital letter shows that a user chose the name.
  return SOUNDS_SECRET.test(plain) || NAMES_KEY.test(name) || (name !== name.toLowerCase() && CHOSEN_NAME.test(plain));
});

/** True for the name of a variable, setting or parameter that holds a secret. */
export const namesSecret = remembered((name): boolean => {
  const plain = name.replace(CAMEL, '$1_$2');
  return soundsSecret(name) || (CHOSEN_NAME.test(plain) && !NAMES_REFERENCE.test(plain));
});

/**
 * True for a name and a value that say where a secret is kept: `secretName: web-tls`, `secretKey: DB_PASSWORD`, and
 * `secretKey: password`, as manifests of Kubernetes have it.
 */
export function namesReference(name: string, value: string): boolean {
  if (NAMES_REFERENCE.test(name.replace(CAMEL, '$1_$2')) || VARIABLE.test(value)) return true;
  return name === 'secretKey' && /^[a-z]+(?:[-_.][a-z]+)*$/.test(value);
}

const VARIABLE = /^[A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+$/;

/** True for a map whose keys are names that the user chose, whatever their case. */
export const hasChosenKeys = remembered((name): boolean => CHOSEN_KEYS.test(name));

/**
 * True for a value whose name says that it is secret, or that it is a key when it looks like one.
 *
 * @param parent - name of the block or map that holds the value
 */
export function holdsSecret(name: string, value: string, parent: string): boolean {
  if (hasChosenKeys(parent) ? namesSecret(name) : soundsSecret(name))
    return !isNameOfSecret(name, value) && !isIdentifier(value);
  return value.length >= 20 && KEY.test(name) && !PUBLIC_KEY.test(name) && RANDOM.test(value) && !isReference(value);
}

const KEY = /_(?:key|raw|pass)$/;

/** Keys that are names, places or public. */
const PUBLIC_KEY = /(?:public|ssh|kms|crypto|s3|object|file|file_?name|managed)_key$/;

/** Capitals, small letters and digits without a blank: no word, no path in small letters, no id of a cloud. */
const RANDOM = /^(?=.*[a-z])(?=.*[A-Z])(?=.*\d)[A-Za-z0-9+/=_~.-]+$/;

/** `pg-credentials` for `secret`: the name of a stored secret. */
function isNameOfSecret(name: string, value: string): boolean {
  return /(?:secret|credential)s?$/i.test(name) && NAME_OF_SECRET.test(value);
}

const NAME_OF_SECRET =
  /^(?=.*(?:^|[-.])(?:secrets?|creds?|credentials?|tokens?|passwords?|keys?|tls|certs?|auth|config)(?:$|[-.]))[a-z][a-z0-9]*(?:[-.][a-z0-9]+)+$/;

/** True for words that are never a secret. */
export function isHarmless(text: string): boolean {
  return HARMLESS.has(text) || HARMLESS.has(text.toLowerCase());
}

/** True for an id that a cloud assigned. */
export function isIdentifier(text: string): boolean {
  return IDENTIFIER.test(text);
}

/** True for texts that only refer to a secret, and for words and ids that are not secret. */
export function isReference(text: string): boolean {
  return isHarmless(text) || isIdentifier(text) || REFERENCE.test(text);
}

/** Attributes that hold the name, and those that hold the value, where a list of variables is written as objects. */
const NAMES = ['name', 'key', 'Name', 'Key', 'variable', 'parameter_key', 'ParameterKey', 'OptionName', 'header_name'];
const VALUES = new Set([
  ...['value', 'Value', 'string_value', 'stringValue', 'parameter_value', 'ParameterValue', 'OptionValue'],
  ...['plaintext_value', 'default_value', 'header_value'],
]);

/** The name that belongs to a value, as in `{"name": "DB_PASSWORD", "value": "…"}`; undefined if it sounds harmless. */
export function secretNameBeside(record: JsonRecord, key: string): string | undefined {
  if (!VALUES.has(key)) return undefined;
  for (const candidate of NAMES) {
    const name = stringField(record, candidate);
    if (name === undefined) continue;
    const value = record[key];
    return namesSecret(name) && !(typeof value === 'string' && isNameOfSecret(name, value)) ? name : undefined;
  }
  return undefined;
}

/** True for a list item that is a command-line option such as `--password`: the next item is its secret value. */
export function isSecretOption(item: unknown): boolean {
  return typeof item === 'string' && item.startsWith('-') && /^--?[A-Za-z][\w.-]*$/.test(item) && namesSecret(item);
}

/** True for a parameter without encryption. It is not a secret, although providers mark the value of every parameter. */
export function isPlainParameter(type: string, values: unknown): boolean {
  return type === 'aws_ssm_parameter' && isRecord(values) && values['type'] !== 'SecureString';
}

/** True for the resource that `checkIssuerBefore` declares. */
export function isIssuerCheck(type: string, values: unknown): boolean {
  return type === 'vault_generic_endpoint' && stringField(values, 'path') === 'auth/issuer-check/config';
}
