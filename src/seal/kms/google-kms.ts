import { readFile } from 'node:fs/promises';
import type { Clock } from '../../lib/index.ts';
import {
  type GoogleCredentials,
  googleCredentialsIn,
  googleToken,
} from '../../outbound/google/index.ts';
import { anywhere } from '../../outbound/reach/index.ts';
import { type Environment, type Identity, type KmsKey, noCredentials } from './kms-key.ts';
import { postJson } from './post-json.ts';

/** How a node reaches a key in Google Cloud KMS. */
export interface GoogleKmsSettings {
  readonly kind: 'gcpckms';
  /** The key's name: `projects/P/locations/L/keyRings/R/cryptoKeys/K`. */
  readonly key: string;
  readonly endpoint?: string | undefined;
  readonly identity?: Identity | undefined;
}

const SCOPES = ['https://www.googleapis.com/auth/cloudkms'];
const GOOGLE = 'https://cloudkms.googleapis.com';
const SERVICE = 'Google Cloud KMS';

export function googleKmsKey(
  { key, endpoint = GOOGLE, identity }: GoogleKmsSettings,
  environment: Environment,
  clock: Clock,
): KmsKey {
  const call = async (action: string, fields: object, signal: AbortSignal) => {
    const { token } = await googleToken(await credentialsIn(environment, identity), SCOPES, {
      reach: anywhere,
      nowMs: clock.wallMs(),
      environment,
      isForNode: true,
    });
    const url = new URL(`/v1/${key}:${action}`, endpoint);
    return await postJson(SERVICE, url, token, fields, signal);
  };
  return {
    hasVersions: true,
    async wrap(secret, context, signal) {
      const fields = { plaintext: base64(secret), additionalAuthenticatedData: base64(context) };
      const { name, ciphertext } = await call('encrypt', fields, signal);
      const [version = ''] = /\/cryptoKeyVersions\/\d+$/.exec(String(name)) ?? [];
      return { key: key + version, wrapped: bytesOf(ciphertext) };
    },
    // Google finds the version in the ciphertext.
    async unwrap(_, wrapped, context, signal) {
      const fields = { ciphertext: base64(wrapped), additionalAuthenticatedData: base64(context) };
      return { secret: bytesOf((await call('decrypt', fields, signal))['plaintext']) };
    },
  };
}

/** @throws StrongroomError `config.invalid` */
async function credentialsIn(
  { GOOGLE_APPLICATION_CREDENTIALS: file = '' }: Environment,
  identity?: Identity,
): Promise<GoogleCredentials> {
  if (identity === 'instance') return { kind: 'instance' };
  try {
    return googleCredentialsIn(await readFile(file, 'utf8'));
  } catch (cause) {
    throw noCredentials(
      SERVICE,
      'set the path of their file in GOOGLE_APPLICATION_CREDENTIALS',
      cause,
    );
  }
}

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');
const bytesOf = (value: unknown): Uint8Array =>
  Buffer.from(typeof value === 'string' ? value : '', 'base64');
