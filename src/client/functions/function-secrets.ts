import { refuseEmptyCa } from '../../lib/index.ts';
import { requireResponse, type VaultResponse } from '../vault-http/index.ts';
import { CachedResponses } from './cached-responses.ts';
import { addressesIn, connectionIn } from './connection.ts';
import { type FunctionLogin, VaultSession } from './vault-session.ts';

export interface SecretsOptions {
  /** The vault's nodes as `https://HOST:PORT`, the nearest first. Default: `STRONGROOM_ADDR` or `VAULT_ADDR`. */
  readonly addresses?: readonly string[] | undefined;
  /** The cluster's CA as PEM. Default: the file in `STRONGROOM_CACERT` or `VAULT_CACERT`, or the system's CAs. */
  readonly ca?: string | undefined;
  readonly namespace?: string | undefined;
  /** The name of this program, which shows people who has which version of a secret. */
  readonly consumer?: string | undefined;
  readonly login?: FunctionLogin | undefined;
  /** A token to use instead of a login. */
  readonly token?: string | undefined;
  /** Secrets that the function needs. They are read with the first request, and again together. */
  readonly paths?: readonly string[] | undefined;
  /** How old the vault's state may be. With it, a read replica can answer alone. */
  readonly stalenessMs?: number | undefined;
  /** After this time, a secret is read again. Default: 5 minutes. */
  readonly refreshMs?: number | undefined;
  /** How long after it was read a secret is used if the vault is out of reach. Default: 0. */
  readonly offlineMs?: number | undefined;
  /** Timeout of a request to one node. Default: 5 seconds. */
  readonly timeoutMs?: number | undefined;
}

export type SecretFields = Readonly<Record<string, unknown>>;

const REFRESH_MS = 300_000;

/** Secrets for a serverless function. Create it outside the handler, and call `get` in each invocation. */
export interface FunctionSecrets extends Disposable {
  /**
   * @param path in Vault's API, such as "secret/data/shop/db" or "database/creds/shop".
   * @returns the fields of the secret. All callers share them, so they are frozen.
   * @throws StrongroomError
   */
  get(path: string): Promise<SecretFields>;
}

/** Creates the client for a function's secrets. Sends nothing yet. */
export function openSecrets(options: SecretsOptions = {}): FunctionSecrets {
  refuseEmptyCa(options.ca);
  const usual = connectionIn(process.env);
  const { addresses, refreshMs = REFRESH_MS, offlineMs = 0, paths = [], ...input } = options;
  const session = new VaultSession({
    ...input,
    addresses: addresses?.flatMap(addressesIn) ?? usual.addresses,
    ca: options.ca ?? usual.ca,
    namespace: options.namespace ?? usual.namespace,
    consistency: usual.consistency,
    consumer: options.consumer ?? usual.consumer,
  });
  const responses = new CachedResponses(session, { refreshMs, offlineMs, paths });
  const known = new WeakMap<VaultResponse, SecretFields>();
  return {
    async get(path) {
      const response = requireResponse(await responses.get(path), `Cannot read ${path}`);
      const fields = known.get(response) ?? fieldsIn(response);
      known.set(response, fields);
      return fields;
    },
    [Symbol.dispose]: () => session[Symbol.dispose](),
  };
}

/** Returns a secret's fields, which are inside `data` if it is versioned. Numbers become JavaScript numbers. */
function fieldsIn({ bytes }: VaultResponse): SecretFields {
  const { data } = JSON.parse(bytes.toString('utf8')) as { readonly data?: SecretFields | null };
  const { data: inner, metadata } = (data ?? {}) as {
    readonly data?: SecretFields | null;
    readonly metadata?: { readonly version?: unknown } | null;
  };
  return Object.freeze((typeof metadata?.version === 'number' ? inner : data) ?? {});
}
