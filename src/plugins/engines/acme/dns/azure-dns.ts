import * as z from 'zod';
import { invariant } from '../../../../lib/index.ts';
import { AZURE_CLOUDS, azureCloud, azureToken } from '../../../../outbound/azure/index.ts';
import { errorIn, RestApi, serverUnreachable } from '../../../account-rotation/index.ts';
import { cannotChange, changedValues, cloudReach, type Provider, TTL_SECONDS } from './provider.ts';

const VERSION = 'api-version=2018-05-01';
const hints = {
  403: 'the application needs the role DNS Zone Contributor for the zone',
  404: 'check subscription_id, resource_group and the name of the zone',
};
const recordSet = z.object({
  etag: z.string(),
  properties: z.object({
    TTL: z.number(),
    metadata: z.record(z.string(), z.string()).optional(),
    TXTRecords: z.array(z.object({ value: z.array(z.string()) })).default([]),
  }),
});

/** Azure DNS. */
export const azureDns: Provider = {
  needs: ['subscriptionId', 'resourceGroup'],
  credentials: ['tenantId', 'clientId', 'clientSecret'],
  optional: ['useNodeIdentity', 'clientId', 'cloud', 'endpoint'],
  applyMs: 60_000,
  faultOf({ cloud, subscriptionId, resourceGroup }) {
    if (azureCloud(cloud) === undefined) return `cloud must be one of ${AZURE_CLOUDS.join(', ')}`;
    const areNames = [subscriptionId, resourceGroup].every((one) =>
      /^[\p{L}\w().-]*[\p{L}\w()-]$/u.test(one),
    );
    return areNames ? undefined : 'subscription_id or resource_group is not a name of Azure';
  },
  async change(c, record, isWanted): Promise<undefined> {
    const { name, zone, clock, environment, signal } = c;
    const reach = cloudReach(c);
    const { tenantId, clientId, clientSecret, endpoint } = zone;
    const cloud = azureCloud(zone.cloud);
    invariant(cloud !== undefined, 'the cloud was checked with the zone');
    const authority = endpoint || cloud.authority;
    const { token } = await azureToken(
      zone.useNodeIdentity
        ? { kind: 'managed-identity', clientId }
        : { kind: 'client-secret', tenantId, clientId, clientSecret, authority },
      cloud.management,
      { nowMs: clock.wallMs(), reach, environment },
    );
    const api = new RestApi({ service: 'Azure', clock, reach, hints });
    const group = `subscriptions/${zone.subscriptionId}/resourceGroups/${zone.resourceGroup}`;
    const relative = record.name.slice(0, -name.length - 1) || '@';
    const url = `${endpoint || cloud.management}/${group}/providers/Microsoft.Network/dnsZones/${name}/TXT/${relative}?${VERSION}`;
    const authorization = `Bearer ${token}`;
    const what = cannotChange(record);
    const { status, answer } = await api.send(
      what,
      // A 404 alone may also come from a proxy.
      {
        method: 'GET',
        url,
        headers: { authorization },
        accepts: (code, body) => code === 404 && (errorIn(body).code ?? body['code']) !== undefined,
      },
      signal,
    );
    const found = recordSet.safeParse(answer).data;
    if (found === undefined && status !== 404)
      throw serverUnreachable(what, 'the response is not that of Azure DNS');
    const after = changedValues(
      found?.properties.TXTRecords ?? [],
      { value: [record.value] },
      isWanted,
    );
    if (after === undefined) return;
    const condition = found === undefined ? { 'if-none-match': '*' } : { 'if-match': found.etag };
    const json = { properties: { TTL: TTL_SECONDS, ...found?.properties, TXTRecords: after } };
    const change =
      after.length === 0 ? ({ method: 'DELETE' } as const) : ({ method: 'PUT', json } as const);
    await api.send(
      what,
      { ...change, url, headers: { authorization, ...condition }, isOnce: true },
      signal,
    );
  },
};
