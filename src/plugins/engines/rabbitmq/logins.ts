import type { Random } from '../../../lib/index.ts';
import {
  defineOperation,
  type IssuedLease,
  issueLease,
  leaseImporter,
  newPassword,
  type Operation,
  type ProcedureContext,
  type StorageTransaction,
} from '../../../vault/index.ts';
import { issueAccountOperation, nameTaken } from '../../account-rotation/index.ts';
import { mountField, roleField } from '../common-fields.ts';
import { type TypedLeaseKind } from '../typed-lease-kind.ts';
import type { Brokers } from './brokers.ts';
import { DEFAULT_PASSWORD_POLICY, userNames } from './names-and-passwords.ts';
import { deletePreviousBroker, kinds, knownBroker, loginLeases, times } from './records.ts';
import { rightsOf, roles } from './roles.ts';
import { notConfigured } from './root-login.ts';

/** The timeout for creating or removing one login. A slower broker counts as unreachable. */
const TIMEOUT_MS = 20_000;

/** The data that a lease stores about its login. */
interface LoginLease {
  readonly brokerId: string;
  readonly username: string;
}

/** The lease of a RabbitMQ login. Revoking removes the login. A renewal changes nothing at the broker. */
export function loginLease(brokers: Brokers): TypedLeaseKind<LoginLease> {
  return {
    server: (data) => data.brokerId,
    needs: [kinds.broker, kinds.root, kinds.login],
    currentLimits(c, [, ...name]) {
      const role = roles.read(c, name.join('/'));
      return role && (times.read(c) ?? {});
    },
    async revoke(c, { data }) {
      const { brokerId, username } = data;
      const { mount } = c;
      const { current, former } = await c.transact((storage) => ({
        current: knownBroker({ storage, mount }),
        former: knownBroker({ storage, mount }, brokerId),
      }));
      // The login is removed at the current or the previous broker, because a new address may lead to the same broker.
      for (const known of [current, former]) {
        if (known === undefined) continue;
        const signal = AbortSignal.timeout(TIMEOUT_MS);
        if (await brokers.use(mount, known, (management) => management.dropUser(username, signal)))
          break;
      }
    },
    async forgotten(storage, mount, { data }) {
      const { brokerId, username } = data;
      loginLeases.delete({ storage, mount }, brokerId, username);
      await deletePreviousBroker({ storage, mount }, brokerId);
    },
  };
}

export function loginImporter(brokers: Brokers) {
  return leaseImporter('login', loginLease(brokers), (c, username: string, lease): LoginLease => {
    const brokerId = knownBroker(c)?.broker.id;
    if (brokerId === undefined) throw notConfigured();
    loginLeases.write(c, [brokerId, username], { lease });
    return { brokerId, username };
  });
}

export function issueLogin(brokers: Brokers, random: Random): Operation {
  return defineOperation({
    name: 'rabbitmq.login',
    ...issueAccountOperation,
    engine: 'rabbitmq',
    request: { mount: mountField, name: roleField },
    run: {
      kind: 'procedure',
      async handle(c, { name }) {
        const { mount } = c;
        const { known, rights, lasts, password } = await planned(c, name);
        const { broker } = known;
        const username = userNames(broker.usernameTemplate, random, c.nowMs).make({
          displayName: c.caller.record.displayName,
          roleName: name,
        });
        // Default names are unique. A name from a custom template may belong to an existing login, which the vault must
        // not remove.
        const isOwnName = broker.usernameTemplate !== '';
        const signal = AbortSignal.timeout(TIMEOUT_MS);
        if (
          isOwnName &&
          (await brokers.use(mount, known, (management) => management.hasUser(username, signal)))
        )
          throw nameTaken(username);
        const data: LoginLease = { brokerId: broker.id, username };
        const grant = {
          kind: 'login',
          path: `creds/${name}`,
          data,
          ...lasts,
          noted(storage: StorageTransaction, { id }: IssuedLease) {
            const at = { storage, mount };
            if (loginLeases.read(at, broker.id, username) !== undefined) throw nameTaken(username);
            loginLeases.write(at, [broker.id, username], { lease: id });
          },
        };
        // A broker that is known to be unreachable fails here, before a lease is stored that would have to be
        // revoked.
        return await brokers.use(mount, known, (management) =>
          issueLease(c, grant, async (_, until) => {
            await management.makeUser({ username, password }, rights, until);
            return { username, password };
          }),
        );
      },
    },
  });
}

/** @throws StrongroomError `request.invalid` */
async function planned(c: ProcedureContext, name: string) {
  const { mount } = c;
  const { result } = await c.transact((storage) => {
    const at = { storage, mount };
    const rights = rightsOf(at, name);
    const known = knownBroker(at);
    if (known === undefined) throw notConfigured();
    const password = newPassword(
      { ...c, storage },
      known.broker.passwordPolicy,
      DEFAULT_PASSWORD_POLICY,
    );
    return { known, rights, password, lasts: times.current(at) };
  });
  return result;
}
