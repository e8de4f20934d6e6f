import * as z from 'zod';
import { googleKeyIn, googleToken, requireGoogleAlone } from '../../../../outbound/google/index.ts';
import { RestApi, serverUnreachable } from '../../../account-rotation/index.ts';
import type { Zone } from '../records.ts';
import {
  cannotChange,
  changedValues,
  cloudReach,
  type Provider,
  TTL_SECONDS,
  type ZoneContext,
} from './provider.ts';

const ENDPOINT = 'https://dns.googleapis.com';
const SCOPES = ['https://www.googleapis.com/auth/ndev.clouddns.readwrite'];
const hints = {
  403: 'the service account needs the role roles/dns.admin for the zone',
  404: 'check project_id and zone_id',
};
const listed = z.object({
  rrsets: z
    .array(z.object({ ttl: z.number().default(0), rrdatas: z.array(z.string()) }))
    .default([]),
});
const change = z.object({ id: z.string().regex(/^[\w-]{1,256}$/), status: z.string() });

const keyOf = (zone: Zone) => (zone.useNodeIdentity ? undefined : googleKeyIn(zone.credentials));

/** Google Cloud DNS. */
export const cloudDns: Provider = {
  needs: ['zoneId'],
  credentials: ['credentials'],
  optional: ['useNodeIdentity', 'projectId', 'endpoint'],
  applyMs: 120_000,
  faultOf(zone) {
    const key = keyOf(zone);
    if (zone.isOutsideOnly) requireGoogleAlone(key, {});
    if (!/^[a-z\d-]{1,63}$/.test(zone.zoneId))
      return 'zone_id must be the name of the managed zone';
    const isProject = /^[a-z\d][a-z\d.:-]*$/.test(zone.projectId || (key?.projectId ?? ''));
    return isProject ? undefined : 'project_id must be the id of a project';
  },
  async change(c, record, isWanted) {
    const { signal } = c;
    const { api, base, headers } = await accessTo(c);
    const what = cannotChange(record);
    const name = `${record.name}.`;
    const url = `${base}/rrsets?name=${name}&type=TXT`;
    const { data } = listed.safeParse(
      (await api.send(what, { method: 'GET', url, headers }, signal)).answer,
    );
    if (data === undefined) throw serverUnreachable(what, 'the response is not that of Cloud DNS');
    const { ttl, rrdatas: before } = data.rrsets[0] ?? { ttl: TTL_SECONDS, rrdatas: [] };
    const after = changedValues(before, `"${record.value}"`, isWanted);
    if (after === undefined) return undefined;
    const sets = (rrdatas: readonly string[]) =>
      rrdatas.length === 0 ? [] : [{ name, type: 'TXT', ttl, rrdatas }];
    // A change is atomic, and its deletion must match exactly, so it fails if the values have changed meanwhile.
    const json = { deletions: sets(before), additions: sets(after) };
    const { answer } = await api.send(
      what,
      { method: 'POST', url: `${base}/changes`, headers, json, isOnce: true },
      signal,
    );
    return change.safeParse(answer).data?.id;
  },
  async isApplied(c, record, changeId) {
    const { api, base, headers } = await accessTo(c);
    const request = { method: 'GET', url: `${base}/changes/${changeId}`, headers } as const;
    const { answer } = await api.send(cannotChange(record), request, c.signal);
    return change.safeParse(answer).data?.status === 'done';
  },
};

async function accessTo(c: ZoneContext) {
  const { zone, clock, environment } = c;
  const key = keyOf(zone);
  const reach = cloudReach(c, key?.tokenUri);
  const { token } = await googleToken(key ?? { kind: 'instance' }, SCOPES, {
    nowMs: clock.wallMs(),
    reach,
    environment,
  });
  const project = zone.projectId || key?.projectId;
  return {
    api: new RestApi({ service: 'Google', clock, reach, hints }),
    base: `${zone.endpoint || ENDPOINT}/dns/v1/projects/${project}/managedZones/${zone.zoneId}`,
    headers: { authorization: `Bearer ${token}` },
  };
}
