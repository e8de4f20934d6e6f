import { invalidRequest } from '../../lib/index.ts';
import { notFound } from '../namespaces/namespace-registry.ts';
import { read, records } from '../namespaces/stored-namespaces.ts';
import { revision } from '../plugin/messages/common-fields.ts';
import { defineOperation, type Operation } from '../plugin/operations/define-operation.ts';
import type { RecordStore } from '../plugin/records/record-store.ts';
import { NamedRecords } from '../plugin/settings/named-records.ts';
import { steeringFields } from '../plugin/settings/setting-fields.ts';
import { waitingItems } from '../records/deleted-item.ts';
import type { NamespaceRecord } from '../records/namespace-record.ts';
import { decodeRecord, encodeRecord, ROOT_NAMESPACE } from '../records/record-areas.ts';
import { profilesIn, tenantProfiles } from '../records/tenant-profile.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';

interface Assignment {
  readonly profile: string;
}

const profile = { type: 'string', max: 128, about: 'The profile' } as const;
const defaultProfile = { ...profile, about: 'The profile of new tenants; "": none' } as const;
const CONFIG = { pathTemplate: 'sys/tenants/config', rootNamespaceOnly: true } as const;

/** The name is in the namespace's own record, so it follows an undelete and ends with a purge. */
const store: RecordStore<Assignment, 'namespace'> = {
  get({ storage }, tenant) {
    const name = read(storage, [tenant])?.profile;
    return name === undefined ? undefined : { profile: name };
  },
  put: ({ storage }, tenant, wanted) => assign(storage, tenant, wanted.profile),
  delete: ({ storage }, tenant) => assign(storage, tenant, undefined),
  list: ({ storage }, page) =>
    storage.list(records, [], {
      ...page,
      isShown: (name) =>
        !name.endsWith('/') &&
        page.isShown?.(name) !== false &&
        read(storage, [name])?.profile !== undefined,
    }),
};

const assignments = new NamedRecords<Assignment, 'namespace'>({
  type: 'tenant',
  what: 'Assignment',
  noun: "tenant's assignment",
  path: 'sys/tenants/assignments/{name}',
  request: { name: { type: 'string', max: 128, about: 'A top-level namespace' } },
  store,
  readableFields: { profile },
  setting: { refersTo: { profile: 'tenant.putProfile' }, isImplied: true },
  rootNamespaceOnly: true,
});

/** The operations that say which tenant has which profile. */
export const assignmentOperations: readonly Operation[] = [
  assignments.merge({
    summary: 'Gives a tenant a profile, which binds all namespaces below it',
    fields: { profile },
    addsData: false,
    checked(wanted, { c }) {
      requireProfile(c.storage, wanted.profile);
      return wanted;
    },
  }),
  ...assignments.others({
    get: 'Shows which profile a tenant has',
    delete: "Takes a tenant's profile away, and with it its limits",
  }),
  defineOperation({
    ...CONFIG,
    name: 'tenant.getConfig',
    summary: 'Shows the profile of new tenants',
    capability: 'read',
    request: {},
    response: { revision, defaultProfile },
    run: {
      kind: 'read',
      handle: ({ storage }) => ({ defaultProfile: profilesIn(storage).defaultProfile }),
    },
  }),
  defineOperation({
    ...CONFIG,
    name: 'tenant.putConfig',
    summary: 'Sets the profile of new tenants',
    capability: 'update',
    setting: { refersTo: { defaultProfile: 'tenant.putProfile' } },
    request: { defaultProfile: { ...defaultProfile, optional: true } },
    response: { revision },
    run: {
      kind: 'write',
      handle: ({ storage }, request) => setDefault(storage, request.defaultProfile),
    },
  }),
  defineOperation({
    ...CONFIG,
    name: 'tenant.deleteConfig',
    summary: 'Gives new tenants no profile',
    capability: 'delete',
    request: steeringFields,
    response: { revision },
    run: { kind: 'write', handle: ({ storage }) => setDefault(storage, '') },
  }),
];

/** Checks that a profile's deletion lifts nobody's limits. @throws StrongroomError `request.invalid` */
export async function requireUnused(storage: StorageView, name: string): Promise<void> {
  const refused = (why: string) => invalidRequest(`Cannot delete the profile: ${why}`);
  if (profilesIn(storage).defaultProfile === name) throw refused('it is the default');
  for await (const { path, value } of storage.walk(records, []))
    if (decodeRecord<NamespaceRecord>(value).profile === name)
      throw refused(`the tenant "${path.join('/')}" has it`);
  for await (const { path, namespace } of waitingItems(storage, ROOT_NAMESPACE, 'namespace'))
    if (namespace.profile === name) throw refused(`the deleted tenant "${path}" has it`);
}

function assign(storage: StorageTransaction, tenant: string, name: string | undefined): void {
  const record = read(storage, [tenant]);
  if (record === undefined || record.deleting === true) throw notFound();
  storage.put(records, [tenant], encodeRecord({ ...record, profile: name }));
}

function setDefault(storage: StorageTransaction, name: string | undefined): Record<never, never> {
  if (name === undefined) return {};
  if (name !== '') requireProfile(storage, name);
  tenantProfiles.put(storage, { ...profilesIn(storage), defaultProfile: name });
  return {};
}

function requireProfile(storage: StorageView, name: string): void {
  if (!Object.hasOwn(profilesIn(storage).profiles, name))
    throw invalidRequest('The profile does not exist: create it at sys/tenants/profiles first');
}
