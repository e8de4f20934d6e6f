import { allowedOf, call, capabilitiesAt, may } from '../components/call.ts';
import type { ResponseFields } from '../components/messages.ts';
import { CallError } from '../components/post.ts';

export type UsableService = ResponseFields<'broker.listUsable'>['services'][number];

/** The services that the user may use, and whether they may change them. */
export async function readServices() {
  const [{ services }, rights] = await Promise.all([
    call('broker.listUsable', {}),
    allowedOf(['broker.putService']),
  ]);
  return { services, mayChange: rights.length > 0 };
}

/** One request of a program to a service. */
export interface ServiceUse {
  readonly id: string;
  readonly timeMs: number;
  readonly who: string;
  readonly service: string;
  readonly request: string;
  /** The status of the response, or why the vault has refused the request. */
  readonly outcome: string;
  /** The entity that sent the request; undefined if the token belongs to none. */
  readonly sender: Sender | undefined;
}

/** The entity that has sent a request. If an agent acts for a person, it is the agent. */
export interface Sender {
  readonly entityId: string;
  readonly name: string;
}

interface UseRecord {
  readonly auth?: {
    readonly entityId?: string;
    readonly agent?: { readonly entityId: string; readonly displayName: string };
  };
  readonly request?: Readonly<Record<'service' | 'method' | 'host' | 'path', string>>;
  readonly response?: { readonly useId?: string };
}
interface ResultRecord {
  readonly request?: {
    readonly results?: readonly { readonly useId: string; readonly status: number }[];
  };
}

const SHOWN_MAX = 100;

/** The latest requests on all nodes, newest first. Undefined if the user may not read the audit log. */
export async function latestUses(): Promise<readonly ServiceUse[] | undefined> {
  const at = 'sys/audit/search';
  if (!may(await capabilitiesAt([at]), at, 'read')) return undefined;
  const find = (operation: string) =>
    call('audit.search', { operation, limit: SHOWN_MAX, everywhere: true });
  const [requests, finished] = await Promise.all([find('broker.use'), find('broker.finish')]);
  const statuses = new Map(
    finished.records.flatMap(({ record }) =>
      ((JSON.parse(record) as ResultRecord).request?.results ?? []).map(
        ({ useId, status }) => [useId, status] as const,
      ),
    ),
  );
  return requests.records.map(
    ({ record, timeMs, name, displayName, error, correlationId, sequence }) => {
      const { auth, request, response } = JSON.parse(record) as UseRecord;
      const who = name || displayName;
      const status = statuses.get(response?.useId ?? '');
      const host = (request?.host ?? '').replace(/:443$/, '');
      return {
        id: `${correlationId} ${sequence}`,
        timeMs,
        who,
        sender: senderOf(auth, who),
        service: request?.service ?? '',
        request: `${request?.method} ${host}${request?.path}`,
        outcome: error || (status ? String(status) : ''),
      };
    },
  );
}

function senderOf({ entityId, agent }: UseRecord['auth'] = {}, who: string): Sender | undefined {
  if (entityId === undefined) return undefined;
  if (agent === undefined || agent.entityId === entityId) return { entityId, name: who };
  return { entityId: agent.entityId, name: agent.displayName };
}

/**
 * Disables an entity. It is looked up by its id, because the name in the log may be that of a login or a token.
 * @throws CallError
 */
export async function stopSender({ entityId: id }: Sender): Promise<void> {
  const entity = await call('identity.getEntity', { id }).catch((error: unknown) => {
    // The button also works for those who may change entities, but not read them.
    if (error instanceof CallError && error.code === 'auth.permission-denied') return undefined;
    throw error;
  });
  if (entity === undefined) await call('identity.putEntityById', { id, disabled: true });
  else await call('identity.putEntityByName', { name: entity.name, disabled: true });
}
