/** The operations that start, stop and list the syncing of secrets to destinations. */
import { hex } from '../../../lib/index.ts';
import {
  defineOperation,
  mountAt,
  type Operation,
  type ProcedureContext,
  pluginError,
  resumeField,
  setUpAfter,
} from '../../../vault/index.ts';
import * as messages from './sync-messages.ts';
import {
  type Association,
  copiedIn,
  locationOf,
  putAssociation,
  type SecretLocation,
  type SyncRecord,
  syncsOf,
} from './sync-records.ts';
import {
  at,
  type DestinationName,
  inUse,
  type Named,
  PATH,
  readForSync,
  requireDestination,
} from './sync-requests.ts';
import { syncStates } from './sync-responses.ts';
import type { Syncer } from './syncer.ts';

const ID_BYTES = 16;
/** How long a request waits for the first copy, so that people see at once whether it works. */
const FIRST_MS = 3_000;

interface NamedSecret {
  readonly mount: string;
  readonly secretName: string;
}

export const setupFields = {
  takeOver: {
    type: 'bool',
    about: 'Replace a secret of the same name at the destination that the vault did not create',
  },
  resume: resumeField,
} as const;
export const removalFields = {
  keepCopies: {
    type: 'bool',
    about: 'Leave the synced secrets at the destination, and stop managing them',
  },
} as const;

export function setOperation(copier: Syncer): Operation {
  return defineOperation({
    name: 'sync.setAssociation',
    summary: 'Starts syncing a secret to a destination, or syncs it again',
    pathTemplate: `${PATH}/associations/set`,
    capability: 'update',
    addsData: true,
    request: {
      ...messages.destinationFields,
      ...messages.secretFields,
      ...setupFields,
    },
    response: messages.associatedResponse,
    run: {
      kind: 'procedure',
      async handle(c, request) {
        const {
          result: { place, copied },
        } = await c.transact((storage) => {
          const context = { ...c, storage };
          const destination = requireDestination(context, request);
          if (destination.ending !== undefined)
            throw inUse('it is being deleted with its synced secrets');
          const { mount, path, copied } = secretAt(copier, context, request);
          // The caller must be able to read the secret, or they could have it copied to a store where they can.
          const reader = { storage, mount, nowMs: c.nowMs, consumer: at(request) };
          if (readForSync(c.secrets, copied, reader, path) === undefined)
            throw pluginError(
              'sync.not-found',
              'Cannot sync the secret: there is none at this path',
            );
          const secret = locationOf(mount, path);
          const before = syncsOf(storage, secret)[at(request)];
          const { secretNameTemplate: template, granularity } = destination;
          putAssociation(storage, secret, at(request), {
            id: before?.id ?? hex(c.random.bytes(ID_BYTES)),
            edition: (before?.edition ?? 0) + 1,
            naming: {
              template,
              granularity,
              namespacePath: c.namespace.path,
              namespaceId: hex(c.namespace.uuid),
              mountPath: mount.path,
              mountAccessor: mount.accessor ?? '',
              secretPath: path,
            },
            copies: toWriteAgain(before?.copies ?? {}),
            status: 'PENDING',
            reason: '',
            updatedAtMs: c.nowMs,
            version: before?.version ?? 0,
            // An association that was being removed begins again, so the caller is responsible for it.
            ...setUpAfter(c.caller, before, {
              ...request,
              isRedirected: before?.ending !== undefined,
            }),
            ...(request.takeOver ? { takesOver: true as const } : {}),
          });
          return { place: secret, copied };
        });
        await copier.copyNow(place, at(request), copied, FIRST_MS);
        return await statusAfterAttempt(copier, c, request, place);
      },
    },
  });
}

/** Marks the vault's copies to be written again, including those that others have changed. */
function toWriteAgain(copies: Association['copies']): Association['copies'] {
  const again: Record<string, SyncRecord> = {};
  for (const [name, copy] of Object.entries(copies)) {
    const { revision: _, trouble, ...rest } = copy;
    again[name] = trouble === 'foreign' ? copy : rest;
  }
  return again;
}

export function removeOperation(copier: Syncer): Operation {
  return defineOperation({
    name: 'sync.removeAssociation',
    summary: 'Stops syncing a secret to a destination, and deletes it there',
    pathTemplate: `${PATH}/associations/remove`,
    capability: 'update',
    onlyRemoves: true,
    request: {
      ...messages.destinationFields,
      ...messages.secretFields,
      ...removalFields,
    },
    response: messages.associatedResponse,
    run: {
      kind: 'procedure',
      async handle(c, request) {
        const {
          result: { place, copied },
        } = await c.transact((storage) => {
          const context = { ...c, storage };
          requireDestination(context, request);
          const { mount, path, copied } = secretAt(copier, context, request);
          const secret = locationOf(mount, path);
          const before = syncsOf(storage, secret)[at(request)];
          if (before === undefined) return { place: secret, copied };
          putAssociation(storage, secret, at(request), {
            ...before,
            edition: before.edition + 1,
            status: 'PENDING',
            reason: '',
            updatedAtMs: c.nowMs,
            ending: request.keepCopies ? 'without-copies' : 'after-copies',
          });
          return { place: secret, copied };
        });
        await copier.copyNow(place, at(request), copied, FIRST_MS);
        return await statusAfterAttempt(copier, c, request, place);
      },
    },
  });
}

/** The state of the association after the first attempt. */
async function statusAfterAttempt(
  copier: Syncer,
  c: ProcedureContext,
  request: Named & NamedSecret,
  location: SecretLocation,
) {
  const { type: storeType, name: storeName } = request;
  const { result: associatedSecrets } = await c.transact((storage) =>
    syncStates(
      { copier, storage, nowMs: c.nowMs },
      location,
      syncsOf(storage, location),
      at(request),
    ),
  );
  return { associatedSecrets, storeType, storeName };
}

export function listOperations(copier: Syncer): readonly Operation[] {
  return [
    defineOperation({
      name: 'sync.listAssociations',
      summary: 'Shows which secrets are synced to a destination, each with its sync status',
      pathTemplate: `${PATH}/associations`,
      capability: 'read',
      request: messages.destinationFields,
      response: messages.associatedResponse,
      run: {
        kind: 'read',
        async handle(c, request) {
          requireDestination(c, request);
          const associatedSecrets = [];
          for await (const { location, copies } of copiedIn(c.storage, c.namespace.uuid)) {
            c.signal.throwIfAborted();
            if (at(request) in copies)
              associatedSecrets.push(
                ...(await syncStates({ ...c, copier }, location, copies, at(request))),
              );
          }
          return { associatedSecrets, storeType: request.type, storeName: request.name };
        },
      },
    }),
    defineOperation({
      name: 'sync.listSecrets',
      summary: 'Lists the synced secrets',
      pathTemplate: 'sys/sync/associations',
      capability: 'list',
      request: {},
      response: messages.listSecretsResponse,
      run: {
        kind: 'read',
        async handle(c) {
          const secrets = [];
          for await (const { location, copies } of copiedIn(c.storage, c.namespace.uuid)) {
            c.signal.throwIfAborted();
            const [first] = await syncStates({ ...c, copier }, location, copies);
            const { mount = '', secretName = '' } = first ?? {};
            secrets.push({ mount, secretName, associations: Object.keys(copies).length });
          }
          return { secrets };
        },
      },
    }),
    defineOperation({
      name: 'sync.getSecret',
      summary: 'Shows the destinations that a secret is synced to, each with its sync status',
      pathTemplate: 'sys/sync/associations/destinations',
      capability: 'read',
      request: messages.secretFields,
      response: messages.destinationsOfSecretResponse,
      run: {
        kind: 'read',
        async handle(c, request) {
          const found = mountAt(c.storage, c.namespace.uuid, wholePath(request));
          if (found === undefined || found.path === '') return { associatedDestinations: [] };
          const location = locationOf(found.mount, found.path);
          const copies = syncsOf(c.storage, location);
          return { associatedDestinations: await syncStates({ ...c, copier }, location, copies) };
        },
      },
    }),
  ];
}

export function wholePath({ mount, secretName }: NamedSecret): string {
  return `${mount.replace(/^\/|\/$/g, '')}/${secretName.replace(/^\//, '')}`;
}

/** @throws StrongroomError `sync.not-found` */
function secretAt(copier: Syncer, { storage, namespace }: DestinationName, request: NamedSecret) {
  const found = mountAt(storage, namespace.uuid, wholePath(request));
  const copied = found && copier.engineOf(found.mount);
  if (copied === undefined || found === undefined || found.path === '')
    throw pluginError(
      'sync.not-found',
      'Cannot find the secret: name a mount with versioned secrets (KV version 2), and the path there',
    );
  return { ...found, copied };
}
