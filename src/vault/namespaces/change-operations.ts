import { createHash, timingSafeEqual } from 'node:crypto';
import { invalidRequest, StrongroomError } from '../../lib/index.ts';
import { changeResponse } from '../mounts/mount-messages.ts';
import { revision } from '../plugin/messages/common-fields.ts';
import { defineOperation, type Operation } from '../plugin/operations/define-operation.ts';
import type { MessageSpec } from '../plugin/operations/operation.ts';
import type { NamespaceRecord, NamespaceRef } from '../records/namespace-record.ts';
import { encodeRecord } from '../records/record-areas.ts';
import { namespaceSegments } from '../storage/paths.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import { notFound } from './namespace-registry.ts';
import * as stored from './stored-namespaces.ts';

const UNLOCK_KEY_BYTES = 16;
const LOCK = 'sys/namespaces/api-lock';

const changeRequest = {
  ...stored.request,
  customMetadata: { ...stored.customMetadata, about: 'The metadata to set; the rest stays' },
  remove: {
    type: { list: 'string' },
    max: 64,
    inRules: {
      sentAt: 'custom_metadata',
      sentValue: (names: readonly string[]) => (names.length > 0 ? null : undefined),
    },
    about: 'Names to remove',
  },
  removeAll: {
    type: 'bool',
    inRules: {
      sentAt: 'custom_metadata',
      sentValue: (isSet: boolean) => (isSet ? null : undefined),
    },
    about: 'Remove all stored names first',
  },
} as const satisfies MessageSpec;
const path = {
  ...stored.request.path,
  about: "The path relative to the request's namespace; empty: that namespace",
};
const unlockKey = {
  type: 'string',
  max: 128,
  sensitive: true,
  about: 'The key to unlock it; shown only once',
} as const;

/** Operations that change a namespace's metadata, and lock or unlock it. */
export function changeOperations(): readonly Operation[] {
  return [
    defineOperation({
      name: 'namespace.patch',
      summary: 'Changes the custom metadata of a namespace',
      pathTemplate: 'sys/namespaces/{path}',
      capability: 'patch',
      request: changeRequest,
      response: stored.response,
      run: {
        kind: 'write',
        handle({ storage, namespace }, { path, customMetadata, remove, removeAll }) {
          const full = stored.fullPath(namespace, path);
          const retained = Object.entries(there(storage, full).customMetadata ?? {});
          const all = { ...Object.fromEntries(removeAll ? [] : retained), ...customMetadata };
          for (const name of remove) delete all[name];
          return changed(storage, full, { customMetadata: stored.checkedMetadata(all) });
        },
      },
    }),
    defineOperation({
      name: 'namespace.lock',
      summary: 'Locks a namespace and everything in it',
      pathTemplate: `${LOCK}/lock/{path}`,
      http: { alsoAt: [`${LOCK}/lock`] },
      policyPath: (request) => policyPathOf('lock', request.path),
      capability: 'update',
      onlyRemoves: true,
      limitsGrowth: false,
      request: { path },
      response: { revision, unlockKey },
      run: {
        kind: 'write',
        handle({ storage, namespace, random }, { path }) {
          const full = lockable(namespace, path);
          if (there(storage, full).unlockHash !== undefined)
            throw refused('lock', 'it is already locked');
          const key = Buffer.from(random.bytes(UNLOCK_KEY_BYTES)).toString('hex');
          changed(storage, full, { unlockHash: hashOf(key).toString('hex') });
          return { unlockKey: key };
        },
      },
    }),
    defineOperation({
      name: 'namespace.unlock',
      summary: 'Unlocks a namespace; a root token needs no key',
      pathTemplate: `${LOCK}/unlock/{path}`,
      http: { alsoAt: [`${LOCK}/unlock`] },
      policyPath: (request) => policyPathOf('unlock', request.path),
      capability: 'update',
      runsWhenLocked: true,
      request: {
        path,
        unlockKey: { ...unlockKey, about: 'The unlock key that was returned when it was locked' },
      },
      response: changeResponse,
      run: {
        kind: 'write',
        handle({ storage, namespace, caller }, { path, unlockKey }) {
          const full = lockable(namespace, path);
          const { unlockHash, ...rest } = there(storage, full);
          if (unlockHash === undefined) throw refused('unlock', 'it is not locked');
          const isRight = timingSafeEqual(hashOf(unlockKey), Buffer.from(unlockHash, 'hex'));
          if (!isRight && !caller.acl.isRoot) throw refused('unlock', 'incorrect unlock key');
          storage.put(stored.records, full, encodeRecord(rest));
          return {};
        },
      },
    }),
  ];
}

function there(storage: StorageTransaction, full: readonly string[]): NamespaceRecord {
  const found = stored.read(storage, full);
  if (found === undefined || found.deleting === true) throw notFound();
  return found;
}

function changed(
  storage: StorageTransaction,
  full: readonly string[],
  by: Partial<NamespaceRecord>,
) {
  const record = { ...there(storage, full), ...by };
  storage.put(stored.records, full, encodeRecord(record));
  return stored.describeNamespace(full, record);
}

function lockable(namespace: NamespaceRef, path: string): readonly string[] {
  const full = path === '' ? namespaceSegments(namespace.path) : stored.fullPath(namespace, path);
  if (full.length === 0) throw refused('lock', 'root namespace cannot be locked');
  return full;
}

function policyPathOf(what: 'lock' | 'unlock', path: string): string {
  return path === '' ? `${LOCK}/${what}` : `${LOCK}/${what}/${path}`;
}

/** Hashes a namespace's unlock key. It needs no salt, because the key is random. */
function hashOf(key: string): Buffer {
  return createHash('sha256').update(key).digest();
}

function refused(what: 'lock' | 'unlock', why: string): StrongroomError {
  return invalidRequest(`Cannot ${what} the namespace: ${why}`);
}
