import { isNetwork } from '../../lib/index.ts';
import type { MessageOf } from '../plugin/messages/message.ts';
import { defineOperation, type Operation } from '../plugin/operations/define-operation.ts';
import { allTogether } from '../plugin/records/record-store.ts';
import { NamedRecords } from '../plugin/settings/named-records.ts';
import {
  type Grouping,
  groupings,
  noQuotas,
  putQuotas,
  type RateQuota,
  readQuotas,
} from '../records/quota-record.ts';
import type { StorageView } from '../storage/storage.ts';
import { leaseQuotaOperations } from './lease-quota-operations.ts';
import * as messages from './quota-messages.ts';
import { resolveQuotaPath } from './quota-path.ts';
import { refused, requireFew, requireRoles } from './stored-quotas.ts';

const INTERVAL_MS = 1_000;

/** Operations on quotas. Each node counts requests separately. */
export function quotaOperations(): readonly Operation[] {
  return [...rateOperations(), ...leaseQuotaOperations(), ...settingsOperations()];
}

export const quotaErrors = {
  'cluster.quota-not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
  'cluster.too-many-leases': { grpc: 'RESOURCE_EXHAUSTED', http: 429, retry: 'never' },
} as const;

const rateQuotas = new NamedRecords<RateQuota, 'namespace'>({
  type: 'cluster',
  what: 'RateQuota',
  noun: 'rate quota',
  path: 'sys/quotas/rate-limit/{name}',
  request: messages.quotaRequest,
  store: allTogether({
    read: ({ storage }) => readQuotas(storage).rates,
    write({ storage }, rates) {
      requireFew(rates);
      putQuotas(storage, { ...readQuotas(storage), rates });
    },
  }),
  readableFields: messages.rateQuota,
  setting: {
    restrictions: ['identity', 'address'],
    defaults: ({ path }) => ({ intervalMs: INTERVAL_MS, groupBy: 'ip', inheritable: !path }),
  },
  listedAs: 'names',
  answers: { put: messages.change, delete: messages.change },
  notFound: 'cluster.quota-not-found',
  rootNamespaceOnly: true,
});

function rateOperations(): readonly Operation[] {
  return [
    rateQuotas.put({
      summary: 'Creates or changes a rate limit',
      requestFields: messages.rateChange,
      addsData: false,
      changed: ({ storage }, request, _, name) => rateOf(storage, request, name),
    }),
    ...rateQuotas.others({
      get: 'Shows a rate limit',
      delete: 'Deletes a rate limit, if it exists',
      describe(quota) {
        const { rate, namespace: _, ...rest } = quota;
        return { ...rest, rate: String(rate) };
      },
    }),
  ];
}

function settingsOperations(): readonly Operation[] {
  const shared = { pathTemplate: 'sys/quotas/config', rootNamespaceOnly: true } as const;
  return [
    defineOperation({
      ...shared,
      name: 'cluster.getQuotaSettings',
      summary: 'Shows the general settings for quotas',
      capability: 'read',
      request: messages.settingsRequest,
      response: messages.settingsResponse,
      run: { kind: 'read', handle: ({ storage }) => readQuotas(storage).settings },
    }),
    defineOperation({
      ...shared,
      name: 'cluster.putQuotaSettings',
      summary: 'Changes the general settings for quotas; omitted fields keep their values',
      capability: 'update',
      setting: {
        transient: ['setsExempt'],
        defaults: { ...noQuotas.settings },
        resets: (values) => ({ setsExempt: 'exempt' in values }),
      },
      request: messages.putSettingsRequest,
      response: messages.change,
      run: {
        kind: 'write',
        handle({ storage }, request) {
          const record = readQuotas(storage);
          const { settings } = record;
          putQuotas(storage, {
            ...record,
            settings: {
              tellsAll: request.tellsAll ?? settings.tellsAll,
              audits: request.audits ?? settings.audits,
              exempt:
                request.setsExempt || request.exempt.length > 0
                  ? request.exempt.map((path) => path.replace(/^\//, ''))
                  : settings.exempt,
            },
          });
          return {};
        },
      },
    }),
  ];
}

/** Validates a rate quota. Useless ones are rejected, because each request is checked against all of them. */
function rateOf(
  storage: StorageView,
  request: MessageOf<typeof messages.rateChange>,
  name: string,
): RateQuota {
  const { role, identity, address, groupBy } = request;
  const rate = /^\d{1,9}(?:\.\d{1,9})?$/.test(request.rate) ? Number(request.rate) : 0;
  if (rate === 0) throw refused("'rate' is invalid: it must be a number above 0");
  if (groupBy !== '' && !groupings.includes(groupBy))
    throw refused(`'group_by' must be one of ${groupings.join(', ')}`);
  if (address !== '' && !isNetwork(address))
    throw refused("'address' must be a network such as 10.0.0.0/8");
  const { path, namespace } = resolveQuotaPath(storage, request.path);
  requireRoles(path, role);
  return {
    name,
    path,
    namespace,
    inheritable: path === '' || (request.inheritable ?? false),
    role,
    identity,
    address,
    rate,
    intervalMs: request.intervalMs || INTERVAL_MS,
    blockMs: request.blockMs,
    groupBy: (groupBy || 'ip') as Grouping,
  };
}
