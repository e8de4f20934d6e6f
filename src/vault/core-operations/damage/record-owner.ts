import type { Location } from '../../../barrier/index.ts';
import { equalBytes } from '../../../lib/index.ts';
import { identityKind } from '../../identity/identity-records.ts';
import { systemMount } from '../../mounts/record-kinds.ts';
import type { Plugin, RecordKind } from '../../plugin/plugin.ts';
import { mountedKind } from '../../records/lease-record.ts';
import { type MountRef, mountRef, storedMounts } from '../../records/mount-record.ts';
import { systemArea, systemKind } from '../../records/record-areas.ts';
import type { SoundView } from '../../storage/storage-view.ts';
import { SYSTEM_MOUNT } from '../../storage/system-record.ts';
import type { CallerRights } from '../../tokens/caller-rights.ts';

/** The mount of a record, with the plug-ins that store records there. */
export interface RecordOwner {
  readonly mount: MountRef;
  readonly plugins: readonly Plugin[];
}

/** The right that shows the names of the vault's own records. Other kinds are named by hashes, or are private. */
const SHOWN_BY = new Map<number, readonly [path: string, capability: 'read' | 'list']>([
  [systemKind.namespace, ['sys/namespaces/', 'list']],
  [systemKind.policy, ['sys/policies/acl/', 'list']],
  [systemKind.policyHistory, ['sys/policies/acl/', 'list']],
  [systemKind.mount, ['sys/mounts', 'read']],
  [systemKind.single, ['sys/damaged-records', 'read']],
  [systemKind.tokenRole, ['auth/token/roles/', 'list']],
  [identityKind.entity, ['identity/entity/id/', 'list']],
  [identityKind.group, ['identity/group/id/', 'list']],
]);

/** @returns undefined if the mount was removed, or its own record is damaged. */
export async function findOwner(
  view: SoundView,
  plugins: readonly Plugin[],
  { namespace, mount: id }: Pick<Location, 'namespace' | 'mount'>,
): Promise<RecordOwner | undefined> {
  if (equalBytes(id, SYSTEM_MOUNT))
    return {
      mount: systemMount(namespace),
      plugins: plugins.filter(({ kind }) => kind === 'system'),
    };
  for await (const { path, value } of view.walkPast(systemArea(namespace, systemKind.mount), [])) {
    const mount = value && mountRef(namespace, path.join('/'), storedMounts.decode(value));
    if (mount === undefined || !equalBytes(mount.uuid, id)) continue;
    return {
      mount,
      plugins: plugins.filter(({ kind, type }) => kind !== 'system' && type === mount.type),
    };
  }
  return undefined;
}

/** The name of a kind of record, and its declaration if a plug-in has one. */
export function kindIn(
  { mount, plugins }: RecordOwner,
  number: number,
): { readonly name: string; readonly declared: RecordKind | undefined } {
  const own = mount.uuid === SYSTEM_MOUNT ? [systemKind, identityKind] : [mountedKind];
  const [ownName] =
    own.flatMap((kinds) => Object.entries(kinds)).find(([, kind]) => kind === number) ?? [];
  const [name, declared] =
    plugins
      .flatMap(({ records = {} }) => Object.entries(records))
      .find(([, kind]) => kind.number === number) ?? [];
  return { name: ownName ?? name ?? `kind ${number}`, declared };
}

/** As much of a record's name as the caller could list. @param rights undefined for a root token. */
export function visibleName(
  owner: RecordOwner,
  { kind, path }: Location,
  rights: CallerRights | undefined,
): string {
  const {
    mount,
    plugins: [plugin],
  } = owner;
  const name = path.join('/');
  if (mount.uuid === SYSTEM_MOUNT) {
    const right = SHOWN_BY.get(kind);
    return right !== undefined && rights?.may(...right) !== false ? name : '';
  }
  if (rights === undefined) return name;
  if (plugin?.searching !== undefined) {
    let folder = '';
    for (const segment of path) {
      if (!rights.may(plugin.searching.policyPath(mount, folder), 'list')) return folder;
      folder += `${segment}/`;
    }
    return name;
  }
  const listName = `${mount.type}.list${kindIn(owner, kind).name}s`.toLowerCase();
  const list = plugin?.operations.find((operation) => operation.name.toLowerCase() === listName);
  const listedAt = list?.pathTemplate.replace(/^(auth\/)?\{mount\}/, () => mount.path);
  return listedAt?.includes('{') === false && rights.may(`${listedAt}/`, 'list') ? name : '';
}
