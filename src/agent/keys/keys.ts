import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject, randomBytes, sign } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { writeDurably } from '../../lib/atomic-file.js';
import type { AgentHome } from '../home.js';

const DOOR_LIFETIME_MS = 10 * 365 * 24 * 3_600_000;

/** Creates the machine's own keys at its first boot. The private keys never leave this directory. */
export function ensureKeys(home: AgentHome, machineId: string): void {
  if (!existsSync(home.tls.key)) writeDurably(home.tls.key, pem(newKey()), home.engineReads);
  if (!existsSync(home.tls.doorCertificate)) makeDoor(home, machineId);
}

/** A certificate request for the machine's key. The signer uses only the public key in it and ignores the subject. */
export function certificateRequest(home: AgentHome, machineId: string): string {
  return requestOver(createPrivateKey(readFileSync(home.tls.key)), machineId);
}

/**
 * Creates the key pair for this node's closed listener. That listener trusts only this self-signed certificate, so that
 * nobody but this agent can initialize the engine or let it join.
 */
function makeDoor(home: AgentHome, machineId: string): void {
  const key = newKey();
  writeDurably(home.tls.doorKey, pem(key));
  writeDurably(home.tls.doorCertificate, selfSigned(key, `door of ${machineId}`, DOOR_LIFETIME_MS), home.engineReads);
}

function newKey(): KeyObject {
  return generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey;
}

function pem(key: KeyObject): string {
  return key.export({ type: 'pkcs8', format: 'pem' }).toString();
}

// ASN.1 DER, as far as certificate requests and certificates need it.

const UTC_TIME_ENDS = 2050;

function value(tag: number, ...contents: readonly Buffer[]): Buffer {
  const content = Buffer.concat(contents);
  return Buffer.concat([Buffer.from([tag]), length(content.length), content]);
}

function length(bytes: number): Buffer {
  if (bytes < 0x80) return Buffer.from([bytes]);
  const digits = bytes.toString(16);
  const big = Buffer.from(digits.length % 2 ? `0${digits}` : digits, 'hex');
  return Buffer.concat([Buffer.from([0x80 | big.length]), big]);
}

const sequence = (...parts: readonly Buffer[]): Buffer => value(0x30, ...parts);
const set = (...parts: readonly Buffer[]): Buffer => value(0x31, ...parts);
const text = (content: string): Buffer => value(0x0c, Buffer.from(content));
const octets = (content: Buffer): Buffer => value(0x04, content);
const bits = (content: Buffer): Buffer => value(0x03, Buffer.from([0]), content);
/** Values in a context-specific tag, which ASN.1 writes as `[number]`. */
const tagged = (number: number, ...parts: readonly Buffer[]): Buffer => value(0xa0 | number, ...parts);

/** A non-negative integer from big-endian bytes. */
function integer(content: Buffer): Buffer {
  const first = content.findIndex((byte) => byte !== 0);
  const digits = first < 0 ? Buffer.from([0]) : content.subarray(first);
  return value(0x02, (digits[0] ?? 0) & 0x80 ? Buffer.concat([Buffer.from([0]), digits]) : digits);
}

/** An object identifier, as `1.2.840.10045.4.3.2`. */
function identifier(dotted: string): Buffer {
  const [first = 0, second = 0, ...rest] = dotted.split('.').map(Number);
  return value(0x06, Buffer.from([first * 40 + second, ...rest.flatMap(base128)]));
}

function base128(number: number): number[] {
  const digits = [number & 0x7f];
  for (let rest = number >>> 7; rest > 0; rest >>>= 7) digits.unshift((rest & 0x7f) | 0x80);
  return digits;
}

/** A time in whole seconds: UTCTime before 2050, GeneralizedTime from then on (RFC 5280, 4.1.2.5). */
function time(moment: Date): Buffer {
  const digits = `${moment.toISOString().replace(/[-:T]|\.\d+Z/g, '')}Z`;
  const short = moment.getUTCFullYear() < UTC_TIME_ENDS;
  return value(short ? 0x17 : 0x18, Buffer.from(short ? digits.slice(2) : digits));
}

const ECDSA_WITH_SHA256 = sequence(identifier('1.2.840.10045.4.3.2'));
const SHA256_WITH_RSA = sequence(identifier('1.2.840.113549.1.1.11'), value(0x05));
const algorithmOf = (key: KeyObject) => (key.asymmetricKeyType === 'rsa' ? SHA256_WITH_RSA : ECDSA_WITH_SHA256);
const COMMON_NAME = identifier('2.5.4.3');
const EXTENDED_KEY_USAGE = identifier('2.5.29.37');
const PURPOSES = { client: identifier('1.3.6.1.5.5.7.3.2'), server: identifier('1.3.6.1.5.5.7.3.1') };
/** Certificates begin this long before they are made, so that they are valid for a clock that is a little behind. */
const BEGINS_BEFORE_MS = 300_000;

/**
 * A PKCS #10 certificate request for this P-256 key.
 *
 * This and the certificate below are encoded without a library, which would cost every agent 6 MB of memory and a tenth
 * of a second at its machine's first boot.
 */
function requestOver(key: KeyObject, commonName: string): string {
  const noAttributes = tagged(0);
  const version = integer(Buffer.from([0]));
  return signed('CERTIFICATE REQUEST', sequence(version, nameOf(commonName), publicHalf(key), noAttributes), key);
}

/** A self-signed certificate for a P-256 or RSA key. */
export function selfSigned(
  key: KeyObject,
  commonName: string,
  lifetimeMs: number,
  purpose: keyof typeof PURPOSES = 'client',
): string {
  const now = Date.now();
  const v3 = tagged(0, integer(Buffer.from([2])));
  // RFC 5280, 4.1.2.2: positive, 20 octets at most.
  const serial = integer(randomBytes(16));
  const name = nameOf(commonName);
  const life = sequence(time(new Date(now - BEGINS_BEFORE_MS)), time(new Date(now + lifetimeMs)));
  const usage = sequence(EXTENDED_KEY_USAGE, octets(sequence(PURPOSES[purpose])));
  const extensions = tagged(3, sequence(usage));
  const content = sequence(v3, serial, algorithmOf(key), name, life, name, publicHalf(key), extensions);
  return signed('CERTIFICATE', content, key);
}

function signed(kind: string, content: Buffer, key: KeyObject): string {
  const whole = sequence(content, algorithmOf(key), bits(sign('sha256', content, key)));
  const lines = whole.toString('base64').match(/.{1,64}/g) ?? [];
  return [`-----BEGIN ${kind}-----`, ...lines, `-----END ${kind}-----`, ''].join('\n');
}

function nameOf(commonName: string): Buffer {
  return sequence(set(sequence(COMMON_NAME, text(commonName))));
}

function publicHalf(key: KeyObject): Buffer {
  return createPublicKey(key).export({ type: 'spki', format: 'der' });
}
