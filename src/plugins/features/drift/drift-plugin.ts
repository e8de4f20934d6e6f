import { faultOfConsumer, hasCode, invalidRequest, StrongroomError } from '../../../lib/index.ts';
import {
  CallerRights,
  type Delivering,
  defineOperation,
  deliveriesAt,
  encodeRecord,
  mountAt,
  type Operation,
  type Plugin,
  pluginError,
  type ReadContext,
  type WriteContext,
} from '../../../vault/index.ts';
import { type DeliveryListener, PAGE_LIMIT_MAX } from '../../../vault/plugin/index.ts';
import { syncDrift } from '../secret-sync/sync-drift.ts';
import { locationOf as placeOfCopies } from '../secret-sync/sync-records.ts';
import * as messages from './drift-messages.ts';
import { type Drift, driftOf, laggingIn } from './lagging.ts';
import { byEngine, hasOthers, holdingsOf, usersOf } from './stored-deliveries.ts';

const PATH = 'sys/drift/{path}';
/** Maximum number of secrets in one response, because each may have many readers. */
const SECRETS_MAX = 100;

/** Maximum number of names in one report. */
const REPORTED_MAX = 1000;

/**
 * `drift.*`: shows which program has which version of a secret, and which programs lag behind.
 */
export function driftPlugin(deliveries: DeliveryListener | undefined): Plugin {
  const delivering = byEngine(deliveries?.delivering ?? []);
  const find = ({ storage, namespace }: ReadContext | WriteContext, path: string) => {
    const at = mountAt(storage, namespace.uuid, path);
    const engine = at && delivering.get(at.mount.type);
    const current = at && at.path !== '' && engine?.current(storage, at.mount, at.path);
    if (!current) throw notFound();
    return { ...at, current };
  };
  return {
    kind: 'system',
    type: 'drift',
    about:
      "Shows which program has which version of a secret. The names of programs aren't checked and grant no permissions.",
    actions: ['forget'],
    errors: { 'drift.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
    operations: [
      reportOperation(deliveries, delivering),
      defineOperation({
        name: 'drift.get',
        summary: 'Shows which program has which version of a secret or static role',
        pathTemplate: PATH,
        capability: 'read',
        request: messages.getRequest,
        response: messages.getResponse,
        run: {
          kind: 'read',
          handle(c, { path }) {
            const at = find(c, path);
            const { version, changedAtMs, holdings } = driftOf(
              path,
              at.current,
              holdingsOf(c.storage, at.mount, at.path, c.nowMs),
            );
            const others = hasOthers(c.storage, at.mount, at.path, c.nowMs);
            const copies = syncDrift(c.storage, placeOfCopies(at.mount, at.path), version);
            return { version, changedAtMs, holdings, copies, others };
          },
        },
      }),
      defineOperation({
        name: 'drift.list',
        summary:
          'Lists secrets of which some program has an older version, if the caller may read their drift',
        pathTemplate: 'sys/drift',
        capability: 'list',
        http: { keyedBy: 'path' },
        request: messages.listRequest,
        response: messages.listResponse,
        run: {
          kind: 'read',
          async handle(c, { after, limit }) {
            const rights = new CallerRights(c);
            const max = Math.min(limit || SECRETS_MAX, SECRETS_MAX, PAGE_LIMIT_MAX);
            const secrets: Drift[] = [];
            const lagging = laggingIn(c.storage, delivering, c.namespace, c.nowMs, { after });
            for await (const drift of lagging) {
              c.signal.throwIfAborted();
              if (!rights.may(`sys/drift/${drift.path}`, 'read')) continue;
              if (secrets.length === max) return { secrets, more: true };
              secrets.push(drift);
            }
            return { secrets, more: false };
          },
        },
      }),
      defineOperation({
        name: 'drift.forget',
        summary: 'Deletes the record that a program has a secret',
        pathTemplate: PATH,
        capability: 'delete',
        request: messages.forgetRequest,
        response: messages.forgetResponse,
        run: {
          kind: 'write',
          handle(c, { path, consumer }) {
            const at = find(c, path);
            const before = holdingsOf(c.storage, at.mount, at.path, c.nowMs);
            const holdings = before.filter((holding) => holding.consumer !== consumer);
            if (holdings.length === before.length)
              throw pluginError(
                'drift.not-found',
                `No consumer "${consumer}" is recorded for this secret`,
              );
            const users = usersOf(c.storage, at.mount, at.path, c.nowMs);
            c.storage.put(...deliveriesAt(at.mount, at.path), encodeRecord({ holdings, users }));
            return {};
          },
        },
      }),
    ],
  };
}

/** The operation with which an agent reports the secrets that it passed on. Its reports are not verified. */
function reportOperation(
  deliveries: DeliveryListener | undefined,
  delivering: ReadonlyMap<string, Delivering>,
): Operation {
  /** Returns where the secret is, if the caller may read it. */
  const find = (c: ReadContext, whole: string) => {
    const at = locationAt(c, whole);
    if (at === undefined || !delivering.has(at.mount.type)) return undefined;
    const { mount, path } = at;
    if (!c.secrets.may(at)) return undefined;
    return delivering.get(mount.type)?.current(c.storage, mount, path) && at;
  };
  return defineOperation({
    name: 'drift.report',
    summary: 'Reports which programs have received a secret through the caller, such as an agent',
    pathTemplate: 'sys/drift',
    // The handler checks the right to read each secret.
    capability: 'none',
    http: { isPosted: true },
    request: messages.reportRequest,
    response: messages.reportResponse,
    run: {
      kind: 'read',
      handle(c, { deliveries: reported }) {
        checkNames(reported.flatMap(({ consumers }) => consumers));
        const { caller, namespace, nowMs } = c;
        const passedOver: string[] = [];
        for (const { path, version, consumers } of reported) {
          const at = version === 0 ? undefined : find(c, path);
          if (at === undefined) passedOver.push(path);
          else
            for (const consumer of consumers)
              deliveries?.passedOn(
                { path: at.path, version },
                { caller, consumer, namespace, mount: at.mount, nowMs },
              );
        }
        return { passedOver };
      },
    },
  });
}

/** Resolves a reported path. Returns undefined for an invalid one, so that it doesn't fail the whole report. */
function locationAt({ storage, namespace }: ReadContext, path: string) {
  try {
    const at = mountAt(storage, namespace.uuid, path);
    return at?.path === '' ? undefined : at;
  } catch (error) {
    if (hasCode(error, 'request.invalid')) return undefined;
    throw error;
  }
}

function checkNames(names: readonly string[]): void {
  if (names.length > REPORTED_MAX)
    throw new StrongroomError(
      'request.too-large',
      `Cannot accept the report: it has ${names.length} names, at most ${REPORTED_MAX} are allowed`,
      { details: { max: REPORTED_MAX } },
    );
  const fault = names.map(faultOfConsumer).find((candidate) => candidate !== undefined);
  if (fault !== undefined) throw invalidRequest(`Cannot accept the report: a name ${fault}`);
}

function notFound() {
  return pluginError(
    'drift.not-found',
    'There is no versioned secret here: name it with its mount, such as secret/app/db, or database/static-creds/ROLE',
  );
}
