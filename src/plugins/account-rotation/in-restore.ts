/** Carries the passwords and keys that the vault rotates into another state. */

import { StrongroomError } from '../../lib/index.ts';
import {
  type CarryContext,
  type Change,
  copyChange,
  type Described,
  type DutyContext,
  decodePair,
  decodeRecord,
  describedAs,
  encodeRecord,
  type InRestore,
  isSameSecret,
  type Label,
  type MirrorRule,
  type MountState,
  type PasswordRule,
  type RecordAddress,
  type RecordPair,
  type StorageTransaction,
} from '../../vault/index.ts';
import type { Login, PasswordServer } from './account-server.ts';
import type { RotatingKey } from './key-rotator.ts';
import { isSameLogin, sharedLogin } from './own-login.ts';
import type { RotatingAccount } from './rotating-account.ts';
import type { MountAccess } from './static-roles/managed-account.ts';

export const TRY_MS = 15_000;
/** Few, because wrong passwords can lock an account. */
const CANDIDATES_MAX = 2;

type MountTransaction = MountAccess & { readonly storage: StorageTransaction };

/** Where an engine uses the account that is stored under a key. */
export interface AccountUse
  extends Pick<PasswordRule, 'repair'>,
    Pick<MirrorRule, 'isNeededBy' | 'roleOf'> {
  describe(c: MountState, key: string): Described | Promise<Described>;
  /** The account's server and owner, if the key does not imply them. A password is never sent to another address. */
  address?(c: MountState, key: string): string;
  /** For an account that the source has deleted: the same account, if the source stores it under another key. */
  successor?(pair: RecordPair, username: string): Promise<RotatingAccount | undefined>;
  /** The records that make up the address. */
  settings?(c: MountState, key: string): readonly RecordAddress[];
  /** Further records that move with the role, such as those through which other roles of the target have its accounts. */
  displaced?(pair: RecordPair): readonly RecordAddress[];
}

interface AccountOptions extends AccountUse {
  server(
    at: MountTransaction,
    key: string,
  ): PasswordServer | undefined | Promise<PasswordServer | undefined>;
  /** Runs before the source's account replaces that of the target. */
  replacing(c: CarryContext, key: string, account: RotatingAccount): Promise<void>;
}

export function accountInRestore(options: AccountOptions): InRestore {
  const { roleOf, isNeededBy } = options;
  return {
    mirror: {
      roleOf,
      isNeededBy: isNeededBy && ((pair, newer) => !pair.target.value && isNeededBy(pair, newer)),
      async compare(pair) {
        const isDeleted = pair.source.value === undefined;
        const carry = isDeleted ? await inherited(pair, options) : carryOf(pair, options);
        if (carry === undefined) return undefined;
        const { noun, name, policyPath } = await options.describe(
          isDeleted ? pair.target : pair.source,
          pair.path[0] ?? '',
        );
        const event = pair.target.value === undefined ? 'set' : 'changed';
        return { what: `${noun} ${name}, ${event}`, policyPath, carry };
      },
      password: {
        material: (_, value) =>
          [decodeRecord<RotatingAccount>(value).login.password].filter((one) => one !== ''),
        describe: (c, [key = '']) => options.describe(c, key),
        repair: options.repair,
        async works({ mount, namespace, transact }, [key = ''], value) {
          const server = await transact((storage) =>
            options.server({ storage, mount, namespace }, key),
          );
          const { login } = decodeRecord<RotatingAccount>(value);
          const response =
            (await server?.tryLogin(login, AbortSignal.timeout(TRY_MS))) ?? 'undecided';
          if (response !== 'undecided') return response === 'accepted';
          throw new StrongroomError(
            'account.server-unreachable',
            'Cannot try the password: no server has checked it',
          );
        },
      },
    },
  };
}

async function inherited(pair: RecordPair, options: AccountOptions): Promise<Change['carry']> {
  const { target } = decodePair<RotatingAccount>(pair);
  if (target === undefined || !pair.isSourceLater) return undefined;
  const successor = await options.successor?.(pair, target.login.username);
  const account = successor?.rotatedAtMs ? sharedLogin(target, target.login, successor) : undefined;
  return account && ((c) => c.write(pair.kind, pair.path, account));
}

function carryOf(pair: RecordPair, options: AccountOptions): Change['carry'] {
  const { source, target } = decodePair<RotatingAccount>(pair);
  if (source === undefined) return undefined;
  const [key = ''] = pair.path;
  const isSameAddress = options.address?.(pair.source, key) === options.address?.(pair.target, key);
  if (target === undefined || !isSameAddress || !isSameAccount(source, target)) {
    if (target !== undefined && !pair.isSourceLater) return undefined;
    return async (c) => {
      const settings = [pair.source, pair.target].flatMap(
        (state) => options.settings?.(state, key) ?? [],
      );
      const displaced = options.displaced?.(pair) ?? [];
      for (const { kind, path } of [...displaced, ...settings, pair]) await c.copy(kind, path);
    };
  }
  const known = [...loginsOf(target), ...(target.candidates ?? [])];
  if (loginsOf(source).every((login) => known.some((one) => isSameLogin(one, login))))
    return undefined;
  const { isSourceFirst, isCertain } = orderOf(source, target, pair.isSourceLater);
  if (!isSourceFirst && isCertain) return undefined;
  return async (c) => {
    if (isSourceFirst) await options.replacing(c, key, source);
    if (isCertain) return await c.copy(pair.kind, pair.path);
    const candidates = loginsOf(isSourceFirst ? target : source).slice(0, CANDIDATES_MAX);
    const account: RotatingAccount = {
      ...(isSourceFirst ? source : target),
      candidates,
      isInDoubt: true,
    };
    c.storage.put(c.mount.area(pair.kind), pair.path, encodeRecord(account), { expiresAtMs: 1 });
  };
}

/**
 * Which password is probably valid. That is certain only if the order of the writes agrees with the times of the
 * rotations: a failed rotation is a write, too, and a password that an operator has set has no time.
 */
function orderOf(source: RotatingAccount, target: RotatingAccount, isSourceLater: boolean) {
  const leadMs = source.rotatedAtMs - target.rotatedAtMs;
  const hasTimes = source.rotatedAtMs > 0 && target.rotatedAtMs > 0 && leadMs !== 0;
  return {
    isSourceFirst: hasTimes ? leadMs > 0 : isSourceLater || target.login.password === '',
    isCertain: isSourceLater ? leadMs >= 0 : hasTimes && leadMs < 0,
  };
}

function loginsOf({ login, next }: RotatingAccount): Login[] {
  return [login, ...(next ? [next] : [])].filter(({ password }) => password !== '');
}

/** Two accounts may take turns. */
function isSameAccount(one: RotatingAccount, other: RotatingAccount): boolean {
  const { username } = other.login;
  return (
    [one.login, one.other].some((login) => login?.username === username) ||
    other.other?.username === one.login.username
  );
}

interface KeyOptions extends Pick<PasswordRule, 'repair'> {
  readonly label: Label;
  /** The records that say where the key is sent. They move with it. */
  readonly settings?: readonly RecordAddress[];
  /** Runs after a key was carried. */
  carried?(c: CarryContext, pair: RecordPair): Promise<void>;
  isAccepted(c: DutyContext, name: string, key: NonNullable<RotatingKey['key']>): Promise<boolean>;
}

/** For a key that a cloud creates. */
export function cloudKeyInRestore(options: KeyOptions): InRestore {
  const { label, settings = [], repair } = options;
  return {
    mirror: {
      // The vault's own key returns with a deleted configuration, but never replaces a later one.
      isNeededBy: ({ target: { storage, mount } }) =>
        settings.some(({ kind, path }) => !storage.has(mount.area(kind), path)),
      compare(pair) {
        const { source, target } = decodePair<RotatingKey & { readonly isLeaving?: boolean }>(pair);
        if (source === undefined) return undefined;
        if (target !== undefined) {
          const isSame =
            isSameSecret(source.key?.secret ?? '', target.key?.secret ?? '') &&
            source.next?.id === target.next?.id &&
            (source.isLeaving !== true || target.isLeaving === true);
          // The target's record is also written by a rotation that fails with the outdated key.
          const isOutdated =
            source.createdAtMs > target.createdAtMs &&
            (target.createdAtMs > 0 || target.failures !== undefined);
          if (isSame || !(pair.isSourceLater || isOutdated)) return undefined;
        }
        const { carry, ...change } = copyChange(pair, label, () => settings);
        return {
          ...change,
          async carry(c) {
            await carry?.(c);
            await options.carried?.(c, pair);
          },
        };
      },
      password: {
        material: (_, value) => [decodeRecord<RotatingKey>(value).key?.secret ?? []].flat(),
        describe: (_, path) => describedAs(label, path),
        repair,
        async works(c, [name = ''], value) {
          const { key } = decodeRecord<RotatingKey>(value);
          return key !== undefined && (await options.isAccepted(c, name, key));
        },
      },
    },
  };
}
