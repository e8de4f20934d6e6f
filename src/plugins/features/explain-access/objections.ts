import type { StrongroomError } from '../../../lib/index.ts';
import type { TokenRecord } from '../../../vault/records/index.ts';
import type { RefusedToken } from '../../../vault/tokens/index.ts';
import type { Objection } from './refusal-memory.ts';

const NEW_TOKEN = 'Log in again, or create a new token';

/** Explains what is wrong with a token, and what its holder can do. */
export function tokenObjection(
  { fault, holder, check = '' }: RefusedToken,
  namespace: string,
): Objection {
  const because = `token-${fault}`;
  if (fault === 'signed')
    return { because, reason: `Its signed token was rejected: ${check}`, remedy: '' };
  const record = holder?.record;
  return { because, ...WORDS[fault](record, holder?.namespace.path, namespace) };
}

type Words = Omit<Objection, 'because'>;

const WORDS: Readonly<
  Record<
    Exclude<RefusedToken['fault'], 'signed'>,
    (record: TokenRecord | undefined, home: string | undefined, requested: string) => Words
  >
> = {
  'none-given': () => ({
    reason: 'The request has no token',
    remedy:
      'Have the program send one: STRONGROOM_TOKEN for the command line, the header X-Vault-Token over HTTP, "authorization" over gRPC',
  }),
  unknown: () => ({
    reason:
      'Its token is not known here: it was not issued by this cluster, is incomplete, or expired or was revoked some time ago',
    remedy: `${NEW_TOKEN}; the audit log has earlier requests with the old one under the same hash`,
  }),
  ended: (record) => ({
    reason: `Its token expired at ${timeOf(record?.expiresAtMs)}`,
    remedy: `${NEW_TOKEN}, and renew it before it expires`,
  }),
  revoked: () => ({
    reason: 'Its token was revoked, directly or with its parent',
    remedy: NEW_TOKEN,
  }),
  'used-up': () => ({
    reason: 'Its token had a limited number of uses, and all are used up',
    remedy: 'Create a new token with more uses (--use-limit), or with unlimited uses',
  }),
  'method-gone': (record) => ({
    reason: `Its token was issued by the auth method at "${record?.issuer?.path}", which is not mounted any more`,
    remedy: 'Log in with another auth method',
  }),
  'user-deleted': (record) => ({
    reason: `Its token was revoked when the user "${record?.meta['username']}" was deleted`,
    remedy: 'Create the user again, if that is intended, and log in',
  }),
  'login-withdrawn': () => ({
    reason:
      'Its token was issued during an outage, and the credential, role or settings that allowed the login have changed or cannot be read',
    remedy: 'Log in again',
  }),
  'ended-with-parent': () => ({
    reason: "Its token's parent, or the parent's entity, is no longer valid",
    remedy: 'Create a new token from a longer-lived parent, or as an orphan (--orphan)',
  }),
  'entity-disabled': (record) => ({
    reason: `Its token belongs to the entity ${record?.entityId ?? record?.holder?.entityId}, which is disabled, was deleted, or is a stopped AI agent`,
    remedy:
      'Enable it again with "strongroom entity write NAME --enable", or register the AI agent again, if that is intended',
  }),
  unregistered: (record) => ({
    reason: `Its token is from before the entity ${record?.entityId} was unregistered as an AI agent`,
    remedy: NEW_TOKEN,
  }),
  'of-another-namespace': (_, home = '', requested) => ({
    reason: `Its token belongs to the namespace "${home}", and is valid there and below, not in "${requested || 'root'}"`,
    remedy: `Send the request in that namespace (--namespace=${home}, X-Vault-Namespace), or use a token of this one`,
  }),
};

/** Explains why a known caller was refused for a reason other than policies, usually in the words of the error. */
export function otherObjection(
  { message, details }: StrongroomError,
  { boundCidrs = [] }: TokenRecord,
  remoteAddress: string,
): Objection {
  const because = String(details['because'] ?? 'other');
  if (because !== 'bad-address')
    return { because, reason: message.replace(/^Permission denied: (.)/, upper), remedy: '' };
  return {
    because,
    reason: `Its token is accepted only from ${boundCidrs.join(', ')}, but the request came from ${remoteAddress}`,
    remedy:
      'Send the request from there, or create a token that is also bound to this address (bound_cidrs)',
  };
}

function upper(_: string, first: string): string {
  return first.toUpperCase();
}

function timeOf(ms = 0): string {
  return new Date(ms).toISOString();
}
