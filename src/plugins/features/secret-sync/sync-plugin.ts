import { hex, type Payload } from '../../../lib/index.ts';
import {
  changeOf,
  defineOperation,
  latestRule,
  mountAt,
  type Operation,
  type Plugin,
  type ProcedureContext,
  pluginError,
  type ReadContext,
  resumeField,
  revision,
  type SecretGuard,
  type Synced,
  setUpAfter,
  type WriteContext,
} from '../../../vault/index.ts';
import { checkName, type StorageView } from '../../../vault/storage/index.ts';
import {
  changedDestination,
  changesAccount,
  isMoved,
  requireOperator,
} from './checked-destination.ts';
import { statesOperation } from './destination-states.ts';
import { storeKind } from './store-kinds.ts';
import * as messages from './sync-messages.ts';
import { syncOutlets } from './sync-outlets.ts';
import {
  type Association,
  areaOf,
  copiedIn,
  type Destination,
  destinationAt,
  destinationsIn,
  locationOf,
  putAssociation,
  putDestination,
  type SecretLocation,
  type SyncRecord,
  syncKinds,
  syncsOf,
} from './sync-records.ts';
import { destinationResponseOf, mountOf, syncStates } from './sync-responses.ts';
import { settingOperations } from './sync-settings.ts';
import type { Syncer } from './syncer.ts';
import { testOperation } from './test-destination.ts';

const PATH = 'sys/sync/destinations/{type}/{name}';
const DESTINATIONS_MAX = 256;
const ID_BYTES = 16;
/** How long a request waits for the first copy, so that people see at once whether it works. */
const FIRST_MS = 3_000;

type DestinationName = Pick<ReadContext, 'storage' | 'namespace'>;
interface Named {
  readonly type: string;
  readonly name: string;
}
interface NamedSecret {
  readonly mount: string;
  readonly secretName: string;
}

/** `sync.*`: copies of secrets in other stores, as in Vault's API. */
export function syncPlugin({ copier }: { readonly copier: Syncer }): Plugin {
  return {
    kind: 'system',
    type: 'sync',
    about: 'Secret sync: syncs secrets to external destinations, such as GitHub Actions secrets.',
    errors: {
      'sync.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'sync.in-use': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
    },
    records: {
      destination: {
        number: syncKinds.destination,
        inRestore: { mirror: latestRule(['sync destination', 'sys/sync/destinations/{name}']) },
      },
      copiedSecret: {
        number: syncKinds.copiedSecret,
        inRestore: { mirror: latestRule(['synced secret', 'sys/sync/associations']) },
      },
    },
    outlets: syncOutlets,
    operations: [
      putOperation(copier, 'put'),
      putOperation(copier, 'patch'),
      defineOperation({
        name: 'sync.getDestination',
        summary: 'Shows a sync destination, without its credentials',
        pathTemplate: PATH,
        capability: 'read',
        request: messages.destinationFields,
        response: messages.destinationResponse,
        run: {
          kind: 'read',
          handle: (c, request) =>
            destinationResponseOf(at(request), requireDestination(c, request)),
        },
      }),
      deleteOperation(copier),
      defineOperation({
        name: 'sync.listDestinations',
        summary: 'Lists the sync destinations',
        pathTemplate: 'sys/sync/destinations/{type}',
        capability: 'list',
        request: {
          type: {
            ...messages.destinationFields.type,
            about: 'Only destinations of this type; default: all',
          },
        },
        response: messages.listDestinationsResponse,
        run: {
          kind: 'read',
          async handle({ storage, namespace }, { type: wanted }) {
            const destinations: Named[] = [];
            for await (const [destinationId] of destinationsIn(storage, namespace.uuid)) {
              const [type = '', name = ''] = destinationId.split('/');
              if (wanted === '' || wanted === type) destinations.push({ type, name });
            }
            return { destinations };
          },
        },
      }),
      setOperation(copier),
      removeOperation(copier),
      statesOperation(),
      testOperation(copier),
      ...listOperations(copier),
      ...settingOperations(() => copier.settingsChanged()),
    ],
  };
}

function putOperation(copier: Syncer, how: 'put' | 'patch'): Operation {
  return defineOperation({
    name: `sync.${how}Destination`,
    summary: how === 'put' ? 'Creates or updates a sync destination' : 'Updates a sync destination',
    pathTemplate: PATH,
    capability: how === 'put' ? 'create-or-update' : 'patch',
    ...(how === 'patch' ? {} : { exists: isThere }),
    http: messages.refusedSettings,
    request: {
      ...messages.destinationFields,
      ...changeOf({ ...messages.connectionFields, ...messages.optionFields }),
      tagsToRemove: {
        type: { list: 'string' },
        max: 32,
        about: 'Names to remove from custom_tags',
      },
      resume: resumeField,
    },
    response: messages.destinationResponse,
    run: {
      kind: 'write',
      async handle(c, request) {
        const { type, name, resume, ...input } = request;
        const kind = await storeKind(type);
        const destinationId = `${type}/${checkName(name, 'name')}`;
        const before = destinationAt(c.storage, c.namespace.uuid, destinationId);
        if (before === undefined) {
          if (how === 'patch') throw notFound();
          await requireCapacity(c);
        }
        if (before?.ending !== undefined)
          throw inUse('it is being deleted with its synced secrets');
        const after = changedDestination(kind, input as Payload, before, c.random);
        requireOperator(c, kind, destinationId, after);
        const movesCopies = before !== undefined && isMoved(kind, before, after);
        if (movesCopies && (await hasSyncs(c, destinationId)))
          throw inUse(
            'it has synced secrets, which this change would move; remove its associations first, or create another destination',
          );
        const hasNewAccount = before !== undefined && changesAccount(kind, before, after);
        if (hasNewAccount || (resume && before?.isPaused === true))
          await requireReadable(copier, c, destinationId);
        const isRedirected = movesCopies || hasNewAccount;
        const stored = { ...after, ...setUpAfter(c.caller, before, { resume, isRedirected }) };
        putDestination(c.storage, c.namespace.uuid, destinationId, stored);
        c.afterCommit(() => copier.changed(c.namespace.uuid, destinationId));
        return destinationResponseOf(destinationId, stored);
      },
    },
  });
}

function isThere(
  storage: StorageView,
  _: unknown,
  { type, name }: Named,
  namespace: ReadContext['namespace'],
): boolean {
  return storage.has(areaOf(namespace.uuid, 'destination'), [type, name]);
}

function deleteOperation(copier: Syncer): Operation {
  return defineOperation({
    name: 'sync.deleteDestination',
    summary: 'Deletes a destination; with `purge`, its synced secrets are deleted first',
    pathTemplate: PATH,
    capability: 'delete',
    request: {
      ...messages.destinationFields,
      purge: { type: 'bool', about: 'Delete all synced secrets there, and then the destination' },
      keepCopies: {
        type: 'bool',
        about: 'Leave the synced secrets at the destination, and stop managing them',
      },
      forceDelete: { type: 'bool', about: 'The same as keep_copies, unless purge is set' },
    },
    response: { revision },
    run: {
      kind: 'write',
      async handle(c, request) {
        const location = at(request);
        const { purge, forceDelete } = request;
        const keepCopies = request.keepCopies || (forceDelete && !purge);
        const destination = destinationAt(c.storage, c.namespace.uuid, location);
        // Repeated requests are common, because clients wait until it is gone.
        if (destination === undefined) return {};
        if (!purge && !keepCopies && (await hasSyncs(c, location)))
          throw inUse('it has synced secrets; use purge=true to delete them, or keep_copies=true');
        const ending = keepCopies ? 'without-copies' : 'after-copies';
        putDestination(c.storage, c.namespace.uuid, location, { ...destination, ending });
        c.afterCommit(() => copier.changed(c.namespace.uuid, location));
        return {};
      },
    },
  });
}

function setOperation(copier: Syncer): Operation {
  return defineOperation({
    name: 'sync.setAssociation',
    summary: 'Starts syncing a secret to a destination, or syncs it again',
    pathTemplate: `${PATH}/associations/set`,
    capability: 'update',
    addsData: true,
    request: {
      ...messages.destinationFields,
      ...messages.secretFields,
      takeOver: {
        type: 'bool',
        about: 'Replace a secret of the same name at the destination that the vault did not create',
      },
      resume: resumeField,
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

function removeOperation(copier: Syncer): Operation {
  return defineOperation({
    name: 'sync.removeAssociation',
    summary: 'Stops syncing a secret to a destination, and deletes it there',
    pathTemplate: `${PATH}/associations/remove`,
    capability: 'update',
    request: {
      ...messages.destinationFields,
      ...messages.secretFields,
      keepCopies: {
        type: 'bool',
        about: 'Leave the synced secrets at the destination, and stop managing them',
      },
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

function listOperations(copier: Syncer): readonly Operation[] {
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

function at({ type, name }: Named): string {
  return `${type}/${name}`;
}

function requireDestination({ storage, namespace }: DestinationName, request: Named): Destination {
  const found = destinationAt(storage, namespace.uuid, at(request));
  if (found === undefined) throw notFound();
  return found;
}

function wholePath({ mount, secretName }: NamedSecret): string {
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

async function requireCapacity({ storage, namespace }: WriteContext): Promise<void> {
  let count = 0;
  for await (const _ of destinationsIn(storage, namespace.uuid)) count++;
  if (count >= DESTINATIONS_MAX) throw inUse(`this namespace has ${count} destinations already`);
}

async function hasSyncs(
  { storage, namespace }: DestinationName,
  destination: string,
): Promise<boolean> {
  for await (const { copies } of copiedIn(storage, namespace.uuid))
    if (destination in copies) return true;
  return false;
}

/** Requires the right to read the secrets, because their copies will go to an account that the caller has chosen. */
async function requireReadable(
  copier: Syncer,
  c: WriteContext,
  destination: string,
): Promise<void> {
  for await (const { location, copies } of copiedIn(c.storage, c.namespace.uuid)) {
    if (!(destination in copies)) continue;
    const mount = await mountOf(c.storage, location);
    const copied = mount && copier.engineOf(mount);
    if (mount !== undefined && copied !== undefined)
      readForSync(
        c.secrets,
        copied,
        { storage: c.storage, mount, nowMs: c.nowMs, consumer: destination },
        location.path,
      );
  }
}

/** @throws StrongroomError `auth.permission-denied` */
function readForSync(
  guard: SecretGuard,
  engine: Synced,
  ...[reader, path]: Parameters<Synced['current']>
) {
  const { mount } = reader;
  guard.read({ mount, path }, 'read');
  const current = engine.current(reader, path);
  for (const source of (current !== 'changing' && current?.sources) || [])
    guard.recordUnchecked('link', { mount, path: source }, 'read');
  return current;
}

function notFound() {
  return pluginError(
    'sync.not-found',
    'Cannot find the destination: no destination with this name exists',
  );
}

function inUse(why: string) {
  return pluginError('sync.in-use', `Cannot change the destination: ${why}`);
}
