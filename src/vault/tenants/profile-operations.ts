import { invalidRequest, isNetwork } from '../../lib/index.ts';
import { revision } from '../plugin/messages/common-fields.ts';
import { defineOperation, type Operation } from '../plugin/operations/define-operation.ts';
import type { MessageSpec } from '../plugin/operations/operation.ts';
import { allTogether } from '../plugin/records/record-store.ts';
import { NamedRecords } from '../plugin/settings/named-records.ts';
import {
  NODE_IDENTITIES,
  profilesIn,
  type TenantProfile,
  tenantProfiles,
} from '../records/tenant-profile.ts';
import { requireUnused } from './assignment-operations.ts';

const PROFILES_MAX = 1_000;
const ALL = ['*'];

const limit = (about: string) => ({ type: 'uint64', about: `${about}; 0: no limit` }) as const;
const list = (about: string) =>
  ({ type: { list: 'string' }, max: 100, itemMax: 128, about }) as const;

const name = {
  type: 'string',
  max: 128,
  about: 'The name of the profile',
} as const;
const fields = {
  maxBytes: {
    ...limit('Stored bytes, with versions, histories and deleted items, such as "500MiB"'),
    fromHttp: bytesFromHttp,
  },
  maxMounts: limit('Engines and auth methods'),
  maxTokens: limit('Stored tokens'),
  maxLeases: limit('Leases of engines'),
  maxWatches: limit('Open watches on each node'),
  maxRequestsPerSecond: limit('Requests to each node in a second'),
  maxTtlMs: limit('The lifetime of tokens, leases and certificates, with all renewals'),
  engineTypes: list('The types of engines that may be mounted; "*": all'),
  authTypes: list('The types of auth methods that may be enabled; "*": all'),
  hsmKeys: list('The managed keys that may be used; "*": all that the namespace has'),
  rotationPrograms: {
    ...list('The rotation programs that may run; "*": all'),
    sensitive: false,
  },
  networks: list('The only networks that mounts may connect to; empty: all but the node itself'),
  nodeIdentities: list(`The node's identities that mounts may use: ${NODE_IDENTITIES.join(', ')}`),
} as const satisfies MessageSpec;

const profiles = new NamedRecords<TenantProfile, 'namespace'>({
  type: 'tenant',
  what: 'Profile',
  path: 'sys/tenants/profiles/{name}',
  request: { name },
  store: allTogether({
    read: ({ storage }) => profilesIn(storage).profiles,
    write({ storage }, all) {
      if (Object.keys(all).length > PROFILES_MAX)
        throw invalidRequest(`Cannot add the profile: the limit of ${PROFILES_MAX} is reached`);
      tenantProfiles.put(storage, { ...profilesIn(storage), profiles: all });
    },
  }),
  readableFields: { name, ...fields },
  rootNamespaceOnly: true,
});

/** The operations with which the operator writes profiles, and a tenant reads its own. */
export const profileOperations: readonly Operation[] = [
  profiles.merge({
    summary: "Creates or changes a profile of tenants' limits",
    fields,
    defaults: { engineTypes: ALL, authTypes: ALL, hsmKeys: ALL, rotationPrograms: ALL },
    // A limit may be what stops the disk from filling up.
    addsData: false,
    checked(wanted, change) {
      if (!wanted.networks.every(isNetwork))
        throw invalidRequest('networks must be addresses or networks, such as 10.0.0.0/8');
      if (!wanted.nodeIdentities.every((one) => NODE_IDENTITIES.some((known) => known === one)))
        throw invalidRequest(`node_identities must be among ${NODE_IDENTITIES.join(', ')}`);
      return { ...wanted, name: change.name };
    },
  }),
  ...profiles.others({
    delete: 'Deletes a profile that no tenant has',
    dropped: ({ storage }, dropped) => requireUnused(storage, dropped),
  }),
  defineOperation({
    name: 'tenant.ownProfile',
    summary: 'Shows the profile that limits this namespace',
    pathTemplate: 'sys/tenants/own-profile',
    capability: 'read',
    request: {},
    response: { revision, name, ...fields },
    run: {
      kind: 'read',
      handle({ namespace }) {
        if (namespace.profile === undefined) throw profiles.notFound();
        return namespace.profile;
      },
    },
  }),
];

function bytesFromHttp(sent: unknown): unknown {
  const match = typeof sent === 'string' ? /^(\d+(?:\.\d+)?) ?([kmgt])(i?)b$/i.exec(sent) : null;
  if (match === null) return sent;
  const [, count, prefix = '', binary] = match;
  const power = 'kmgt'.indexOf(prefix.toLowerCase()) + 1;
  return Math.round(Number(count) * (binary ? 1024 : 1000) ** power);
}
