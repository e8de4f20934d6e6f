/**
 * An association as a setting, with a path of its own. Vault's API has only actions for it, so these operations send
 * those as the caller, and all rules for them apply.
 */
import { hex, type Payload } from '../../../lib/index.ts';
import {
  defineOperation,
  mountAt,
  mountsOf,
  type Operation,
  type ProcedureContext,
  pluginError,
  type ReadContext,
  revision,
  steeringFields,
  withoutApproval,
} from '../../../vault/index.ts';
import { removalFields, setupFields, wholePath } from './association-operations.ts';
import { destinationFields, secretFields } from './sync-messages.ts';
import { copiedIn, locationOf, syncsOf } from './sync-records.ts';
import { at, type Named, PATH, requireDestination } from './sync-requests.ts';

const path = {
  ...secretFields.secretName,
  about: 'The path of the secret, with its mount',
} as const;
const named = { ...destinationFields, path } as const;
const pathTemplate = `${PATH}/secrets/{path}`;

/** The list of associations shows the same, so its rules apply too. */
const alsoNeeds = (request: Named) => ({
  access: [{ path: `sys/sync/destinations/${at(request)}/associations`, anyOf: ['read' as const] }],
});

export const associationSetting: readonly Operation[] = [
  defineOperation({
    name: 'sync.putAssociation',
    summary: 'Starts syncing a secret, like `sync.setAssociation`',
    pathTemplate,
    capability: 'update',
    addsData: true,
    setting: {
      listedBy: 'sync.listAssociated',
      alsoChangedBy: ['sync.removeAssociation', 'sync.setAssociation'],
      transient: Object.keys(setupFields),
      targetOf: (_, { type, name, path, mount, secretName }) => ({
        type,
        name,
        path: path ?? wholePath({ mount: String(mount), secretName: String(secretName) }),
      }),
    },
    request: { ...named, ...setupFields },
    response: { revision },
    run: { kind: 'procedure', handle: (c, request) => send(c, 'sync.setAssociation', request) },
  }),
  defineOperation({
    name: 'sync.getAssociation',
    summary: 'Shows whether a secret is synced to a destination',
    pathTemplate,
    capability: 'read',
    alsoNeeds,
    request: named,
    response: { revision, syncStatus: { type: 'string', about: 'As in `sync.listAssociations`' } },
    run: {
      kind: 'read',
      handle: (c, request) => ({ syncStatus: associationOf(c, request).status }),
    },
  }),
  defineOperation({
    name: 'sync.deleteAssociation',
    summary: 'Stops syncing a secret, like `sync.removeAssociation`',
    pathTemplate,
    capability: 'delete',
    request: { ...named, ...removalFields, ...steeringFields },
    response: { revision },
    run: { kind: 'procedure', handle: (c, request) => send(c, 'sync.removeAssociation', request) },
  }),
  defineOperation({
    name: 'sync.listAssociated',
    summary: 'Lists the paths of the secrets that are synced to a destination',
    pathTemplate: `${PATH}/secrets`,
    capability: 'list',
    alsoNeeds,
    request: destinationFields,
    response: {
      revision,
      keys: { type: { list: 'string' }, sensitive: true, about: 'Sorted, with their mounts' },
    },
    run: { kind: 'read', handle: async (c, request) => ({ keys: await associated(c, request) }) },
  }),
];

async function send(c: ProcedureContext, operation: string, request: Payload) {
  const { path: whole, cas: _, ...fields } = request;
  const { result: found } = await c.transact((storage) =>
    mountAt(storage, c.namespace.uuid, String(whole)),
  );
  if (found === undefined) throw notSynced();
  const payload = { ...fields, mount: found.mount.path, secretName: found.path };
  await c.delegate({ operation, payload, asCallerIn: c.namespace }).catch((error: unknown) => {
    throw withoutApproval(error);
  });
  await c.transact(() => {}, { answer: () => ({}) });
  return {};
}

/** An association that is being removed counts as deleted. */
function associationOf({ storage, namespace }: ReadContext, request: Named & { path: string }) {
  const found = mountAt(storage, namespace.uuid, request.path);
  const association = found && syncsOf(storage, locationOf(found.mount, found.path))[at(request)];
  if (association === undefined || association.ending !== undefined) throw notSynced();
  return association;
}

async function associated(c: ReadContext, request: Named): Promise<readonly string[]> {
  requireDestination(c, request);
  const mounts = new Map<string, string>();
  for await (const { uuid, path } of mountsOf(c.storage, c.namespace.uuid))
    mounts.set(hex(uuid), path);
  const paths: string[] = [];
  for await (const { location, copies } of copiedIn(c.storage, c.namespace.uuid)) {
    c.signal.throwIfAborted();
    const mount = mounts.get(location.mountId);
    const association = copies[at(request)];
    if (mount && association && !association.ending) paths.push(`${mount}/${location.path}`);
  }
  return paths.sort();
}

function notSynced() {
  return pluginError('sync.not-found', 'No secret at this path is synced to the destination');
}
