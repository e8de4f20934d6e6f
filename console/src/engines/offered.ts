import { type SettingList } from '../../../src/formats/setting-pages/index.ts';
import { call, capabilitiesAt, may } from '../components/call.ts';
import { CallError } from '../components/post.ts';
import { reachableMounts } from '../secret/location.ts';
import { readList } from '../settings/described.ts';

/** A role or key of an engine that the user may use. */
export interface Offered {
  readonly mount: string;
  readonly name: string;
}

/** How an engine lists its roles or keys, and where users need which right. */
export interface Kind {
  readonly type: string;
  readonly folder: string;
  /** The folder in which the user needs one of the capabilities to use a role or key. */
  readonly use: string;
  readonly capabilities: readonly string[];
  /** For SSH: leaves out the roles of another type. */
  readonly keyType?: string;
}

export const DYNAMIC_ROLES: Kind = {
  type: 'database',
  folder: 'roles',
  use: 'creds',
  capabilities: ['read'],
};
export const STATIC_ROLES: Kind = {
  ...DYNAMIC_ROLES,
  folder: 'static-roles',
  use: 'static-creds',
};

export interface Engines {
  readonly mounts: readonly string[];
  /** The mounts that may have more than is offered. */
  readonly partial: readonly string[];
  readonly offered: readonly Offered[];
  /** Whether the user may add roles or keys, and first an engine if there is none. */
  readonly mayAdd: boolean;
}

/** The limit of one check of rights. The page of settings has the other names. */
const NAMES_MAX = 256;

/** Finds everything of a kind that the user may use, in all engines. */
export async function enginesWith(kind: Kind): Promise<Engines> {
  const { type, folder } = kind;
  const reachable = await reachableMounts();
  const mounts = reachable.filter((mount) => mount.type === type).map(({ path }) => path);
  const [first] = mounts;
  const added = first === undefined ? `sys/mounts/${type}` : `${first}/${folder}/new`;
  const [rights, ...found] = await Promise.all([
    capabilitiesAt([added]),
    ...mounts.map((mount) => offeredIn(mount, kind)),
  ]);
  const partial = found.filter(({ isPartial }) => isPartial).map(({ mount }) => mount);
  return {
    mounts,
    partial,
    offered: found.flatMap(({ offered }) => offered),
    mayAdd: found[0]?.mayWrite === true || mayWrite(rights, added),
  };
}

export function mayWrite(rights: Awaited<ReturnType<typeof capabilitiesAt>>, path: string) {
  return may(rights, path, 'create') || may(rights, path, 'update');
}

/** The names of an engine's roles or keys, as far as the user can know them. */
export async function namesOf(
  mount: string,
  { folder, keyType }: Kind,
): Promise<readonly string[]> {
  return namesIn(await readList(`${mount}/${folder}/`), keyType);
}

function namesIn({ rows }: SettingList, keyType: string | undefined): readonly string[] {
  return rows.filter(({ about = keyType }) => about === keyType).map(({ title }) => title);
}

async function offeredIn(mount: string, kind: Kind) {
  const use = `${mount}/${kind.use}/`;
  const list = await readList(`${mount}/${kind.folder}/`);
  const names = namesIn(list, kind.keyType);
  const checked = names.slice(0, NAMES_MAX);
  const rights = await capabilitiesAt(checked.map((name) => use + name));
  const offered = checked
    .filter((name) => kind.capabilities.some((capability) => may(rights, use + name, capability)))
    .map((name) => ({ mount, name }));
  return {
    mount,
    offered,
    mayWrite: list.mayWrite,
    isPartial: !list.isComplete || names.length > NAMES_MAX,
  };
}

/** Creates the first engine of a type, unless an earlier attempt or somebody else already has. */
export async function mountEngine(type: string, description: string, maxTtlMs = 0): Promise<void> {
  const limit = maxTtlMs === 0 ? {} : { maxTtlMs };
  try {
    await call('namespace.mount', { path: type, type, description, ...limit });
  } catch (error) {
    if (!(error instanceof CallError) || error.code !== 'mount.in-use') throw error;
  }
}
