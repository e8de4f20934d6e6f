import {
  type AwsCredentials,
  AwsError,
  CREDENTIAL_SOURCES,
  nodeCredentials,
  type QueryResponse,
  readQueryResponse,
  sendRequest,
  sha256,
  signedHeaders,
} from '../../../../outbound/aws/index.ts';
import { serverRefused, serverUnreachable } from '../../../account-rotation/index.ts';
import type { TxtRecord, Zone } from '../records.ts';
import {
  cannotChange,
  changedValues,
  cloudReach,
  type Provider,
  TTL_SECONDS,
  type ZoneContext,
} from './provider.ts';

const ENDPOINT = 'https://route53.amazonaws.com';
const VERSION = '2013-04-01';
const FOUND = 'ListResourceRecordSetsResponse/ResourceRecordSets/ResourceRecordSet';
const HINT =
  'check zone_id, and that the key may call route53:ListResourceRecordSets and route53:ChangeResourceRecordSets';

/** Amazon Route 53. */
export const route53: Provider = {
  needs: ['zoneId'],
  credentials: ['accessKey', 'secretKey'],
  optional: ['useNodeIdentity', 'credentialSource', 'region', 'endpoint'],
  applyMs: 60_000,
  faultOf(zone) {
    if (!/^[A-Z\d]{1,32}$/.test(zone.zoneId)) return 'zone_id must look like Z0123456789ABCDEFGHIJ';
    if (!/^[a-z\d-]*$/.test(zone.region)) return 'region must look like us-east-1';
    if (!/^\w*$/.test(zone.accessKey)) return 'access_key must be the id of an access key';
    return zone.credentialSource === '' || (zone.useNodeIdentity && sourceOf(zone) !== undefined)
      ? undefined
      : `credential_source must be one of ${CREDENTIAL_SOURCES.join(', ')}, with use_node_identity`;
  },
  async change(c, record, isWanted) {
    const name = `${record.name}.`;
    const credentials = await credentialsOf(c, record);
    const sets = `hostedzone/${c.zone.zoneId}/rrset`;
    const found = await send(c, record, credentials, `${sets}?name=${name}&type=TXT&maxitems=1`);
    // The list begins at the name, so it has the next one if this doesn't exist.
    const isThere =
      found.textAt(`${FOUND}/Name`) === name && found.textAt(`${FOUND}/Type`) === 'TXT';
    const before = isThere ? found.textsAt(`${FOUND}/ResourceRecords/ResourceRecord/Value`) : [];
    const after = changedValues(before, `"${record.value}"`, isWanted);
    if (after === undefined) return undefined;
    const ttl = isThere ? Number(found.textAt(`${FOUND}/TTL`)) : TTL_SECONDS;
    // A batch is atomic, and its deletion must match exactly, so it fails if the values have changed meanwhile.
    const changes = changeXml('DELETE', name, ttl, before) + changeXml('CREATE', name, ttl, after);
    const body = `<ChangeResourceRecordSetsRequest xmlns="${ENDPOINT}/doc/${VERSION}/"><ChangeBatch><Changes>${changes}</Changes></ChangeBatch></ChangeResourceRecordSetsRequest>`;
    const change = await send(c, record, credentials, `${sets}/`, body);
    const id = change.textAt('ChangeResourceRecordSetsResponse/ChangeInfo/Id');
    return /\w{1,256}$/.exec(id ?? '')?.[0];
  },
  async isApplied(c, record, changeId) {
    const found = await send(c, record, await credentialsOf(c, record), `change/${changeId}`);
    return found.textAt('GetChangeResponse/ChangeInfo/Status') === 'INSYNC';
  },
};

const sourceOf = ({ credentialSource }: Zone) =>
  CREDENTIAL_SOURCES.find((one) => one === credentialSource);

async function credentialsOf(c: ZoneContext, record: TxtRecord): Promise<AwsCredentials> {
  const { zone, environment } = c;
  if (!zone.useNodeIdentity) return zone;
  return await nodeCredentials(cloudReach(c), environment, sourceOf(zone)).catch(() => {
    throw serverUnreachable(cannotChange(record), 'this node has no credentials for AWS');
  });
}

function changeXml(action: string, name: string, ttl: number, values: readonly string[]): string {
  const records = values.map((value) => {
    const escaped = value.replace(/[&<>]/g, (letter) => `&#${letter.charCodeAt(0)};`);
    return `<ResourceRecord><Value>${escaped}</Value></ResourceRecord>`;
  });
  return records.length === 0
    ? ''
    : `<Change><Action>${action}</Action><ResourceRecordSet><Name>${name}</Name><Type>TXT</Type><TTL>${ttl}</TTL><ResourceRecords>${records.join('')}</ResourceRecords></ResourceRecordSet></Change>`;
}

async function send(
  c: ZoneContext,
  record: TxtRecord,
  credentials: AwsCredentials,
  resource: string,
  body = '',
): Promise<QueryResponse> {
  const { zone, clock, signal } = c;
  const url = `${zone.endpoint || ENDPOINT}/${VERSION}/${resource}`;
  const { host, pathname: path, search: query } = new URL(url);
  const method = body === '' ? 'GET' : 'POST';
  const headers = signedHeaders(
    {
      method,
      host,
      path,
      query,
      headers: { 'content-type': 'text/xml' },
      payloadHash: sha256(body),
    },
    { region: zone.region || 'us-east-1', service: 'route53' },
    credentials,
    clock.wallMs(),
  );
  const options = { signal, clock, reach: cloudReach(c), isRepeatable: method === 'GET' };
  const { status, code, content } = await sendRequest(
    url,
    { method, headers, body },
    readQueryResponse,
    options,
  ).catch((error: unknown) => {
    throw error instanceof AwsError
      ? serverUnreachable(cannotChange(record), error.message)
      : error;
  });
  if (status === 200 && content !== undefined) return content;
  throw serverRefused(
    cannotChange(record),
    code || String(status),
    status === 400 ? undefined : HINT,
  );
}
