import { isEverywhere, parseRange } from '../../../schema/index.js';
import type { Condition, Statement } from './policy.js';

/**
 * Condition keys that restrict who sends a request, or from where. With a fixed value for one of them, a statement for
 * everybody is not public. These are the keys that Amazon S3 documents for what it calls public, and their equivalents
 * for other services.
 */
const CLOSING = new Set([
  'aws:sourcearn',
  'aws:sourceaccount',
  'aws:sourceowner',
  'aws:sourceorgid',
  'aws:sourceorgpaths',
  'aws:sourcevpc',
  'aws:sourcevpce',
  'aws:principalaccount',
  'aws:principalarn',
  'aws:principalorgid',
  'aws:principalorgpaths',
  'aws:principalservicename',
  'aws:userid',
  's3:dataaccesspointaccount',
  's3:dataaccesspointarn',
  's3:x-amz-server-side-encryption-aws-kms-key-id',
  'kms:calleraccount',
]);

/** True for a statement of a resource policy that allows access to everybody, with or without an AWS account. */
export function isForEverybody({ allows, namesPrincipals, principals, conditions }: Statement): boolean {
  if (!allows || !namesPrincipals) return false;
  if (principals.match.some((text) => ANYBODYS_LOGIN.test(text))) return !conditions.some(namesSubject);
  // "Everybody except A" counts as everybody.
  if (!principals.except && !principals.match.includes('*')) return false;
  return !conditions.some(closes);
}

/** True for a statement that only applies to callers from private address ranges. */
export function isForPrivateAddresses({ conditions }: Statement): boolean {
  const isPrivate = (text: string) => {
    const range = parseRange(text);
    return range?.family === 4 && PRIVATE.some((one) => one && one.low <= range.low && range.high <= one.high);
  };
  return conditions.some(
    ({ operator, key, values }) => operator === 'ipaddress' && key === 'aws:sourceip' && values.every(isPrivate),
  );
}

const PRIVATE = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'].map(parseRange);

/** Services that vouch for everybody who has an account there: any repository of GitHub, for example. */
const ANYBODYS_LOGIN = /^Federated:.*(?:token\.actions\.githubusercontent\.com|gitlab\.com|app\.terraform\.io)$/;

/** True for a condition that says which repository or workspace may come. */
function namesSubject({ operator, key, values }: Condition): boolean {
  const names = /:(?:sub|repository|repository_owner|repository_id|project_path|terraform_organization_name)$/.test(
    key,
  );
  return names && !operator.includes('not') && !values.some((text) => /^(?:repo:)?\*/.test(text));
}

function closes({ operator, key, values }: Condition): boolean {
  if (operator.includes('not') || operator.startsWith('null') || values.includes('*')) return false;
  if (key !== 'aws:sourceip') return CLOSING.has(key);
  return !values.some((text) => {
    const range = parseRange(text);
    return range !== undefined && isEverywhere(range);
  });
}
