import { Networks, SystemRandom } from '../../../lib/index.ts';
import { outsideReach } from '../../../outbound/egress/index.ts';
import {
  defineOperation,
  lifeTimeWarnings,
  type Operation,
  type Plugin,
  revision,
} from '../../../vault/index.ts';
import { lifetimeFields, mountField, warningsField } from '../common-fields.ts';
import type { PasswordEngineOptions } from '../password-engine-options.ts';
import { forLeases, mountSetup, recordKinds } from '../record-kinds.ts';
import { Brokers } from './brokers.ts';
import { brokerRule } from './in-restore.ts';
import { issueLogin, loginImporter, loginLease } from './logins.ts';
import { CONNECTION_PATH, connectionFields, putConnection } from './put-connection.ts';
import { kinds, knownBroker, TIMES, times } from './records.ts';
import { roleOperations } from './roles.ts';
import { brokerRootRotation } from './root-login.ts';

/** Issues RabbitMQ logins that expire. */
export function rabbitmqEngine({
  random = new SystemRandom(),
  allowAddresses = new Networks([]),
}: Pick<PasswordEngineOptions, 'random' | 'allowAddresses'> = {}): Plugin {
  const brokers = new Brokers(random, outsideReach(allowAddresses));
  const root = brokerRootRotation(brokers, random);
  return {
    kind: 'secrets',
    type: 'rabbitmq',
    about: 'Dynamic credentials for RabbitMQ.',
    records: recordKinds(
      kinds,
      {
        root: root.job,
        broker: { mirror: brokerRule },
        role: mountSetup,
        times: mountSetup,
        login: forLeases,
      },
      { all: ['broker', 'root', 'role', 'times', 'login'] },
    ),
    errors: { 'rabbitmq.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
    importers: { lease: loginImporter(brokers) },
    leases: { login: loginLease(brokers) },
    actions: ['rotateRoot', 'login'],
    operations: [
      putConnection(brokers),
      getConnection(),
      root.operation,
      ...timesOperations(),
      ...roleOperations(),
      issueLogin(brokers, random),
    ],
  };
}

function getConnection(): Operation {
  return defineOperation({
    name: 'rabbitmq.getConnection',
    summary: 'Shows the configuration of the broker, without the password',
    pathTemplate: CONNECTION_PATH,
    capability: 'read',
    engine: 'rabbitmq',
    request: { mount: mountField },
    response: {
      revision,
      ...connectionFields,
      verifyConnection: { type: 'bool', about: 'The connection was tested before it was stored' },
      lastRotationAtMs: {
        type: 'uint64',
        httpName: 'last_vault_rotation',
        httpUnset: 'left-out',
        about: 'When the vault last rotated its own password',
      },
    },
    run: {
      kind: 'read',
      handle(c) {
        const known = knownBroker(c);
        if (known === undefined) return {};
        const { broker, root } = known;
        const { rotation, uri, ...rest } = broker;
        return {
          ...rest,
          connectionUri: uri,
          username: root.login.username,
          rotationPeriodMs: rotation.periodMs,
          rotationSchedule: rotation.schedule,
          rotationWindowMs: rotation.windowMs,
          disableAutomatedRotation: rotation.isOff,
          lastRotationAtMs: root.rotatedAtMs,
        };
      },
    },
  });
}

/** The operations that set and show the lifetime of all logins of the mount. */
function timesOperations(): readonly Operation[] {
  const face = { pathTemplate: '{mount}/config/lease', engine: 'rabbitmq' } as const;
  return [
    defineOperation({
      ...face,
      name: 'rabbitmq.putTimes',
      setting: {},
      summary: 'Sets the lease TTL of credentials',
      capability: 'update',
      request: { mount: mountField, ...lifetimeFields },
      response: { revision, warnings: warningsField },
      run: {
        kind: 'write',
        handle(c, { ttlMs, maxTtlMs }) {
          times.write(c, [TIMES], { ttlMs, maxTtlMs });
          return { warnings: lifeTimeWarnings(c.mount, { defaultTtlMs: ttlMs, maxTtlMs }) };
        },
      },
    }),
    defineOperation({
      ...face,
      name: 'rabbitmq.getTimes',
      summary: 'Shows the lease TTL of credentials',
      capability: 'read',
      request: { mount: mountField },
      response: { revision, ...lifetimeFields },
      run: { kind: 'read', handle: (c) => times.read(c, TIMES) ?? {} },
    }),
  ];
}
