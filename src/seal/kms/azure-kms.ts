import type { Clock } from '../../lib/index.ts';
import {
  type AzureCredentials,
  azureCredentialsIn,
  azureToken,
} from '../../outbound/azure/index.ts';
import { anywhere } from '../../outbound/reach/index.ts';
import {
  type Environment,
  type Identity,
  type KmsKey,
  kmsFailure,
  noCredentials,
} from './kms-key.ts';
import { postJson } from './post-json.ts';

/** How a node reaches an RSA key in Azure Key Vault. */
export interface AzureKmsSettings {
  readonly kind: 'azurekeyvault';
  /** The key's identifier, with or without a version: `https://VAULT.vault.azure.net/keys/NAME`. */
  readonly key: string;
  readonly identity?: Identity | undefined;
}

const SERVICE = 'Azure Key Vault';
const API_VERSION = '7.4';
const ALGORITHM = 'RSA-OAEP-256';

export function azureKmsKey(
  { key: configured, identity }: AzureKmsSettings,
  environment: Environment,
  clock: Clock,
): KmsKey {
  const call = async (key: string, action: string, value: string, signal: AbortSignal) => {
    const url = new URL(`${key}/${action}`);
    const { token } = await azureToken(credentialsIn(environment, identity), resourceOf(url), {
      reach: anywhere,
      nowMs: clock.wallMs(),
      environment,
      isForNode: true,
    });
    url.searchParams.set('api-version', API_VERSION);
    return await postJson(SERVICE, url, token, { alg: ALGORITHM, value }, signal);
  };
  const hasVersion = /\/keys\/[^/]+\/[^/]+$/.test(configured);
  /** Checks that an identifier is a version of the configured key. Azure ignores the case of names. */
  const ownVersion = (key: string): string => {
    const name = hasVersion ? key : /^(.+)\/\w+$/.exec(key)?.[1];
    if (name?.toLowerCase() === configured.toLowerCase()) return key;
    throw kmsFailure('hsm.key-mismatch', SERVICE, 'the configuration names another one');
  };
  return {
    hasVersions: true,
    // The context is not sent, because RSA can't authenticate one. The envelope does that for every kind of key.
    async wrap(secret, _context, signal) {
      // An identifier without a version means the newest version, whose name in the path is empty.
      const key = hasVersion ? configured : `${configured}/`;
      const { kid, value } = await call(key, 'wrapkey', text(secret), signal);
      return { key: ownVersion(String(kid)), wrapped: bytesOf(value) };
    },
    async unwrap(key, wrapped, _context, signal) {
      const { value } = await call(ownVersion(key), 'unwrapkey', text(wrapped), signal);
      return { secret: bytesOf(value) };
    },
  };
}

/**
 * Returns the resource that tokens for a key vault are for, which differs between Azure's clouds:
 * "https://vault.azure.net" for "https://NAME.vault.azure.net".
 */
function resourceOf({ hostname }: URL): string {
  return `https://${hostname.replace(/^[^.]+\./, '')}`;
}

/** Finds the node's credentials in the variables of Azure's libraries. @throws StrongroomError `config.invalid` */
function credentialsIn(environment: Environment, identity?: Identity): AzureCredentials {
  const found = azureCredentialsIn(environment, identity);
  if (found !== undefined) return found;
  throw noCredentials(
    SERVICE,
    'set AZURE_TENANT_ID, AZURE_CLIENT_ID and AZURE_CLIENT_SECRET or AZURE_FEDERATED_TOKEN_FILE',
  );
}

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64url');
const bytesOf = (value: unknown): Uint8Array =>
  Buffer.from(typeof value === 'string' ? value : '', 'base64url');
