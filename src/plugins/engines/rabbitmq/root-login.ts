import { invalidRequest, type Random } from '../../../lib/index.ts';
import {
  exposureOf,
  type MountRef,
  mountsWithDeleted,
  type StorageView,
} from '../../../vault/index.ts';
import {
  isSameLogin,
  type MountAccess,
  PasswordRotator,
  type RootLogin,
  rootRotation,
  sharedLogin,
  wakeOf,
} from '../../account-rotation/index.ts';
import { mountField } from '../common-fields.ts';
import type { Brokers } from './brokers.ts';
import { rootUse } from './in-restore.ts';
import { DEFAULT_PASSWORD_POLICY } from './names-and-passwords.ts';
import { brokerCredentials, type KnownBroker, knownBroker, roots } from './records.ts';

/** Rotates the vault's own login at the broker. */
export function brokerRootRotation(brokers: Brokers, random: Random) {
  return rootRotation({
    use: rootUse,
    engine: 'rabbitmq',
    summary: "Rotates the vault's own password for the broker, so that only the vault knows it",
    pathTemplate: '{mount}/rotate-root',
    request: { mount: mountField },
    roots,
    rotator: new PasswordRotator(),
    random,
    async requested(at) {
      const known = knownBroker(at);
      if (known === undefined) throw notConfigured();
      return rootLogin(brokers, at.mount, known, await sharingMounts(at, known));
    },
    async due(at, id) {
      const current = knownBroker(at);
      if (current?.broker.id === id)
        return rootLogin(brokers, at.mount, current, await sharingMounts(at, current));
      const previous = knownBroker(at, id);
      if (previous === undefined) return undefined;
      // A previous broker is only stored to revoke its logins. An interrupted rotation is completed, but no new one begins.
      if (previous.root.next !== undefined) return rootLogin(brokers, at.mount, previous, []);
      roots.write(at, [id], { ...previous.root, dueAtMs: 0 });
      return undefined;
    },
  });
}

export function notConfigured() {
  return invalidRequest('no broker is configured: write config/connection first');
}

type SharingMount = MountRef & { readonly isDeleted?: true };

/** Finds the other mounts that log in to the same broker with the same login. */
async function sharingMounts(
  { storage, namespace, mount }: MountAccess & { readonly storage: StorageView },
  known: KnownBroker,
): Promise<readonly SharingMount[]> {
  const sharing: SharingMount[] = [];
  for await (const other of mountsWithDeleted(storage, namespace, 'rabbitmq')) {
    const theirs = knownBroker({ storage, mount: other });
    if (other.accessor === mount.accessor || theirs?.broker.uri !== known.broker.uri) continue;
    if (isSameLogin(theirs.root.login, known.root.login)) sharing.push(other);
  }
  return sharing;
}

function rootLogin(
  brokers: Brokers,
  mount: MountRef,
  known: KnownBroker,
  sharing: readonly SharingMount[],
): RootLogin {
  const { broker, root } = known;
  return {
    key: broker.id,
    server: {
      setPassword: (login, signal) =>
        brokers.use(mount, known, (management) => management.setPassword(login, signal)),
      tryLogin: (login, signal) =>
        brokers.use(mount, known, (management) => management.tryLogin(login, signal)),
    },
    plan: broker.rotation,
    passwordPolicy: broker.passwordPolicy,
    defaultPolicy: DEFAULT_PASSWORD_POLICY,
    sharing: sharing.map((other) => ({
      path: other.isDeleted ? undefined : other.path,
      exposure: (storage) =>
        exposureOf(brokerCredentials, broker, knownBroker({ storage, mount: other })?.broker ?? {}),
      follow(storage, account) {
        const at = { storage, mount: other };
        const theirs = knownBroker(at);
        const changed = sharedLogin(theirs?.root, root.login, account);
        if (theirs !== undefined && changed !== undefined)
          roots.write(at, [theirs.broker.id], changed, wakeOf(changed));
      },
    })),
    disconnect: () => brokers.drop(mount, broker),
  };
}
