import {
  type Clock,
  hex,
  invalidRequest,
  type Payload,
  StrongroomError,
} from '../../../lib/index.ts';
import {
  changeOf,
  defineOperation,
  exposureOf,
  isProtected,
  type Operation,
  revision,
} from '../../../vault/index.ts';
import { checkName } from '../../../vault/storage/index.ts';
import { changedDestination, requireOperator } from './checked-destination.ts';
import { openStore } from './open-store.ts';
import { storeKind } from './store-kinds.ts';
import { StoreFailure } from './store-requests.ts';
import * as messages from './sync-messages.ts';
import { destinationAt } from './sync-records.ts';
import { nameForTest } from './wanted-syncs.ts';

const TEST_MS_MAX = 15_000;
const SECRET = 'strongroom-test';

/** `sync.testDestination`: a form can try its settings before it saves them. Nothing is stored, here or there. */
export function testOperation(clock: Clock): Operation {
  return defineOperation({
    name: 'sync.testDestination',
    summary:
      'Tests a sync destination by looking up a secret there, with settings that are not saved yet',
    pathTemplate: 'sys/sync/destinations/{type}/{name}/test',
    capability: 'update',
    http: messages.refusedSettings,
    request: {
      ...messages.destinationFields,
      ...changeOf({ ...messages.connectionFields, ...messages.optionFields }),
    },
    response: { revision },
    run: {
      kind: 'procedure',
      async handle(c, request) {
        const { type, name, ...input } = request;
        const kind = await storeKind(type);
        const destinationId = `${type}/${checkName(name, 'name')}`;
        const { uuid, path } = c.namespace;
        const { result: destination } = await c.transact((storage) => {
          const stored = destinationAt(storage, uuid, destinationId);
          const wanted = changedDestination(kind, input as Payload, stored, c.random);
          if (stored !== undefined && isProtected(storage))
            requireOwnCredentials(stored, wanted, input);
          return wanted;
        });
        requireOperator(c, kind, destinationId, destination);
        const naming = {
          namespacePath: path,
          namespaceId: hex(uuid),
          mountPath: 'secret',
          mountAccessor: 'kv_test',
          secretPath: SECRET,
        };
        const signal = AbortSignal.timeout(TEST_MS_MAX);
        const store = openStore(
          { reach: c.egress.outside(), clock, signal },
          type,
          kind,
          destination,
        );
        try {
          await store.find(nameForTest(destination, destinationId, naming, kind), '');
        } catch (error) {
          if (!(error instanceof StoreFailure)) throw error;
          const isRefused = error.kind === 'refused';
          throw invalidRequest(error.message, isRefused ? {} : { details: { field: 'endpoint' } });
        }
        return {};
      },
    },
  });
}

/** A test writes no setting, but it would expose a stored credential like a write. */
function requireOwnCredentials(stored: object, wanted: object, input: Payload): void {
  const exposure = exposureOf(messages.credentials, stored, wanted);
  const isReused = (name: string) => Reflect.get(wanted, name) && !input[name];
  if (exposure === undefined || !messages.credentials.fields.some(isReused)) return;
  throw new StrongroomError(
    'config.credential-needed',
    `Cannot test the destination: that would send its stored credentials ${exposure}. Include them in the request`,
  );
}
