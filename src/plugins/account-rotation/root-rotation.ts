import type { Random } from '../../lib/index.ts';
import { StrongroomError } from '../../lib/index.ts';
import {
  asDuty,
  defineOperation,
  type FieldSpec,
  isProtected,
  type MountRecords,
  namespaceOf,
  type Operation,
  type RecordKind,
  revision,
  type StorageTransaction,
  type StorageView,
} from '../../vault/index.ts';
import type { PasswordServer } from './account-server.ts';
import { type AccountUse, accountInRestore } from './in-restore.ts';
import { newLogins, type PasswordRotator, type RotationOf } from './password-rotator.ts';
import type { RotatingAccount } from './rotating-account.ts';
import { nextRotationMs, type RotationPlan } from './rotation-plan.ts';
import { type MountAccess, storedAccount } from './static-roles/managed-account.ts';

/** The login with which the vault manages a server, as its engine describes it. */
export interface RootLogin {
  /** The key of the login's record. */
  readonly key: string;
  readonly server: PasswordServer;
  readonly plan: RotationPlan;
  /** The name of a password policy; "": `defaultPolicy` applies. */
  readonly passwordPolicy: string;
  readonly defaultPolicy: string;
  readonly sharing: readonly SharedLogin[];
  /** Closes the connections that were opened with the previous password. */
  disconnect(): void;
}

/** Another configuration with the same login, which a rotation would lock out unless it gets the new password. */
export interface SharedLogin {
  /** Undefined if it is deleted, so that nobody can correct it. */
  readonly path: string | undefined;
  /** See `exposureOf`. */
  exposure(storage: StorageView): string | undefined;
  follow(storage: StorageTransaction, account: RotatingAccount): void;
}

type MountTransaction = MountAccess & { readonly storage: StorageTransaction };

interface RootRotationOptions {
  readonly engine: string;
  readonly summary: string;
  readonly pathTemplate: string;
  /** The request fields of `rotate-root`. It has `name` only if a mount has several servers. */
  readonly request: Readonly<Record<string, FieldSpec & { readonly type: 'string' }>>;
  readonly roots: MountRecords<RotatingAccount>;
  readonly rotator: PasswordRotator;
  readonly use: AccountUse;
  readonly random: Random;
  /** Returns the login that a request names. @throws StrongroomError `request.invalid` if there is none. */
  requested(at: MountTransaction, name: string): Promise<RootLogin>;
  /** Returns the login whose record is due; undefined if it is no longer rotated. */
  due(at: MountTransaction, key: string): Promise<RootLogin | undefined>;
}

/**
 * Rotates the password of the vault's own login at a server, using that same login. Returns the operation `rotate-root`,
 * and the background job that rotates on schedule and completes interrupted rotations.
 */
export function rootRotation(options: RootRotationOptions): {
  readonly operation: Operation;
  readonly job: Pick<RecordKind, 'ended' | 'changesOutside' | 'inRestore'>;
} {
  const { engine, summary, pathTemplate, request, roots, rotator, random } = options;

  function rotationOf(
    { mount, namespace }: Omit<MountAccess, 'storage'>,
    root: RootLogin,
  ): RotationOf {
    const record = storedAccount(roots, mount, root.key);
    const generate = newLogins({ namespace, random }, root.passwordPolicy, root.defaultPolicy);
    return {
      id: `root ${record.id}`,
      graceMs: 0,
      server: root.server,
      read: record.read,
      write(storage, account, wakeAtMs) {
        record.write(storage, account, wakeAtMs);
        share(storage, root, account);
      },
      fresh(storage, account) {
        checkSharing(storage, root);
        return generate(storage, account);
      },
      plan: (nowMs) => nextRotationMs(root.plan, nowMs, nowMs),
      windowMs: root.plan.windowMs,
    };
  }

  return {
    operation: defineOperation({
      name: `${engine}.rotateRoot`,
      summary,
      pathTemplate,
      capability: 'update',
      engine,
      request,
      response: {
        revision,
        warnings: { type: { list: 'string' }, about: 'Warnings' },
      },
      run: {
        kind: 'procedure',
        async handle(c, { name = '' }) {
          const at = { mount: c.mount, namespace: c.namespace.uuid };
          const { result: root } = await c.transact((storage) =>
            options.requested({ ...at, storage }, name),
          );
          await c.transact((storage) => checkSharing(storage, root));
          await rotator.rotate(asDuty(c, c.mount), rotationOf(at, root));
          root.disconnect();
          return {};
        },
      },
    }),
    job: {
      inRestore: accountInRestore({
        ...options.use,
        server: async (at, key) => (await options.due(at, key))?.server,
        async replacing(c, key, account) {
          const root = await options.due({ ...c, namespace: namespaceOf(c) }, key);
          if (root !== undefined) share(c.storage, root, account);
        },
      }),
      changesOutside: () => true,
      async ended(c, [key = '']) {
        const { mount, namespace } = c;
        const root = await c.transact((storage) => options.due({ storage, mount, namespace }, key));
        if (root === undefined) return;
        await rotator.rotateWhenDue(c, rotationOf(c, root));
        root.disconnect();
      },
    },
  };
}

/**
 * Somebody who knew the previous password may have added a configuration that sends the next one to their own server.
 * @throws StrongroomError `config.credential-needed`
 */
function checkSharing(storage: StorageView, { sharing }: RootLogin): void {
  for (const other of isProtected(storage) ? sharing : []) {
    const exposure = other.exposure(storage);
    if (exposure === undefined || other.path === undefined) continue;
    throw new StrongroomError(
      'config.credential-needed',
      `Cannot rotate the password: ${other.path} has the same login, and sends its password ${exposure}. Give both the same servers and TLS settings, or separate accounts`,
    );
  }
}

/** Each configuration is checked again, because it may have changed during the rotation. */
function share(
  storage: StorageTransaction,
  { sharing }: RootLogin,
  account: RotatingAccount,
): void {
  for (const other of sharing)
    if (!isProtected(storage) || other.exposure(storage) === undefined)
      other.follow(storage, account);
}
