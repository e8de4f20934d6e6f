import { hex } from '../../../lib/index.ts';
import {
  decodeRecord,
  HeldBack,
  MountRecords,
  type MountRef,
  type MountState,
  type RecordKind,
  type WritesMount,
} from '../../../vault/index.ts';
import {
  cloudKeyInRestore,
  type KeyRotation,
  type KeyRotator,
  type RotatingKey,
  TRY_MS,
  wakeOfKey,
} from '../../account-rotation/index.ts';
import { accessKeys } from './access-keys.ts';
import { accountOf, type KnownRoot, knownRoot } from './accounts.ts';
import type { AwsDeps } from './aws-account.ts';
import { kinds, rootOf } from './records.ts';

/** The keys of a user that a static role manages. */
export interface StaticKey extends RotatingKey {
  readonly periodMs: number;
  /** Whether the role was deleted, so that the background job deletes its keys. */
  readonly isLeaving?: boolean;
}

/** The access keys of static roles, by the name of the IAM user. */
export const staticKeys = new MountRecords<StaticKey>(kinds.staticKey);

/** Lets the background job delete a user's keys at AWS. */
export function dropKeys(c: WritesMount, username: string): void {
  const stored = staticKeys.read(c, username);
  if (stored !== undefined) staticKeys.write(c, [username], { ...stored, isLeaving: true }, 1);
}

export function staticRotation(
  deps: AwsDeps,
  mount: MountRef,
  known: KnownRoot,
  username: string,
): KeyRotation {
  const at = (storage: Parameters<KeyRotation['write']>[0]) => ({ storage, mount });
  let periodMs = 0;
  return {
    id: `aws ${hex(mount.uuid)} ${username}`,
    what: `the IAM user ${username}`,
    server: accessKeys(accountOf(deps, known), username),
    keepsFormer: true,
    read(storage) {
      const stored = staticKeys.read(at(storage), username);
      periodMs = stored?.periodMs ?? 0;
      return stored?.isLeaving === true ? undefined : stored;
    },
    write: (storage, account, wakeAtMs) =>
      staticKeys.write(at(storage), [username], { ...account, periodMs }, wakeAtMs),
    plan: (nowMs) => nowMs + periodMs,
  };
}

async function roleOfUser({ storage, mount }: MountState, username: string) {
  for await (const { path, value } of storage.walk(mount.area(kinds.staticRole), []))
    if (decodeRecord<{ readonly username: string }>(value).username === username)
      return { kind: kinds.staticRole, path };
  return undefined;
}

/** Replaces keys that are due, and deletes those of roles that are gone. */
export function staticKeyRecords(deps: AwsDeps, rotator: KeyRotator): RecordKind {
  return {
    number: kinds.staticKey,
    inRestore: cloudKeyInRestore({
      label: ['access key of the static user', 'static-roles/{name}'],
      repair: (mount) => `strongroom delete ${mount}/static-roles/ROLE, and write that role again`,
      async carried(c, { source, target, path: [username = ''], onlyAdds }) {
        const [own, present] = [source, c].map((state) => rootOf(state)?.account);
        if (own && present && own !== present)
          throw new HeldBack({ reason: 'elsewhere', paths: [] });
        const hadRole = target.value && decodeRecord<StaticKey>(target.value).isLeaving !== true;
        if (hadRole || (await roleOfUser(c, username))) return;
        const role = await roleOfUser(source, username);
        const isRecreated = role && c.storage.has(c.mount.area(role.kind), role.path);
        if (role && (onlyAdds || isRecreated)) await c.copy(role.kind, role.path);
        // A take-back removes a revived role, but only the vault can delete the key that this has created since.
        else dropKeys(c, username);
      },
      async isAccepted({ mount, transact }, username, key) {
        const known = await transact((storage) => knownRoot({ storage, mount }));
        return await staticRotation(deps, mount, known, username).server.isAccepted(
          key,
          AbortSignal.timeout(TRY_MS),
        );
      },
    }),
    changesOutside: () => true,
    // Several users are rotated at the same time, so that a slow one doesn't hold up the others.
    atOnce: { all: 8, inFolder: 8 },
    async ended(c, [username = '']) {
      const { mount } = c;
      const { known, stored } = await c.transact((storage) => ({
        known: knownRoot({ storage, mount }),
        stored: staticKeys.read({ storage, mount }, username),
      }));
      const rotation = staticRotation(deps, mount, known, username);
      if (stored?.isLeaving !== true) return await rotator.rotateWhenDue(c, rotation);
      await rotator.removeAll(rotation, stored);
      await c.settle((storage) => staticKeys.delete({ storage, mount }, username));
    },
  };
}

export const wakeOfStatic = (key: RotatingKey) => wakeOfKey(key, { keepsFormer: true });
