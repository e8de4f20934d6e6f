import {
  constants,
  createCipheriv,
  createDecipheriv,
  generateKeyPairSync,
  privateDecrypt,
  publicEncrypt,
  randomBytes,
} from 'node:crypto';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { ModelCheck } from './provider-models/model-check.ts';

type Fields = Readonly<Record<string, string>>;
type Reply = readonly [status: number, body: object];

/** A version of a key at Google and Azure, and a whole key at AWS. */
interface Version {
  readonly number: number;
  readonly secret: Buffer;
  isDisabled: boolean;
}

/** The key services of three clouds on loopback. It is also the authority that issues their access tokens. */
export interface KeyServices extends AsyncDisposable {
  readonly url: string;
  readonly googleKey: string;
  readonly azureKey: string;
  /** The JSON file of a service account whose tokens come from here. */
  readonly googleFile: string;
  /** The oldest first. The last one encrypts, and "alias/vault" at AWS points to it. */
  readonly versions: Version[];
  /** Rotates the key at Google and Azure, and moves the alias to a new key at AWS. */
  addVersion(): void;
  /** The actions that the nodes have no permission for. */
  forbidden: RegExp | undefined;
}

const GOOGLE_KEY = 'projects/shop/locations/global/keyRings/vault/cryptoKeys/root';
const TOKEN = 'of-the-node';
const PAIR = generateKeyPairSync('rsa', { modulusLength: 2048 });

export async function startKeyServices(): Promise<KeyServices> {
  const model = new ModelCheck('aws:kms', 'google:cloudkms.v1', 'azure:keys');
  const respond = (request: IncomingMessage, body: string): Reply => {
    const url = new URL(request.url ?? '/', services.url);
    if (url.pathname.endsWith('/token'))
      return [200, { access_token: TOKEN, expires_in: 3600, token_type: 'Bearer' }];
    const isAws = request.headers['x-amz-target'] !== undefined;
    if (!isAws && request.headers.authorization !== `Bearer ${TOKEN}`) return [401, {}];
    const fields = JSON.parse(body) as Fields;
    const service = url.pathname.startsWith('/v1/') ? google : azure;
    const reply = isAws ? aws(services, request, fields) : service(services, url, fields);
    model.check(request, body, { status: reply[0], body: reply[1] });
    return reply;
  };
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      const [status, reply] = respond(request, body);
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(reply));
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  let made = 0;
  const services: KeyServices = {
    url,
    googleKey: GOOGLE_KEY,
    azureKey: `${url}/keys/root`,
    googleFile: JSON.stringify({
      type: 'service_account',
      client_email: 'vault@shop.example',
      private_key: PAIR.privateKey.export({ type: 'pkcs8', format: 'pem' }),
      private_key_id: '1',
      token_uri: `${url}/token`,
    }),
    versions: [],
    addVersion() {
      services.versions.push({ number: ++made, secret: randomBytes(32), isDisabled: false });
    },
    forbidden: undefined,
    async [Symbol.asyncDispose]() {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
      model.verify();
    },
  };
  services.addVersion();
  return services;
}

/**
 * Encrypt and Decrypt, with the errors that their pages list: https://docs.aws.amazon.com/kms/latest/APIReference/.
 * Both return the ARN of the key, which for a multi-region key has the region of the request.
 */
function aws(
  { versions, forbidden }: KeyServices,
  { headers }: IncomingMessage,
  fields: Fields,
): Reply {
  const refused = (type: string): Reply => [400, { __type: `${type}Exception` }];
  const action = String(headers['x-amz-target']);
  if (forbidden?.test(action)) return refused('AccessDenied');
  const region = /\/\d{8}\/([\w-]+)\//.exec(headers.authorization ?? '')?.[1];
  const arnOf = ({ number }: Version) => `arn:aws:kms:${region}:123456789012:key/mrk-${number}`;
  const key =
    fields['KeyId'] === 'alias/vault'
      ? versions.at(-1)
      : versions.find((one) => arnOf(one) === fields['KeyId']);
  if (key === undefined) return refused('NotFound');
  const context = Buffer.from(JSON.stringify(fields['EncryptionContext'] ?? {}));
  const blob = bytesOf(fields['CiphertextBlob']);
  // The reference does not say which error comes first. This order is the more dangerous one for the seal.
  if (key.isDisabled || versions.find(({ number }) => number === blob[0])?.isDisabled)
    return refused('Disabled');
  if (action.endsWith('.Encrypt'))
    return [
      200,
      { KeyId: arnOf(key), CiphertextBlob: encrypted(key, bytesOf(fields['Plaintext']), context) },
    ];
  if (blob[0] !== key.number) return refused('IncorrectKey');
  const Plaintext = decrypted(key, blob, context);
  return Plaintext === undefined
    ? refused('InvalidCiphertext')
    : [200, { KeyId: arnOf(key), Plaintext }];
}

/**
 * - encrypt uses the primary version and names it, and decrypt finds the version itself:
 *   https://cloud.google.com/kms/docs/reference/rest/v1/projects.locations.keyRings.cryptoKeys
 * - a disabled version gives FAILED_PRECONDITION, whose HTTP status is 400: https://google.aip.dev/193
 */
function google({ versions, forbidden }: KeyServices, url: URL, fields: Fields): Reply {
  const refused = (code: number, status: string): Reply => [code, { error: { code, status } }];
  const [name, action = ''] = url.pathname.slice('/v1/'.length).split(':');
  if (forbidden?.test(action)) return refused(403, 'PERMISSION_DENIED');
  if (name !== GOOGLE_KEY) return refused(404, 'NOT_FOUND');
  const context = bytesOf(fields['additionalAuthenticatedData']);
  const blob = bytesOf(fields['ciphertext']);
  const version =
    action === 'encrypt' ? versions.at(-1) : versions.find(({ number }) => number === blob[0]);
  if (version === undefined) return refused(400, 'INVALID_ARGUMENT');
  if (version.isDisabled) return refused(400, 'FAILED_PRECONDITION');
  if (action === 'encrypt') {
    const ciphertext = encrypted(version, bytesOf(fields['plaintext']), context);
    return [200, { name: `${name}/cryptoKeyVersions/${version.number}`, ciphertext }];
  }
  const plaintext = decrypted(version, blob, context);
  return plaintext === undefined ? refused(400, 'INVALID_ARGUMENT') : [200, { plaintext }];
}

/**
 * - wrap-key and unwrap-key, which return the version in `kid`: https://learn.microsoft.com/rest/api/keyvault/keys
 * - no version means the newest, and names ignore case: https://learn.microsoft.com/azure/key-vault/general/about-keys-secrets-certificates
 * - errors have an `innererror` (KeyVaultError in the reference). The service sends "KeyDisabled" in it.
 *
 * All versions share one RSA key, because each takes long to generate. The OAEP label keeps them apart.
 */
function azure({ versions, forbidden, url: own }: KeyServices, url: URL, fields: Fields): Reply {
  const refused = (status: number, code: string, inner?: string): Reply => [
    status,
    { error: { code, innererror: inner === undefined ? null : { code: inner } } },
  ];
  const [, , name = '', named = '', action = ''] = url.pathname.split('/');
  if (forbidden?.test(action)) return refused(403, 'Forbidden', 'ForbiddenByRbac');
  const idOf = ({ number }: Version) => String(number).padStart(32, '0');
  const version = named === '' ? versions.at(-1) : versions.find((one) => idOf(one) === named);
  if (version === undefined || name.toLowerCase() !== 'root') return refused(404, 'KeyNotFound');
  if (version.isDisabled) return refused(403, 'Forbidden', 'KeyDisabled');
  if (fields['alg'] !== 'RSA-OAEP-256' || url.searchParams.get('api-version') !== '7.4')
    return refused(400, 'BadParameter');
  const oaep = {
    padding: constants.RSA_PKCS1_OAEP_PADDING,
    oaepHash: 'sha256',
    oaepLabel: version.secret,
  };
  try {
    const value = (action === 'wrapkey' ? publicEncrypt : privateDecrypt)(
      { key: PAIR.privateKey, ...oaep },
      bytesOf(fields['value']),
    );
    return [200, { kid: `${own}/keys/root/${idOf(version)}`, value: value.toString('base64url') }];
  } catch {
    return refused(400, 'BadParameter');
  }
}

/** The ciphertext begins with the number of its version. */
function encrypted({ number, secret }: Version, plaintext: Buffer, context: Buffer): string {
  const iv = randomBytes(12);
  const cipher = createCipheriv('aes-256-gcm', secret, iv).setAAD(context);
  const sealed = [Buffer.of(number), iv, cipher.update(plaintext), cipher.final()];
  return Buffer.concat([...sealed, cipher.getAuthTag()]).toString('base64');
}

function decrypted({ secret }: Version, blob: Buffer, context: Buffer): string | undefined {
  try {
    const decipher = createDecipheriv('aes-256-gcm', secret, blob.subarray(1, 13));
    decipher.setAAD(context).setAuthTag(blob.subarray(-16));
    return Buffer.concat([decipher.update(blob.subarray(13, -16)), decipher.final()]).toString(
      'base64',
    );
  } catch {
    return undefined;
  }
}

const bytesOf = (encoded = ''): Buffer => Buffer.from(encoded, 'base64');
