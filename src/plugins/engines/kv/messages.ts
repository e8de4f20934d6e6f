import {
  anyOrder,
  type MessageOf,
  type MessageSpec,
  message,
  moreField,
  revision,
  sensitivePageFields,
} from '../../../vault/index.ts';
import { mountField, warningsField } from '../common-fields.ts';

export const DATA_BYTES_MAX = 1024 * 1024;

const mount = mountField;
const path = {
  type: 'string',
  sensitive: true,
  approversRead: true,
  max: 4096,
  about: 'The secret, such as "team/db"',
} as const;
const secretPath = { mount, path } as const;
export const data = {
  type: 'bytes',
  hasValues: true,
  sensitive: true,
  max: DATA_BYTES_MAX,
  inRules: { isJson: true },
  about: 'A JSON object: the secret itself',
} as const;
const cas = {
  type: 'uint32',
  optional: true,
  inRules: { sentAt: 'options.cas' },
  about: 'Check-and-set: the version that must be current; 0: the secret must not exist',
} as const;
const customMetadata = {
  type: 'map',
  sensitive: true,
  approversRead: true,
  about: 'Free text',
} as const;

export const version = message('KvVersion', {
  version: { type: 'uint32', about: 'The version number, starting at 1' },
  createdAtMs: { type: 'uint64', about: 'When it was written' },
  deletedAtMs: { type: 'uint64', about: 'When it was or will be deleted; 0: never' },
  destroyed: { type: 'bool', about: 'Its data was erased permanently' },
  writtenBy: {
    type: 'string',
    about: 'Who wrote it, if that is known. Only in the metadata of a secret',
  },
  writtenAs: {
    type: 'uint32',
    about:
      'For a version with links: its first number. It gets the next one whenever a source changes. 0: no links',
  },
});

const links = {
  type: 'map',
  sensitive: true,
  about:
    'Links by field: "path#field", or a text with "${path#field}". Under "*": the path of a whole secret',
} as const;

export const putRequest = { ...secretPath, data, cas } as const satisfies MessageSpec;
export const patchRequest = {
  ...putRequest,
  links: { ...links, about: `${links.about}. "" ends a link` },
  casInferred: {
    type: 'bool',
    optional: true,
    inRules: { scope: 'none' },
    about: "`cas` is not the writer's own, so it does not satisfy `cas_required`",
  },
} as const satisfies MessageSpec;
export const linkedPutRequest = {
  ...patchRequest,
  replaceLinks: { type: 'bool', about: 'End all links that `links` does not name' },
} as const satisfies MessageSpec;
export const putResponse = message('KvPutResponse', {
  revision,
  version: { type: { message: version }, about: 'The new version' },
  customMetadata,
  warnings: warningsField,
});

const offlineTtlMs = {
  type: 'uint64',
  optional: true,
  about:
    'How long clients may use a cached secret, in memory or on disk, after the vault last responded; 0: not at all. Absent: one day, only in memory',
} as const;

export const getRequest = {
  ...secretPath,
  version: { type: 'uint32', about: 'The version; 0: the current one' },
} as const satisfies MessageSpec;
export const readRequest = {
  ...getRequest,
  allFields: {
    type: 'bool',
    optional: true,
    inRules: { scope: 'if-named' },
    about: 'Refuse the request if the caller may read only some fields',
  },
} as const satisfies MessageSpec;
export const getResponse = {
  revision,
  data: { ...data, optional: true, about: 'Absent when deleted or destroyed' },
  version: { type: { message: version }, about: 'The version that was read' },
  customMetadata,
  mount: {
    ...mount,
    about: 'The mount that contains the secret, if the request has split the path in another place',
  },
  offlineTtlMs,
  partial: {
    type: 'bool',
    optional: true,
    about: 'The caller may read only some fields, so the secret may have more',
  },
} as const satisfies MessageSpec;

export const linkedGetRequest = {
  ...readRequest,
  skipBrokenLinks: {
    type: 'bool',
    about: 'Leave out fields whose links do not work, instead of failing',
  },
} as const satisfies MessageSpec;
export const linkedGetResponse = {
  ...getResponse,
  links,
  sources: {
    type: { list: 'string' },
    sensitive: true,
    about: 'The secrets that the links lead to, also through others',
  },
  brokenLinks: { type: 'map', sensitive: true, about: 'Why each skipped link does not work' },
} as const satisfies MessageSpec;

export const listRequest = {
  mount,
  path: { ...path, about: 'A folder: "" or "team/"' },
  ...sensitivePageFields,
  anyOrder,
} as const satisfies MessageSpec;
export const listResponse = {
  revision,
  names: {
    type: { list: 'string' },
    sensitive: true,
    about: 'Folders end with "/"; sorted unless `anyOrder` is set',
  },
  more: moreField,
} as const satisfies MessageSpec;

export const scanRequest = {
  ...listRequest,
  after: { ...listRequest.after, max: path.max, about: 'Start after this path' },
} as const satisfies MessageSpec;
export const scanResponse = {
  ...listResponse,
  names: { ...listResponse.names, about: 'Paths below the folder' },
} as const satisfies MessageSpec;

export const pathRequest = secretPath satisfies MessageSpec;
export const deleteRequest = message('KvDeleteRequest', secretPath);
export const versionsRequest = message('KvVersionsRequest', {
  ...secretPath,
  versions: { type: { list: 'uint32' }, max: 1000, about: 'Versions; missing ones are ignored' },
});
export const rollbackRequest = {
  ...secretPath,
  version: {
    type: 'uint32',
    about: 'The version whose data is written again; 0: the previous one',
  },
  cas,
  replaceLinks: { type: 'bool', since: '0.5.0', about: 'End the links that this version lacks' },
} as const satisfies MessageSpec;
export const found = {
  type: 'string',
  about:
    'For deletions and their reversal, what was at the path: "secret", "folder" (only if the caller may list it) or "nothing"',
} as const;

export const changeResponse = message('KvChangeResponse', {
  revision,
  passedOver: {
    type: { list: 'uint32' },
    about:
      "Requested versions that don't exist: all if there is no such secret; for undelete also destroyed ones",
  },
  warnings: warningsField,
  found,
});

const inForce = message('KvSettings', {
  maxVersions: { type: 'uint32', about: 'Number of versions to keep' },
  casRequired: { type: 'bool', about: 'Writes must name the current version' },
  deleteVersionAfterMs: { type: 'uint64', about: 'Age at which versions are deleted; 0: never' },
  offlineTtlMs,
});

export const metadataResponse = message('KvMetadataResponse', {
  revision,
  createdAtMs: { type: 'uint64', about: 'First write' },
  updatedAtMs: { type: 'uint64', about: 'Last write' },
  currentVersion: { type: 'uint32', about: 'The current version; 0: none yet' },
  oldestVersion: { type: 'uint32', about: 'The oldest stored version' },
  maxVersions: { type: 'uint32', about: 'Number of versions to keep; 0: as set for the mount' },
  casRequired: { type: 'bool', about: 'Writes must name the current version' },
  deleteVersionAfterMs: { type: 'uint64', about: 'Age limit of versions; 0: as set for the mount' },
  customMetadata,
  versions: { type: { list: { message: version } }, about: 'Oldest first' },
  inForce: {
    type: { message: inForce },
    about: 'The settings that apply to the next version, combined from the secret and the mount',
  },
  offlineTtlMs: { ...offlineTtlMs, about: 'As in a read; absent: as set for the mount' },
});

const custom = message('KvCustomMetadata', {
  entries: { type: 'map', max: 64, sensitive: true, approversRead: true, about: 'At most 64' },
  remove: { type: { list: 'string' }, max: 64, about: 'Keys to remove (patchMetadata only)' },
  removeAll: { type: 'bool', about: 'Remove all stored keys first (patchMetadata only)' },
});

const settings = {
  maxVersions: { type: 'uint32', optional: true, about: 'Versions to keep; 0: the default' },
  casRequired: { type: 'bool', optional: true, about: 'Writes must name the current version' },
  deleteVersionAfterMs: {
    type: 'uint64',
    optional: true,
    about: 'Time after which new versions are deleted; 0: never',
  },
  offlineTtlMs: { ...offlineTtlMs, about: 'As in a read; absent: unchanged' },
  resetOfflineTtl: {
    type: 'bool',
    inRules: {
      sentAt: 'offline_ttl',
      sentValue: (resets: boolean) => (resets ? 'default' : undefined),
    },
    about: "Reset it to the mount's value; for a mount, to the default of one day, only in memory",
  },
} as const satisfies MessageSpec;

export const putMetadataRequest = message('KvPutMetadataRequest', {
  ...secretPath,
  ...settings,
  customMetadata: {
    type: { message: custom },
    optional: true,
    inRules: {
      sentAt: 'custom_metadata',
      sentValue: ({ remove = [], removeAll }: Partial<MessageOf<typeof custom>>) =>
        removeAll === true || remove.length > 0 ? null : undefined,
    },
    about: 'Absent: unchanged',
  },
});

export const getConfigRequest = { mount } as const satisfies MessageSpec;
export const configResponse = message('KvConfigResponse', {
  revision,
  maxVersions: { type: 'uint32', about: '0: the default, 10' },
  casRequired: { type: 'bool', about: 'For the whole mount' },
  deleteVersionAfterMs: { type: 'uint64', about: 'When it expires; 0: never' },
  offlineTtlMs,
});
export const putConfigRequest = {
  mount,
  ...settings,
  deleteVersionAfterMs: {
    ...settings.deleteVersionAfterMs,
    about:
      "Time after which new versions are deleted; 0: as set for each secret; 1: never, regardless of the secret's setting",
  },
} as const satisfies MessageSpec;
