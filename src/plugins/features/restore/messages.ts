import { type MessageOf, type MessageSpec, message, revision } from '../../../vault/index.ts';

export const id = {
  type: 'string',
  max: 64,
  about: 'The id that `restore.open` has returned',
} as const;
const name = { type: 'string', max: 4096, sensitive: true, approversRead: true } as const;

export const opening = {
  foreign: { type: 'bool', about: 'Accept a snapshot of a cluster that the leader can unseal' },
  shares: { type: { list: 'string' }, sensitive: true, about: 'Key shares of its time' },
} as const satisfies MessageSpec;

export const stepNumber = { type: 'uint32', about: 'Counts the steps, from 1' } as const;

export const selection = {
  session: id,
  kind: {
    type: 'string',
    max: 16,
    about: 'mount, auth, namespace, key, secret, version, policy or setting',
  },
  namespace: { type: 'string', max: 1024, about: 'The namespace of the item; empty: the root' },
  from: { ...name, about: 'Its name in the backup; that of a key or secret begins with its mount' },
  to: { ...name, about: 'Its new name; empty: it is restored in its place' },
  write: { type: 'bool', about: 'Restore it; otherwise only say what would change' },
  reviveDestroyed: { type: 'bool', about: 'Also restore versions that were destroyed since' },
  reviveRevoked: {
    type: 'bool',
    about: 'Do not repeat in a copy what its original has revoked since',
  },
  sameServer: {
    type: 'bool',
    about: 'Skip what would give a static role or library a server with another address',
  },
  version: {
    type: 'uint32',
    since: '0.5.0',
    about: 'For the kind "version": the version of the KV 2 secrets',
  },
} as const satisfies MessageSpec;

export type Selection = MessageOf<typeof selection>;

export const storedSource = message('RestoreSource', {
  name: { type: 'string', about: 'The `source` for `restore.open`' },
  kind: { type: 'string', about: 'backup; state: a restore has replaced it' },
  takenAtMs: { type: 'uint64', about: 'When it was taken or replaced' },
  isVerified: { type: 'bool', about: 'Whether it is a backup that has passed its test restore' },
});

const item = message('RestoreItem', {
  result: {
    type: 'string',
    about:
      'restored; planned: in a preview; left: on purpose; skipped: it cannot be restored; warning',
  },
  path: { type: 'string', sensitive: true, about: 'From the root namespace' },
  detail: { type: 'string', sensitive: true, about: 'The change, or the reason' },
});

export const restoredSecret = message('RestoredSecret', {
  path: {
    type: 'string',
    sensitive: true,
    about: 'Below the mount; "*" stands for a name that the caller may not list',
  },
  version: { type: 'uint32', about: 'The version in the snapshot' },
  createdAtMs: { type: 'uint64', about: 'When it was written' },
  state: {
    type: 'string',
    about:
      'The current state: same, changed, deleted, missing, damaged or destroyed; gone: not in the snapshot either; hidden: the caller may not know',
  },
  written: { type: 'uint32', about: 'The new version; 0: none was written' },
  reason: { type: 'string', about: 'Why none was written' },
  data: { type: 'bytes', optional: true, sensitive: true, about: 'The data, if it was requested' },
  warnings: { type: { list: 'string' }, about: 'Warnings of the write' },
});

export const progress = {
  revision,
  items: { type: { list: { message: item } }, about: 'The results of this step' },
  unchanged: { type: 'uint32', about: 'How many other items of this step are as in the backup' },
  isDone: { type: 'bool', about: 'Whether this was the last step' },
} as const satisfies MessageSpec;
