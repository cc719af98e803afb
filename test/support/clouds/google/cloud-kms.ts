import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto';
import protobuf from 'protobufjs';
import type { Answer, Call, Json } from '../front.js';
import { refuse, type World } from './world.js';

/** The fields that engines use, with their numbers in google/cloud/kms/v1. */
const { root } = protobuf.parse(`syntax = "proto3";
message Request { string name = 1; bytes data = 2; }
message CryptoKey { string name = 1; int32 purpose = 3; }
message EncryptResponse { string name = 1; bytes ciphertext = 2; }
message TestRequest { string resource = 1; repeated string permissions = 2; }
message TestResponse { repeated string permissions = 1; }
message DecryptResponse { bytes plaintext = 1; }`);

const [OK, NOT_FOUND, PERMISSION_DENIED, FAILED_PRECONDITION] = ['0', '5', '7', '9'];
const PERMISSIONS: Readonly<Record<string, string>> = {
  GetCryptoKey: 'cloudkms.cryptoKeys.get',
  Encrypt: 'cloudkms.cryptoKeyVersions.useToEncrypt',
  Decrypt: 'cloudkms.cryptoKeyVersions.useToDecrypt',
};

/** Cloud KMS: by REST for Terraform, by gRPC for engines. Neither key rings nor keys are ever deleted. */
export function cloudKms(world: World, call: Call): Answer {
  if (call.path.startsWith('/google.')) return forEngines(world, call);
  const { method, query, json } = call;
  const [path = '', verb] = call.path.replace('/v1/', '').split(':');
  if (verb?.endsWith('IamPolicy')) return [200, world.policy(call, 'cloudkms.cryptoKeys', path, json.policy)];
  if (verb === 'testIamPermissions') {
    const permissions = json.permissions.filter((one: string) => world.may(call, one, path));
    return [200, permissions.length > 0 ? { permissions } : {}];
  }
  const isList = path.split('/').length % 2 === 1;
  const collection = path.split('/').at(isList ? -1 : -2);
  world.allow(
    call,
    `cloudkms.${collection}.${verb ?? { POST: 'create', PATCH: 'update' }[method] ?? (isList ? 'list' : 'get')}`,
    path,
  );
  if (collection === 'cryptoKeyVersions') {
    const { primary } = world.found(path.replace(/\/cryptoKeyVersions.*/, ''));
    return [
      200,
      verb === 'destroy' ? Object.assign(primary, { state: 'DESTROY_SCHEDULED' }) : { cryptoKeyVersions: [primary] },
    ];
  }
  if (method !== 'POST') return [200, Object.assign(world.found(path), json)];
  const name = `${path}/${query.get('keyRingId') ?? query.get('cryptoKeyId')}`;
  if (world.objects.has(name)) refuse(409, 'ALREADY_EXISTS', `${name} already exists.`);
  const key = {
    primary: { name: `${name}/cryptoKeyVersions/1`, state: 'ENABLED' },
    versionTemplate: { algorithm: 'GOOGLE_SYMMETRIC_ENCRYPTION', protectionLevel: 'SOFTWARE' },
  };
  return [200, world.objects.set(name, { ...json, name, ...(collection === 'cryptoKeys' && key) }).get(name)];
}

function forEngines(world: World, call: Call): Answer {
  const method = call.path.split('/').at(-1) ?? '';
  const { name, data } = root.lookupType('Request').decode(call.body.subarray(5)) as Json;
  const ending = (status: string, type?: string, message: Json = {}): Answer => {
    const encoded = type ? root.lookupType(type).encode(message).finish() : null;
    const length = Buffer.alloc(5);
    length.writeUInt32BE(encoded?.length ?? 0, 1);
    return [
      200,
      encoded ? Buffer.concat([length, encoded]) : '',
      { 'content-type': 'application/grpc', 'grpc-status': status },
    ];
  };
  if (method === 'TestIamPermissions') {
    const { permissions } = root.lookupType('TestRequest').decode(call.body.subarray(5)) as Json;
    return ending(OK, 'TestResponse', { permissions: permissions.filter((one: string) => world.may(call, one, name)) });
  }
  if (!world.may(call, PERMISSIONS[method] ?? method, name)) return ending(PERMISSION_DENIED);
  const primary = world.objects.get(name)?.primary;
  if (!primary) return ending(NOT_FOUND);
  if (method === 'GetCryptoKey') return ending(OK, 'CryptoKey', { name, purpose: 1 });
  if (primary.state !== 'ENABLED') return ending(FAILED_PRECONDITION);
  const key = createHash('sha256').update(primary.name).digest();
  if (method === 'Decrypt')
    return ending(OK, 'DecryptResponse', {
      plaintext: createDecipheriv('aes-256-ctr', key, data.subarray(0, 16)).update(data.subarray(16)),
    });
  const start = randomBytes(16);
  return ending(OK, 'EncryptResponse', {
    name: primary.name,
    ciphertext: Buffer.concat([start, createCipheriv('aes-256-ctr', key, start).update(data)]),
  });
}
