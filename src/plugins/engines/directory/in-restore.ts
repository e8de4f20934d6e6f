import { accountKey } from '../../../formats/ldap-names/index.ts';
import {
  decodePair,
  describedAs,
  type MountState,
  type RecordAddress,
  type RecordPair,
  recordIn,
  settingItem,
} from '../../../vault/index.ts';
import type { AccountUse } from '../../account-rotation/index.ts';
import { CONFIG_KEY, directoryConfig } from './config/config.ts';
import type { AccountSet } from './library/set-records.ts';
import { type OwnedAccount, type Owner, ownerOf, ownerPaths } from './owners.ts';
import { kinds } from './records.ts';
import { isSameServer } from './same-account.ts';
import { entryOf, type StaticRole } from './static/static-role-records.ts';

/** The directory that a mount's passwords belong to. */
const serverOf = (c: MountState) => JSON.stringify(directoryConfig.read(c)?.url);
export const server = {
  serverOf,
  sharesServer(one: MountState, other: MountState): boolean | undefined {
    const [first, second] = [one, other].map((c) => directoryConfig.read(c));
    return !!first && !!second && (isSameServer(first, second) || undefined);
  },
  serverKinds: [kinds.config, kinds.root],
};

export const rootUse: AccountUse = {
  isNeededBy: ({ target }) => directoryConfig.read(target) === undefined,
  describe: (c) => ({
    noun: 'root password of the directory',
    name: c.mount.path,
    policyPath: 'config',
  }),
  repair: (mount) => `strongroom write ${mount}/config bindpass=-`,
  address: serverOf,
  settings: () => [{ kind: kinds.config, path: [CONFIG_KEY] }],
};

/** For the accounts of static roles and of libraries. */
export const accountUse: AccountUse = {
  isNeededBy: ({ source, path: [key = ''] }, newer) =>
    isOwnedBy(source, newer, ownerOf(source, key)),
  describe(c, key) {
    const { kind = 'static role', name = key } = ownerOf(c, key) ?? {};
    return kind === 'library'
      ? describedAs([`password of ${key} in the library`, 'library/{name}'], [name])
      : describedAs(['password of the static role', 'static-role/{name}'], [name]);
  },
  repair: (mount, { name, policyPath }) =>
    policyPath.startsWith('library/')
      ? `strongroom write ${mount}/${policyPath}/check-out && strongroom write ${mount}/${policyPath}/check-in`
      : `strongroom write ${mount}/rotate-role/${name}`,
  address: (c, key) => JSON.stringify([directoryConfig.read(c)?.url, ownerOf(c, key)]),
  roleOf,
  settings(c, key) {
    const role = roleOf(c, [key]);
    if (role === undefined) return [];
    const owners = ownerPaths({ username: key, dn: dnOf(c, role, key) });
    return [
      role,
      ...owners.map((path) => ({ kind: kinds.owner, path })),
      { kind: kinds.trial, path: [key] },
    ];
  },
  // A deleted library only returns if all its accounts are free.
  displaced({ source, target, path, onlyAdds }) {
    const role = onlyAdds ? roleOf(source, path) : undefined;
    if (role?.kind !== kinds.set || recordIn(target, role.kind, role.path)) return [];
    const library = recordIn<AccountSet>(source, role.kind, role.path);
    const owners = library ? entriesOf(library).flatMap(ownerPaths) : [];
    return owners.map((owner) => ({ kind: kinds.owner, path: owner }));
  },
};

function roleOf(c: MountState, [key = '']: readonly string[]): RecordAddress | undefined {
  const owner = ownerOf(c, key);
  const kind = owner?.kind === 'library' ? kinds.set : kinds.staticRole;
  return owner && { kind, path: [owner.name] };
}

function dnOf(c: MountState, { kind, path }: RecordAddress, key: string): string {
  if (kind === kinds.set) return recordIn<AccountSet>(c, kind, path)?.foundAt[key] ?? '';
  const role = recordIn<StaticRole>(c, kind, path);
  return role ? entryOf(role).dn : '';
}

export const staticRoleItem = settingItem<StaticRole>(['static role', 'static-role/{name}'], {
  isOnlyDeletion: true,
  accountsOf: (role) => ownerPaths(entryOf(role)),
  parts: (role, path) => [{ kind: kinds.order, path }, ...partsOf(entryOf(role))],
});

export const libraryItem = settingItem<AccountSet>(['library', 'library/{name}'], {
  widenedBy: { maxTtlMs: 'growth' },
  accountsOf: (library) => entriesOf(library).flatMap(ownerPaths),
  parts: (library) => entriesOf(library).flatMap(partsOf),
});

function entriesOf({ serviceAccountNames, foundAt }: AccountSet): OwnedAccount[] {
  return serviceAccountNames.map((username) => ({
    username,
    dn: foundAt[accountKey(username)] ?? '',
  }));
}

export const isOwnerNeededBy = (pair: RecordPair, newer: RecordAddress) =>
  isOwnedBy(pair.source, newer, decodePair<Owner>(pair).source);

/** Whether a record is a password or a check-out of this static role or library. */
function isOwnedBy(c: RecordPair['source'], { kind, path }: RecordAddress, owner?: Owner): boolean {
  if (kind !== kinds.account && kind !== kinds.checkOut) return false;
  const found = ownerOf(c, path[0] ?? '');
  return found?.kind === owner?.kind && found?.name === owner?.name;
}

function partsOf(account: OwnedAccount): RecordAddress[] {
  const path = [accountKey(account.username)];
  return [
    ...[kinds.account, kinds.trial, kinds.checkOut].map((kind) => ({ kind, path })),
    ...ownerPaths(account).map((owner) => ({ kind: kinds.owner, path: owner })),
  ];
}
