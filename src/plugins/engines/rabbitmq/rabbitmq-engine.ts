import { SystemRandom } from '../../../lib/index.ts';
import { lifeTimeWarnings, type Plugin } from '../../../vault/index.ts';
import { lifetimeFields } from '../common-fields.ts';
import type { PasswordEngineOptions } from '../password-engine-options.ts';
import { forLeases, mountSetup, recordKinds } from '../record-kinds.ts';
import { Brokers } from './brokers.ts';
import { brokerItem, brokerRule } from './in-restore.ts';
import { issueLogin, loginImporter, loginLease } from './logins.ts';
import { connectionOperations } from './put-connection.ts';
import { kinds, times } from './records.ts';
import { roleOperations } from './roles.ts';
import { brokerRootRotation } from './root-login.ts';

/** Issues RabbitMQ logins that expire. */
export function rabbitmqEngine({
  random = new SystemRandom(),
}: Pick<PasswordEngineOptions, 'random'> = {}): Plugin {
  const brokers = new Brokers(random);
  const root = brokerRootRotation(brokers, random);
  return {
    kind: 'secrets',
    type: 'rabbitmq',
    about: 'Dynamic credentials for RabbitMQ.',
    forms: {
      putConnection: { common: ['connectionUri', 'username', 'password'] },
      putTimes: { title: 'Lifetimes' },
      rotateRoot: {
        title: 'Rotate password',
        of: 'putConnection',
        warning: 'Other programs that use the same account lose access',
      },
      login: { title: 'Get credentials', of: 'putRole' },
    },
    records: recordKinds(
      kinds,
      {
        root: root.job,
        broker: { inRestore: { mirror: brokerRule }, items: [brokerItem], inMerge: 'if-missing' },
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
      ...connectionOperations(brokers),
      root.operation,
      times.put({
        summary: 'Sets the lease TTL of credentials',
        requestFields: lifetimeFields,
        ignoresStored: true,
        changed: (_, { ttlMs, maxTtlMs }) => ({ ttlMs, maxTtlMs }),
        warnings: ({ mount }, { ttlMs, maxTtlMs }) =>
          lifeTimeWarnings(mount, { defaultTtlMs: ttlMs, maxTtlMs }),
      }),
      times.show('Shows the lease TTL of credentials'),
      ...roleOperations(),
      issueLogin(brokers, random),
    ],
  };
}
