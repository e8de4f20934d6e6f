import { type MessageSpec, message, revision } from '../../../vault/index.ts';
import { PAGE_LIMIT_MAX } from '../../../vault/plugin/index.ts';

const PATH_MAX = 4096;
export const LISTED_DEFAULT = 100;

export const listRequest = {
  below: {
    type: 'string',
    sensitive: true,
    max: PATH_MAX,
    about: 'Only below this path, such as "secret/team/"; or one secret',
  },
  order: {
    type: 'string',
    max: 16,
    about:
      '"problems" (default): those with the most problems first, then the oldest; "end": those that expire first; "newest" or "oldest" value; "read": latest read first; "unread": unread for the longest time; "path"',
  },
  direct: {
    type: 'bool',
    about:
      'Only what is directly in the folder `below`: its secrets, and its folders, which end with "/". Needs the order "path", and no filter',
  },
  deleted: {
    type: 'bool',
    about: 'Only secrets whose current value is deleted or has expired; otherwise, all others',
  },
  unowned: { type: 'bool', about: 'Only secrets without an owner' },
  olderThanMs: { type: 'uint64', about: 'Only values that are at least this old; 0: all' },
  unreadForMs: { type: 'uint64', about: 'Only secrets that nobody has read for this long; 0: all' },
  endsWithinMs: { type: 'uint64', about: 'Only secrets that expire within this time; 0: all' },
  after: {
    type: 'string',
    sensitive: true,
    max: PATH_MAX + 64,
    about: 'The `next` of the previous response',
  },
  limit: {
    type: 'uint32',
    about: `Maximum number of results, up to ${PAGE_LIMIT_MAX}; 0: ${LISTED_DEFAULT}`,
  },
  onlyFolders: { type: 'bool', about: 'With `direct`: leaves out the secrets' },
} as const satisfies MessageSpec;

const secret = message('InventorySecret', {
  path: {
    type: 'string',
    sensitive: true,
    about: 'With its mount, such as "secret/team/db"; a folder ends with "/"',
  },
  owner: { type: 'string', sensitive: true, about: 'The `owner` in its custom metadata' },
  version: { type: 'uint64', about: 'The current version; 0 without versions' },
  createdAtMs: { type: 'uint64', about: 'When the secret was created; 0: unknown' },
  changedAtMs: { type: 'uint64', about: 'When its current value was written; 0: unknown' },
  changedBy: { type: 'string', about: 'Who wrote its current value; empty: unknown' },
  rotatedAtMs: { type: 'uint64', about: 'When the vault last rotated it; 0: never' },
  rotatesAtMs: { type: 'uint64', about: 'When the next rotation is due; 0: none is planned' },
  whyUnchanged: {
    type: 'string',
    about:
      'Why its rotation is late: an error, or what must change first; only if you may read the state of the rotation',
  },
  lastReadAtMs: {
    type: 'uint64',
    about: 'When its current value was last read or used, accurate to a few hours; 0: unknown',
  },
  lastReader: {
    type: 'string',
    about:
      'The program or person that last read it, if you may read sys/drift/PATH; empty: unknown',
  },
  endsAtMs: { type: 'uint64', about: 'When its value expires; 0: never' },
  problems: {
    type: { list: 'string' },
    about:
      '"unowned"; "old": its value is older than 90 days; "unread": nobody has read it for 90 days',
  },
  hidden: { type: 'bool', about: 'You may not read its metadata, so only the path is shown' },
  users: {
    type: { list: 'string' },
    about:
      'Who has used it through a broker in the last 90 days, the latest first, if you may read sys/drift/PATH',
  },
});

export const listResponse = {
  revision,
  secrets: { type: { list: { message: secret } }, about: 'The secrets in the requested order' },
  next: { type: 'string', sensitive: true, about: 'The next `after`; empty: no more' },
  readsKnownSinceMs: { type: 'uint64', about: 'Since when reads are recorded; 0: not yet' },
  warnings: { type: { list: 'string' }, about: 'Warnings, if the result may be incomplete' },
} as const satisfies MessageSpec;

const ending = message('InventoryEnding', {
  kind: {
    type: 'string',
    about: '"secret", "certificate", "kmip-certificate", "secret-id" or "token"',
  },
  path: { type: 'string', sensitive: true, about: 'Its path' },
  name: { type: 'string', sensitive: true, about: 'A display name' },
  owner: { type: 'string', sensitive: true, about: 'The owner, if known' },
  endsAtMs: { type: 'uint64', about: 'When it expires' },
});

export const endingRequest = {} as const satisfies MessageSpec;
export const endingResponse = {
  revision,
  endings: { type: { list: { message: ending } }, about: 'Items that expire soon, earliest first' },
  more: { type: 'bool', about: 'Whether there are more' },
  lookedAtMs: { type: 'uint64', about: 'When the list was last updated; 0: not yet' },
} as const satisfies MessageSpec;

export const KEYS_PAGE_MAX = 5_000;

export const keysRequest = {
  below: { ...listRequest.below, about: 'Only keys at or below this path, such as "transit"' },
  periodMs: {
    type: 'uint64',
    about: 'Active keys that are older are overdue; 0: only schedules count',
  },
  after: { ...listRequest.after, max: 2 * PATH_MAX },
  limit: {
    type: 'uint32',
    about: `Maximum number of keys; 0 or more than ${KEYS_PAGE_MAX}: that many`,
  },
} as const satisfies MessageSpec;

const key = message('InventoryKey', {
  path: { type: 'string', sensitive: true, about: 'Its name, with its mount' },
  version: { type: 'string', about: 'Distinguishes keys with the same path' },
  algorithm: { type: 'string', about: 'Such as "ecdsa-p256"' },
  strengthBits: { type: 'uint32', about: 'Security strength (NIST SP 800-57); 0: unknown' },
  purpose: { type: 'string', sensitive: true, about: 'What it is used for' },
  place: { type: 'string', sensitive: true, about: 'Where its secret part is' },
  state: { type: 'string', about: '"active", "pending", "retired" or "revoked"' },
  createdAtMs: { type: 'uint64', about: 'Since when it is in use; 0: unknown' },
  rotatesAtMs: { type: 'uint64', about: 'When the next rotation is due; 0: none is planned' },
  endsAtMs: { type: 'uint64', about: 'When it expires; 0: never' },
  subject: { type: 'string', sensitive: true, about: 'The subject of its certificate, if any' },
  issuer: { type: 'string', sensitive: true, about: 'The issuer of its certificate, if any' },
  flags: {
    type: { list: 'string' },
    about: '"overdue", "expired", "retired", "revoked", "weak", "weaker-wrapping" or "age-unknown"',
  },
});

export const keysResponse = {
  revision,
  keys: { type: { list: { message: key } }, about: 'The keys that the caller may read' },
  unseen: {
    type: { list: 'string' },
    sensitive: true,
    about: 'What the register could not see; each page may add to it',
  },
  next: listResponse.next,
} as const satisfies MessageSpec;
