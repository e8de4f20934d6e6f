import { invalidRequest, StrongroomError } from '../../../lib/index.ts';
import { namespaceId } from '../../../vault/core-operations/index.ts';
import { identityKind, readEntity } from '../../../vault/identity/index.ts';
import {
  ClusterSetting,
  decodeRecord,
  defineOperation,
  type MessageOf,
  type Operation,
  type ReadContext,
  type RecordKind,
} from '../../../vault/index.ts';
import { namespacesWithin } from '../../../vault/namespaces/index.ts';
import type { DutyContext } from '../../../vault/plugin/index.ts';
import {
  type ClientRecord,
  COUNTING_DEFAULTS,
  clientArea,
  countingSetting,
  countingSettings,
  entityOfClient,
  monthOf,
} from '../../../vault/tokens/index.ts';
import { activityIn, type Period, visitsOf } from './activity.ts';
import * as messages from './activity-messages.ts';
import { mountsById } from './known-mounts.ts';

const PATH = 'sys/internal/counters';
const CLIENTS_IN_PAGE = 500;
/** The longest retention of client counts, as in Vault. */
const RETENTION_MONTHS_MAX = 60;

export function activityOperations(): readonly Operation[] {
  return [
    defineOperation({
      name: 'counter.activity',
      summary: 'Counts the clients by month, namespace and auth method',
      pathTemplate: `${PATH}/activity`,
      alsoAt: [`${PATH}/activity/monthly`],
      capability: 'read',
      request: messages.activityRequest,
      response: messages.activityResponse,
      run: {
        kind: 'read',
        handle: (c, request) => activityIn(c.storage, c.namespace, periodOf(c, request)),
      },
    }),
    defineOperation({
      name: 'counter.listClients',
      summary: 'Lists the clients of a period, in pages',
      pathTemplate: `${PATH}/activity/export`,
      capability: 'read',
      needsSudo: () => true,
      request: messages.listClientsRequest,
      response: messages.listClientsResponse,
      run: { kind: 'read', handle: (c, request) => listClients(c, request) },
    }),
    ...settingsOperations(),
  ];
}

function settingsOperations(): readonly Operation[] {
  const path = `${PATH}/config`;
  const config = new ClusterSetting(countingSetting, { type: 'counter', what: 'Settings', path });
  return [
    config.show(
      'Shows whether clients are counted, and how long the data is retained',
      messages.getSettingsResponse,
      ({ isOn, reportMonths, retentionMonths } = COUNTING_DEFAULTS) => ({
        isOn,
        reportMonths,
        retentionMonths,
      }),
    ),
    config.put({
      summary: 'Sets whether clients are counted, and how long the data is retained',
      defaults: { ...COUNTING_DEFAULTS },
      requestFields: messages.putSettingsRequest,
      changed({ nowMs }, request, before = COUNTING_DEFAULTS) {
        const { isOn = before.isOn, reportMonths = before.reportMonths } = request;
        const { retentionMonths = before.retentionMonths } = request;
        if (reportMonths < 1) throw invalid('default_report_months must be at least 1');
        if (retentionMonths < 1 || retentionMonths > RETENTION_MONTHS_MAX)
          throw invalid(`retention_months must be 1 to ${RETENTION_MONTHS_MAX}`);
        return { isOn, reportMonths, retentionMonths, changedAtMs: nowMs };
      },
    }),
  ];
}

/** Deletes a client at the end of its retention period, which starts again whenever the client returns. */
export const clientKind: RecordKind = {
  number: identityKind.client,
  inRestore: 'data',
  ended: ({ namespace, transact }: DutyContext, path) =>
    transact((storage) => storage.delete(clientArea(namespace), path)),
};

/** @throws StrongroomError `request.invalid` */
function periodOf(
  { storage, nowMs }: Pick<ReadContext, 'storage' | 'nowMs'>,
  request: MessageOf<typeof messages.activityRequest>,
): Period {
  const { reportMonths, retentionMonths } = countingSettings(storage);
  const now = monthOf(nowMs);
  const last = request.endAtMs === 0 ? now : Math.min(now, monthOf(request.endAtMs));
  const first = request.startAtMs === 0 ? last - reportMonths + 1 : monthOf(request.startAtMs);
  if (first > last) throw invalid('start_time is later than end_time');
  return { first: Math.max(first, now - retentionMonths), last };
}

async function listClients(c: ReadContext, request: MessageOf<typeof messages.listClientsRequest>) {
  const { storage, namespace: outer } = c;
  const { first, last } = periodOf(c, request);
  const [from = '', ...rest] = request.after === '' ? [] : request.after.split(' ');
  const clients: ReturnType<typeof describeClient>[] = [];
  let isFound = request.after === '';
  for await (const namespace of namespacesWithin(storage, outer)) {
    const isFirst = !isFound && namespaceId(namespace) === from;
    isFound ||= isFirst;
    if (!isFound) continue;
    const mounts = await mountsById(storage, namespace.uuid);
    const area = clientArea(namespace.uuid);
    for await (const { path, value } of storage.walk(area, [], isFirst ? rest : undefined)) {
      const [id = ''] = path;
      const [visit] = visitsOf(decodeRecord<ClientRecord>(value))
        .filter(({ month }) => month >= first && month <= last)
        .sort((a, b) => a.atMs - b.atMs);
      if (visit === undefined) continue;
      const mount = mounts.get(visit.mount) ?? { path: '', accessor: visit.mount };
      clients.push(describeClient(c, namespace, id, { ...mount, firstAtMs: visit.atMs }));
      if (clients.length >= CLIENTS_IN_PAGE)
        return { clients, next: `${namespaceId(namespace)} ${id}` };
    }
  }
  if (!isFound) throw invalid('the namespace in "after" no longer exists: start the list again');
  return { clients };
}

function describeClient(
  { storage }: ReadContext,
  namespace: ReadContext['namespace'],
  id: string,
  visit: { readonly path: string; readonly accessor: string; readonly firstAtMs: number },
) {
  const entity = entityOfClient(id);
  return {
    id: entity ?? id,
    isEntity: entity !== undefined,
    name: entity === undefined ? '' : readEntity(storage, namespace.uuid, entity)?.name,
    namespaceId: namespaceId(namespace),
    namespacePath: namespace.path,
    mountPath: visit.path,
    mountAccessor: visit.accessor,
    firstAtMs: visit.firstAtMs,
  };
}

function invalid(why: string): StrongroomError {
  return invalidRequest(`Cannot count clients: ${why}`);
}
