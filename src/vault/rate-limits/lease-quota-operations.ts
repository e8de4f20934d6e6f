import type { Operation } from '../plugin/operations/define-operation.ts';
import { allTogether } from '../plugin/records/record-store.ts';
import { NamedRecords } from '../plugin/settings/named-records.ts';
import {
  defaultLeaseQuotas,
  type LeaseQuota,
  putQuotas,
  readQuotas,
} from '../records/quota-record.ts';
import * as messages from './quota-messages.ts';
import { resolveQuotaPath } from './quota-path.ts';
import { refused, requireFew, requireRoles } from './stored-quotas.ts';

const leaseQuotas = new NamedRecords<LeaseQuota, 'namespace'>({
  type: 'cluster',
  what: 'LeaseQuota',
  noun: 'lease quota',
  path: 'sys/quotas/lease-count/{name}',
  request: messages.quotaRequest,
  store: allTogether({
    read: ({ storage }) => readQuotas(storage).leases ?? defaultLeaseQuotas,
    write({ storage }, leases) {
      requireFew(leases);
      putQuotas(storage, { ...readQuotas(storage), leases });
    },
  }),
  readableFields: messages.leaseQuota,
  setting: {
    builtIn: Object.keys(defaultLeaseQuotas),
    defaults: ({ name, path }) => ({
      inheritable: !path,
      max: defaultLeaseQuotas[String(name)]?.max ?? 0,
    }),
  },
  listedAs: 'names',
  answers: { put: messages.change, delete: messages.change },
  notFound: 'cluster.quota-not-found',
  rootNamespaceOnly: true,
});

/** Operations that limit the number of leases and tokens. */
export function leaseQuotaOperations(): readonly Operation[] {
  return [
    leaseQuotas.put({
      summary: 'Sets the maximum number of leases and tokens',
      requestFields: messages.leaseChange,
      addsData: false,
      changed({ storage }, { path, role, max, inheritable }, _, name) {
        if (max === 0) throw refused("'max_leases' must be above 0");
        const location = resolveQuotaPath(storage, path);
        requireRoles(location.path, role);
        return {
          ...location,
          name,
          inheritable: location.path === '' || (inheritable ?? false),
          role,
          identity: '',
          address: '',
          max,
        };
      },
    }),
    ...leaseQuotas.others({
      get: 'Shows the maximum number of leases and tokens',
      delete: 'Deletes a limit on leases, if it exists',
      describe: ({ name, path, role, max, inheritable }) => ({
        name,
        path,
        role,
        max,
        inheritable,
      }),
    }),
  ];
}
