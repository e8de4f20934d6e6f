import { createPublicKey } from 'node:crypto';
import { invalidRequest } from '../../../lib/index.ts';
import { safeAddress } from '../../../outbound/egress/index.ts';
import {
  type MessageOf,
  type MessageSpec,
  MountSetting,
  type Operation,
  type OutsideOnly,
} from '../../../vault/index.ts';

/** The kinds of records. They are stored on disk, so never renumber them. */
export const kinds = { config: 1, role: 2, spent: 3 } as const;

/** The accepted algorithms. All are asymmetric, as anybody who verifies a shared secret could sign (RFC 8725 3.2). */
export const ALGORITHMS: readonly string[] =
  'RS256 RS384 RS512 PS256 PS384 PS512 ES256 ES384 ES512 EdDSA Ed25519'.split(' ');

export interface JwtConfig extends MessageOf<typeof fields> {
  /** The key that encrypts the login state, which the browser carries. */
  readonly stateKey: string;
  readonly isOutsideOnly: OutsideOnly;
}

const text = (about: string, max = 4096) => ({ type: 'string', max, about }) as const;
export const fields = {
  oidcDiscoveryUrl: {
    ...text('URL of the issuer, from which its configuration and keys are read'),
    address: 'url',
  },
  oidcDiscoveryCaPem: text("CA certificate for the issuer's address, in PEM", 65_536),
  oidcClientId: text('The client id of this vault at the issuer'),
  jwksUrl: { ...text('URL of the key set (JWKS), instead of discovery'), address: 'url' },
  jwksCaPem: text('CA certificate for that address, in PEM', 65_536),
  boundIssuer: text('The required issuer (claim "iss")'),
  defaultRole: text('The role for logins that name none', 128),
  oidcResponseMode: text('How the browser returns: only "query" (default)', 16),
  oidcResponseTypes: {
    type: { list: 'string' },
    about: 'The response type of the issuer: only "code"',
  },
  oidcClientSecret: { ...text('The client secret'), sensitive: true },
  jwtValidationPubkeys: { type: { list: 'string' }, about: 'Public keys, instead of an address' },
  jwtSupportedAlgs: {
    type: { list: 'string' },
    about: 'Accepted algorithms; none: all secure ones',
  },
} as const satisfies MessageSpec;

/** Vault's settings that are accepted only for compatibility, because tools write, read back and compare them. */
const fixed = {
  provider_config: {
    is: {},
    why: 'the authorisation request is the same for all issuers',
  },
  namespace_in_state: { is: true, why: 'the namespace is always part of the state' },
  override_allowed_server_names: {
    is: [],
    why: 'the issuer must have a certificate for its own host name',
  },
};

const configOfType = (type: string) =>
  new MountSetting<JwtConfig>({
    type,
    path: 'auth/{mount}/config',
    kind: kinds.config,
    fields,
    http: { fixed },
    defaults: { stateKey: '' },
    setting: {
      credentials: {
        fields: ['oidcClientSecret'],
        boundTo: { oidcDiscoveryUrl: 'host', oidcDiscoveryCaPem: 'ca' },
      },
    },
  });

export const jwtConfig = configOfType('jwt');

export function configOperations(type: string): readonly Operation[] {
  const config = configOfType(type);
  return [
    config.configure({
      name: 'configure',
      summary: 'Sets which issuer is trusted, and where its keys are',
      reach: { addresses: ['oidcDiscoveryUrl', 'jwksUrl'] },
      checked(wanted, { c }) {
        requireValid(wanted);
        const stateKey = wanted.stateKey || Buffer.from(c.random.bytes(32)).toString('base64');
        return { ...wanted, stateKey };
      },
    }),
    config.show('Shows the configuration, but never the client secret'),
  ];
}

/** @throws StrongroomError `request.invalid` */
export function requireValid(config: JwtConfig): void {
  const { oidcDiscoveryUrl, jwksUrl, jwtValidationPubkeys, jwtSupportedAlgs } = config;
  const sources = [oidcDiscoveryUrl !== '', jwksUrl !== '', jwtValidationPubkeys.length > 0];
  if (sources.filter(Boolean).length !== 1) {
    throw invalidRequest(
      "exactly one of 'jwt_validation_pubkeys', 'jwks_url' or 'oidc_discovery_url' must be set",
    );
  }
  if (!['', 'query'].includes(config.oidcResponseMode))
    throw invalidRequest(
      "'oidc_response_mode' can only be 'query': codes are returned in the query string",
    );
  if (config.oidcResponseTypes.some((responseType) => responseType !== 'code'))
    throw invalidRequest(
      "'oidc_response_types' can only have 'code': tokens are never sent through a browser",
    );
  for (const url of [oidcDiscoveryUrl, jwksUrl])
    if (url !== '' && safeAddress(url) === undefined)
      throw invalidRequest('URLs must start with https://, or be a loopback address');
  if ((config.oidcClientId === '') !== (config.oidcClientSecret === ''))
    throw invalidRequest("both 'oidc_client_id' and 'oidc_client_secret' must be set for OIDC");
  if (config.oidcClientId !== '' && oidcDiscoveryUrl === '')
    throw invalidRequest("'oidc_discovery_url' must be set for OIDC");
  const unsafe = jwtSupportedAlgs.find((candidate) => !ALGORITHMS.includes(candidate));
  if (unsafe !== undefined)
    throw invalidRequest(`unsupported signing algorithm; use one of ${ALGORITHMS.join(', ')}`);
  for (const pem of jwtValidationPubkeys) {
    try {
      createPublicKey(pem);
    } catch {
      throw invalidRequest('error parsing public key: it is not a public key in PEM');
    }
  }
}
