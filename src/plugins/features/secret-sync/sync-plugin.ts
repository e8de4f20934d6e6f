import { isPayload, type Payload } from '../../../lib/index.ts';
import {
  changeOf,
  defineOperation,
  type Label,
  latestRule,
  type Operation,
  type Plugin,
  type ReadContext,
  removedKeys,
  resumeField,
  revision,
  settingItem,
  setUpAfter,
  steeringFields,
  type VaultCore,
  type WriteContext,
  weakeningFields,
} from '../../../vault/index.ts';
import { warnings } from '../../../vault/plugin/index.ts';
import { checkName, type StorageView } from '../../../vault/storage/index.ts';
import { listOperations, removeOperation, setOperation } from './association-operations.ts';
import { associationSetting } from './association-setting.ts';
import {
  changedDestination,
  changesAccount,
  isMoved,
  requireOperator,
} from './checked-destination.ts';
import { destinationPresets } from './destination-presets.ts';
import { statesOperation } from './destination-states.ts';
import { storeKind } from './store-kinds.ts';
import * as messages from './sync-messages.ts';
import { syncOutlets } from './sync-outlets.ts';
import {
  copiedIn,
  destinationAt,
  destinationRecords,
  destinationsIn,
  putDestination,
  syncKinds,
} from './sync-records.ts';
import {
  at,
  type DestinationName,
  inUse,
  type Named,
  notFound,
  PATH,
  readForSync,
  requireDestination,
} from './sync-requests.ts';
import { destinationResponseOf, mountOf } from './sync-responses.ts';
import { settingOperations } from './sync-settings.ts';
import type { Syncer } from './syncer.ts';
import { testOperation } from './test-destination.ts';

const DESTINATIONS_MAX = 256;

const setting: Operation['setting'] = {
  credentials: messages.credentials,
  stored: ({ storage, namespace }, { type, name }) =>
    destinationAt(storage, namespace.uuid, [type, name].join('/')),
  transient: ['tagsToRemove', 'resume'],
  // These depend on the type's code, which is loaded on demand.
  defaults: (_, { granularity, secretNameTemplate }) => ({ granularity, secretNameTemplate }),
  targetOf({ storage, namespace }, { type, name }) {
    const found = destinationAt(storage, namespace.uuid, [type, name].join('/'));
    return found?.ending === undefined ? { type, name } : undefined;
  },
  writtenAs({ connectionDetails, options }) {
    const shown = [connectionDetails, options].filter(isPayload).flatMap(Object.entries);
    return Object.fromEntries(shown.filter(([field]) => !messages.credentialFields.has(field)));
  },
  resets: (values, current) => ({
    tagsToRemove: removedKeys(values['customTags'], current['customTags']),
  }),
};

/** `sync.*`: copies of secrets in other stores, as in Vault's API. */
export function syncPlugin({
  copier,
  core,
}: {
  readonly copier: Syncer;
  readonly core: Pick<VaultCore, 'clock'>;
}): Plugin {
  return {
    kind: 'system',
    type: 'sync',
    about: 'Secret sync: syncs secrets to external destinations, such as GitHub Actions secrets.',
    forms: {
      putDestination: {
        title: 'Sync destination',
        section: 'Integrations',
        testedBy: 'testDestination',
        presets: destinationPresets,
      },
      putAssociation: { title: 'Synced secret' },
      configure: { title: 'Options of secret sync', section: 'Integrations' },
    },
    actions: ['testDestination'],
    errors: {
      'sync.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'sync.in-use': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
    },
    records: {
      destination: {
        number: syncKinds.destination,
        ...mirrored(['sync destination', 'sys/sync/destinations/{name}']),
      },
      copiedSecret: {
        number: syncKinds.copiedSecret,
        ...mirrored(['synced secret', 'sys/sync/associations']),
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
      ...associationSetting,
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
      testOperation(core.clock),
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
    ...(how === 'patch' ? {} : { exists: isThere, setting }),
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
      reuseCredentials: weakeningFields.reuseCredentials,
    },
    response: { ...messages.destinationResponse, warnings },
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
  return storage.has(destinationRecords.area(namespace.uuid), [type, name]);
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
      ...steeringFields,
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

/** A sync that was removed must not send secrets again. */
function mirrored(label: Label) {
  return {
    inRestore: { mirror: latestRule(label) },
    items: [settingItem(label, { isOnlyDeletion: true })],
  };
}
