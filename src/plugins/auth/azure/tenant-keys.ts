import type { Reach } from '../../../lib/index.ts';
import type { Egress } from '../../../vault/index.ts';
import { type JwtConfig, jwtConfig } from '../jwt/config.ts';
import { KeyRing, type Keys, readKeysOf, readObject } from '../jwt/keys.ts';
import { type AzureConfig, cloudOf } from './config.ts';

const FETCH_MS_MAX = 10_000;

/** Caches the keys and the issuer of tenants. Both differ between the two versions of tokens. */
export class TenantKeys {
  readonly #ring = new KeyRing(readWithIssuer);

  /** @throws Error if there are no usable keys. */
  async keysOf(
    egress: Egress,
    config: AzureConfig,
    isNew: boolean,
    nowMs: number,
    isMissing: boolean,
  ): Promise<Keys> {
    const { authority, issuer, oldIssuer } = cloudOf(config);
    const tenant = config.tenantId.toLowerCase();
    const version = isNew ? '/v2.0' : '';
    // Tokens name the id of their tenant. If a domain is configured, only its metadata has that id.
    const isDomain = tenant.includes('.');
    const source = {
      ...jwtConfig.defaults,
      jwksUrl: `${authority}/${tenant}/discovery${version}/keys`,
      oidcDiscoveryUrl: isDomain ? `${authority}/${tenant}${version}` : '',
    };
    const keys = await this.#ring.keysOf(egress, source, nowMs, isMissing);
    if (isDomain) return keys;
    return {
      ...keys,
      issuer: { issuer: isNew ? `${issuer}/${tenant}/v2.0` : `${oldIssuer}/${tenant}/` },
    };
  }
}

/** Unlike the standard requires, the issuer in Azure's metadata is not the address of that metadata. */
async function readWithIssuer(
  { oidcDiscoveryUrl, jwksUrl }: JwtConfig,
  reach: Reach,
): Promise<Keys> {
  const keys = await readKeysOf({ ...jwtConfig.defaults, jwksUrl }, reach);
  if (oidcDiscoveryUrl === '') return keys;
  const { issuer } = await readObject(`${oidcDiscoveryUrl}/.well-known/openid-configuration`, {
    reach,
    signal: AbortSignal.timeout(FETCH_MS_MAX),
  });
  if (typeof issuer !== 'string' || issuer === '')
    throw new Error('The metadata of the tenant names no issuer');
  return { ...keys, issuer: { issuer } };
}
