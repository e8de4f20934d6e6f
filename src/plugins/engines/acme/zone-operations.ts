import { invalidRequest } from '../../../lib/index.ts';
import {
  CallerRights,
  changedFields,
  changeOf,
  isOperator,
  isOutsideOnlyAfter,
  type Operation,
} from '../../../vault/index.ts';
import { credentialFields, zoneFields } from './fields.ts';
import { certs, zoneOf, zones } from './records.ts';

const allFields = { ...zoneFields, ...credentialFields } as const;
const RECIPIENT = [
  'provider',
  'server',
  'endpoint',
  'region',
  'cloud',
  'tenantId',
  'clientId',
  'tsigName',
  'tsigAlgorithm',
  'useNodeIdentity',
] as const;

export function zoneOperations(): readonly Operation[] {
  return [
    zones.put({
      summary: 'Sets how the vault writes records in a DNS zone. It replaces all settings',
      requestFields: changeOf(allFields),
      async changed(c, request, before, name) {
        const sent = changedFields(allFields, request, undefined);
        // A rollback has `cas`, but no credentials. The stored ones never go to another address.
        const hasCas = 'cas' in request && request.cas !== undefined;
        const retains = hasCas && RECIPIENT.every((field) => before?.[field] === sent[field]);
        const after = { ...sent, ...(retains && changedFields(credentialFields, request, before)) };
        const isOutsideOnly = isOutsideOnlyAfter(c, {
          addresses: ['server', 'nameservers'],
          request,
          before: undefined,
          after,
        });
        const zone = { ...after, isOutsideOnly };
        const { checkZone } = await import('./dns/providers.ts');
        // A caller of the root namespace may name other endpoints than the provider's.
        checkZone({ ...zone, isOutsideOnly: !isOperator(c.caller) });
        // The node's rights in its cloud are not those of the caller.
        if (zone.useNodeIdentity) {
          const cloud = zone.provider === 'google' ? 'gcp' : (zone.provider as 'aws' | 'azure');
          c.mount.egress.requireIdentity(cloud, { servers: [zone.endpoint] });
          new CallerRights(c).demand(`${c.mount.path}/zones/${name}`, 'update', true);
        }
        return zone;
      },
    }),
    ...zones.others({
      get: 'Shows a zone, but never its credentials',
      delete: 'Deletes a zone that no certificate uses',
      describe: (zone) => changedFields(zoneFields, {}, zone),
      async dropped(c, name) {
        for await (const [, { domains }] of certs.all(c))
          if (domains.some((domain) => zoneOf(c, domain) === name))
            throw invalidRequest('Cannot delete the zone: a certificate has a name in it');
      },
    }),
  ];
}
