import { type MessageSpec, message, revision } from '../../../../vault/index.ts';
import { pathRequest } from '../messages.ts';

export const ENVIRONMENTS_MAX = 8;
/** The most secrets that a promotion writes. All are in one Raft entry of 1.5 MiB, and a small one takes 2 KiB. */
const PROMOTED_MAX = 500;

const wholePath = pathRequest.path;
const paths = { type: { list: 'string' }, sensitive: true, itemMax: wholePath.max } as const;
const name = {
  ...wholePath,
  about: 'The path of the secret inside the folder; "" if single secrets were named',
} as const;
const fieldName = { type: 'string', sensitive: true, about: 'The name of the field' } as const;
const unlisted = {
  ...paths,
  about: 'Folders that the caller may not list. They may contain more secrets',
} as const;

const comparedField = message('KvComparedField', {
  name: fieldName,
  result: {
    type: 'string',
    about:
      '"same", "different", "missing", "own" (belongs to one environment), "present" (in all, with `namesOnly`) or "unknown" (the caller may not see enough)',
  },
  cells: {
    type: { list: 'string' },
    about:
      'For each path: a letter that equal values of this field share, "missing", "broken" (a link), "present" (not compared) or "denied"',
  },
});

const comparedSecret = message('KvComparedSecret', {
  name,
  result: { type: 'string', about: 'The most serious result of its fields' },
  states: {
    type: { list: 'string' },
    about: 'For each path: "present", "missing", "deleted" or "denied"',
  },
  versions: { type: { list: 'uint32' }, about: 'For each path: the current version, or 0' },
  fields: { type: { list: { message: comparedField } }, about: 'Sorted by name' },
});

export const diffRequest = {
  paths: {
    ...paths,
    max: ENVIRONMENTS_MAX,
    about:
      'Folders such as "secret/shop/dev/", or secrets. A single folder stands for the folders in it, or else its secrets',
  },
  namesOnly: { type: 'bool', about: 'Only check that each has the same fields' },
} as const satisfies MessageSpec;

export const diffResponse = {
  revision,
  paths: { ...paths, about: 'What was compared, in the order of the cells' },
  // The request says what was compared, and hashing the name of every field would block the node.
  secrets: { type: { list: { message: comparedSecret } }, unaudited: true, about: 'Sorted' },
  unlisted,
  differs: { type: 'bool', about: 'A field is missing or different' },
  complete: { type: 'bool', about: 'The caller could see everything that the result depends on' },
} as const satisfies MessageSpec;

const promotedField = message('KvPromotedField', {
  name: { ...fieldName, approversRead: true },
  action: {
    type: 'string',
    max: 16,
    about:
      '"add", "change", "remove" or "overwrite" (the caller may not read the target). Only in a preview, for fields of one environment: "keep", or "omit" if the target lacks it',
  },
});

const promotedSecret = message('KvPromotedSecret', {
  name,
  fromVersion: { type: 'uint32', about: 'The current version of the source' },
  toVersion: { type: 'uint32', about: 'The current version of the target; 0: it has none' },
  fields: { type: { list: { message: promotedField } }, max: 10_000, about: 'Sorted by name' },
  check: {
    type: 'string',
    sensitive: true,
    max: 64,
    about: "A digest of both versions and the source's values. Treat it as a secret",
  },
});

const blockedSecret = message('KvBlockedSecret', {
  name,
  why: { type: 'string', about: 'The reason' },
});

const from = { ...wholePath, about: 'The source, such as "secret/shop/staging/"' } as const;

export const previewRequest = {
  from,
  to: { ...wholePath, about: 'The target; a folder if the source is one' },
  prune: { type: 'bool', about: 'Also remove the fields that only the target has' },
} as const satisfies MessageSpec;

export const previewResponse = {
  revision,
  secrets: {
    type: { list: { message: promotedSecret } },
    unaudited: true,
    about: 'The secrets that differ',
  },
  blocked: { type: { list: { message: blockedSecret } }, about: 'Secrets that cannot be promoted' },
  unlisted,
} as const satisfies MessageSpec;

export const promoteRequest = {
  ...pathRequest,
  path: { ...wholePath, about: 'The target, such as "shop/prod/"' },
  from,
  secrets: {
    type: { list: { message: promotedSecret } },
    max: PROMOTED_MAX,
    about: 'Secrets of the preview, each with the fields to add, change, overwrite or remove',
  },
} as const satisfies MessageSpec;

// A response is stored for retries, in at most 16 KiB, so it can't list the secrets.
export const promoteResponse = {
  revision,
  promoted: { type: 'uint32', about: 'How many secrets were written, each as `toVersion` + 1' },
  promotedAtMs: { type: 'uint64', about: 'When they were written' },
} as const satisfies MessageSpec;

const promotedVersion = message('KvPromotedVersion', {
  name,
  version: { type: 'uint32', about: 'The version that the promotion wrote' },
});

export const undoRequest = {
  ...pathRequest,
  path: promoteRequest.path,
  secrets: {
    type: { list: { message: promotedVersion } },
    max: PROMOTED_MAX,
    about: 'The secrets of the promotion',
  },
  promotedAtMs: { type: 'uint64', about: 'From the response of the promotion; 0: not checked' },
} as const satisfies MessageSpec;

export const undoResponse = {
  revision,
  undone: { type: 'uint32', about: 'How many secrets were restored or deleted' },
} as const satisfies MessageSpec;
