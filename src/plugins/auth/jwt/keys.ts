import type { JSONWebKeySet, JWTVerifyGetKey } from 'jose';
import type { Reach } from '../../../lib/index.ts';
import { type OutsideRequest, safeAddress } from '../../../outbound/egress/index.ts';
import type { Egress } from '../../../vault/index.ts';
import { addressNamedBy, requestJson } from '../outside/request-json.ts';
import type { JwtConfig } from './config.ts';

/** Keys are fetched again after this time, or earlier if a token names an unknown key. */
const FRESH_MS = 5 * 60_000;
/** How long cached keys are used while their issuer does not respond. */
const USABLE_MS = 60 * 60_000;
/** Minimum time between two fetches, so tokens with made-up key names can't flood the issuer. */
const PAUSE_MS = 10_000;
const FETCH_MS_MAX = 10_000;
const SOURCES_MAX = 256;
const KEYS_MAX = 200;

/** Metadata of an issuer (OpenID Connect Discovery 1.0, 3). */
export interface Issuer {
  readonly issuer: string;
  readonly authorization_endpoint?: string;
  readonly token_endpoint?: string;
  readonly userinfo_endpoint?: string;
  readonly token_endpoint_auth_methods_supported?: readonly string[];
}

export interface Keys {
  readonly find: JWTVerifyGetKey;
  /** The issuer's metadata; undefined if only keys, or their address, are configured. */
  readonly issuer: Issuer | undefined;
}

/** The server has responded, but not with the requested metadata or keys. */
export class UnexpectedResponse extends Error {
  readonly status: number;

  constructor(message: string, status: number) {
    super(message);
    this.status = status;
  }
}

interface Source {
  keys?: Keys;
  fetchedAtMs: number;
  readAtMs: number;
  underWay?: Promise<Keys>;
}

/** Caches the keys that verify tokens. Issuers can change them at any time. */
export class KeyRing {
  /** The cached keys, by all settings that affect them. */
  readonly #sources = new Map<string, Source>();
  readonly #read: typeof readKeysOf;

  /** @param read fetches the keys of an issuer that does not follow the standard. */
  constructor(read = readKeysOf) {
    this.#read = read;
  }

  /**
   * @param isMissing whether a token names a key that is not in the cache.
   * @throws Error if there are no usable keys.
   */
  async keysOf(egress: Egress, config: JwtConfig, nowMs: number, isMissing = false): Promise<Keys> {
    if (config.jwtValidationPubkeys.length > 0)
      return await configuredKeys(config.jwtValidationPubkeys);
    const reach = reachOf(egress, config);
    const source = this.#sourceOf(config, reach);
    const age = nowMs - source.readAtMs;
    const isPaused = nowMs - source.fetchedAtMs < PAUSE_MS;
    const isCached = isPaused ? age < USABLE_MS : age < FRESH_MS && !isMissing;
    if (source.keys !== undefined && isCached) return source.keys;
    if (source.underWay === undefined) {
      source.fetchedAtMs = nowMs;
      source.underWay = this.#read(config, reach).finally(() => delete source.underWay);
    }
    try {
      source.keys = await source.underWay;
      source.readAtMs = nowMs;
    } catch (error) {
      if (source.keys === undefined || age >= USABLE_MS) throw error;
    }
    return source.keys;
  }

  #sourceOf(config: JwtConfig, reach: Reach): Source {
    const { oidcDiscoveryUrl, oidcDiscoveryCaPem, jwksUrl, jwksCaPem } = config;
    const name = JSON.stringify([
      oidcDiscoveryUrl,
      oidcDiscoveryCaPem,
      jwksUrl,
      jwksCaPem,
      reach.id,
    ]);
    let source = this.#sources.get(name);
    if (source === undefined) {
      if (this.#sources.size >= SOURCES_MAX) this.#sources.clear();
      source = { fetchedAtMs: Number.NEGATIVE_INFINITY, readAtMs: Number.NEGATIVE_INFINITY };
      this.#sources.set(name, source);
    }
    return source;
  }
}

/** The way to an issuer, and to the addresses that its metadata names. */
export function reachOf(egress: Egress, config: JwtConfig): Reach {
  return egress.reach(config, [config.oidcDiscoveryUrl, config.jwksUrl]);
}

/**
 * Fetches an issuer's keys. This is not cancelled with the first login, because others may wait for the same keys.
 * @throws Error
 */
export async function readKeysOf(config: JwtConfig, reach: Reach): Promise<Keys> {
  const signal = AbortSignal.timeout(FETCH_MS_MAX);
  const { oidcDiscoveryUrl, jwksUrl } = config;
  if (oidcDiscoveryUrl === '')
    return {
      find: await readKeys(jwksUrl, { ca: config.jwksCaPem, reach, signal }),
      issuer: undefined,
    };
  const request = { ca: config.oidcDiscoveryCaPem, reach, signal };
  const at = `${oidcDiscoveryUrl.replace(/\/$/, '')}/.well-known/openid-configuration`;
  const found = await readObject(at, request);
  const { issuer, jwks_uri } = found;
  // The metadata must name the configured issuer, or one could impersonate another (OpenID Connect Discovery 1.0, 4.3).
  if (
    typeof issuer !== 'string' ||
    issuer.replace(/\/$/, '') !== oidcDiscoveryUrl.replace(/\/$/, '')
  )
    throw new Error('The name of the issuer differs from the configured one');
  const keysAt = addressNamedBy(oidcDiscoveryUrl, jwks_uri);
  const find = await readKeys(keysAt?.href ?? '', request);
  return { find, issuer: found as unknown as Issuer };
}

async function readKeys(url: string, request: OutsideRequest): Promise<JWTVerifyGetKey> {
  const { keys } = await readObject(url, request);
  if (!Array.isArray(keys) || keys.length > KEYS_MAX) throw new Error('There are no keys');
  return await keySet(keys.map(withStandardUse));
}

/** A SPIFFE bundle marks the keys that sign tokens with a use of its own (JWT-SVID 6.1). */
function withStandardUse(key: { readonly use?: unknown } | null) {
  return key?.use === 'jwt-svid' ? { ...key, use: 'sig' } : key;
}

/** Fetches a JSON object that an issuer publishes. @throws Error */
export async function readObject(url: string, request: OutsideRequest) {
  const address = safeAddress(url);
  if (address === undefined) throw new Error('An address does not use TLS');
  const { status, json } = await requestJson(address, request);
  if (status !== 200 || json === undefined)
    throw new UnexpectedResponse(
      `${address.host} responded with status ${status}, or without JSON`,
      status,
    );
  return json;
}

async function configuredKeys(pems: readonly string[]): Promise<Keys> {
  const { keysOfPem } = await import('../outside/pem-keys.ts');
  return { find: keysOfPem(pems), issuer: undefined };
}

/** Imports the library on demand, so a node starts without it. */
async function keySet(keys: readonly unknown[]): Promise<JWTVerifyGetKey> {
  const { createLocalJWKSet } = await import('jose');
  const find = createLocalJWKSet({ keys } as JSONWebKeySet);
  // An empty key id names no key.
  return ({ kid, ...header }, token) => find(kid ? { ...header, kid } : header, token);
}
