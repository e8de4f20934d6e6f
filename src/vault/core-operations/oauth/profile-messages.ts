import { revision, warnings } from '../../plugin/messages/common-fields.ts';
import { message } from '../../plugin/messages/message.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';

const LEEWAY_MS_MAX = 10 * 60_000;
const PEM_MAX = 65_536;

const text = (about: string, max = 1024) => ({ type: 'string', max, about }) as const;
const texts = (about: string) => ({ type: { list: 'string' }, max: 64, about }) as const;

export const name = text('The name of the profile', 128);

/** The settings of a profile, apart from its keys. */
export const settings = {
  issuerId: text('The issuer, as in the claim "iss" of its tokens'),
  useJwks: {
    type: 'bool',
    about: 'Whether the keys are fetched; otherwise, they are in publicKeys',
  },
  jwksUri: { ...text("Address of the issuer's keys (RFC 7517)", 4096), address: 'url' },
  jwksCaPem: text('CA certificate for that address, in PEM', PEM_MAX),
  audiences: texts('Accepted audiences; at least one is required'),
  noDefaultPolicy: { type: 'bool', about: 'Whether callers lack the policy "default"' },
  optionalAuthorizationDetails: {
    type: 'bool',
    about: 'Whether tokens may lack authorization_details (RFC 9396)',
  },
  userClaim: text('The claim that names the person or AI agent'),
  actorClaim: text('The claim that names an AI agent that acts for them (RFC 8693)'),
  uniqueIdClaim: text('The claim with the id of a token'),
  supportedAlgorithms: texts('Accepted algorithms; none: all secure ones'),
  jwtType: text('The type of tokens: only "access_token"', 32),
  clockSkewLeewayMs: { type: 'uint64', max: LEEWAY_MS_MAX, about: 'How far clocks may differ' },
  enabled: { type: 'bool', about: 'Whether tokens of the issuer are accepted' },
} as const satisfies MessageSpec;

const publicKey = message('OauthPublicKey', {
  keyId: text('The id of the key, as in the header "kid" of a token'),
  // The key counts as sensitive, because somebody may send the private key by mistake.
  pem: { ...text('The public key in PEM', PEM_MAX), sensitive: true },
});
export const publicKeys = {
  type: { list: { message: publicKey } },
  max: 64,
  httpUnset: 'left-out',
  about: 'Public keys, instead of an address',
} as const;

export const profile = message('OauthProfileResponse', {
  revision,
  configId: text('The id of the profile, which never changes', 64),
  profileName: name,
  ...settings,
  jwksUri: { ...settings.jwksUri, httpUnset: 'left-out' },
  jwksCaPem: { ...settings.jwksCaPem, httpUnset: 'left-out' },
  publicKeys,
  mountAccessor: text('The accessor for aliases of entities', 128),
});
export const change = message('OauthChangeResponse', { revision, warnings });
