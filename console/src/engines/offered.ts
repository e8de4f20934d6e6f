import { call, capabilitiesAt, may } from '../components/call.ts';
import type { ResponseFields } from '../components/messages.ts';
import { CallError } from '../components/post.ts';
import { reachableMounts } from '../secret/location.ts';

/** A role or key of an engine that the user may use. */
export interface Offered {
  readonly mount: string;
  readonly name: string;
}

/** How an engine lists its roles or keys, and where users need which right. */
export interface Kind {
  readonly type: string;
  /** The operation that lists the engine's roles or keys. */
  readonly operation: string;
  readonly folder: string;
  /** The folder in which the user needs one of the capabilities to use a role or key. */
  readonly use: string;
  readonly capabilities: readonly string[];
  /** Leaves out items that have another value in these fields. */
  readonly only?: Readonly<Record<string, string>>;
}

export const DYNAMIC_ROLES: Kind = {
  type: 'database',
  operation: 'database.listRoles',
  folder: 'roles',
  use: 'creds',
  capabilities: ['read'],
};
export const STATIC_ROLES: Kind = {
  ...DYNAMIC_ROLES,
  operation: 'database.listStaticRoles',
  folder: 'static-roles',
  use: 'static-creds',
};

export interface Engines {
  readonly mounts: readonly string[];
  readonly offered: readonly Offered[];
  /** Whether the user may add roles or keys, and first an engine if there is none. */
  readonly mayAdd: boolean;
}

const NAMES_MAX = 500;

/** Finds everything of a kind that the user may use, in all engines. */
export async function enginesWith(kind: Kind): Promise<Engines> {
  const { type, folder } = kind;
  const reachable = await reachableMounts();
  const mounts = reachable.filter((mount) => mount.type === type).map(({ path }) => path);
  const [first] = mounts;
  const added = first === undefined ? `sys/mounts/${type}` : `${first}/${folder}/new`;
  const [rights, ...offered] = await Promise.all([
    capabilitiesAt([added]),
    ...mounts.map((mount) => offeredIn(mount, kind)),
  ]);
  return { mounts, offered: offered.flat(), mayAdd: mayWrite(rights, added) };
}

export function mayWrite(rights: Awaited<ReturnType<typeof capabilitiesAt>>, path: string) {
  return may(rights, path, 'create') || may(rights, path, 'update');
}

/** The names of an engine's roles or keys, as far as the user can know them. */
export async function namesOf(mount: string, kind: Kind): Promise<readonly string[]> {
  const folder = `${mount}/${kind.folder}`;
  const mayList = may(await capabilitiesAt([folder]), folder, 'list');
  return mayList ? await listed(kind, mount) : await namesInRules(`${mount}/${kind.use}/`);
}

async function offeredIn(mount: string, kind: Kind): Promise<readonly Offered[]> {
  const use = `${mount}/${kind.use}/`;
  const names = await namesOf(mount, kind);
  if (names.length === 0) return [];
  const rights = await capabilitiesAt(names.map((name) => use + name));
  return names
    .filter((name) => kind.capabilities.some((capability) => may(rights, use + name, capability)))
    .map((name) => ({ mount, name }));
}

async function listed({ operation, only = {} }: Kind, mount: string): Promise<readonly string[]> {
  const { keys, items = [] } = await call<
    ResponseFields<'transit.listKeys'> & {
      readonly items?: readonly Readonly<Record<string, string>>[];
    }
  >(operation, { mount, limit: NAMES_MAX });
  const others = items.filter((item) =>
    Object.entries(only).some(([field, value]) => item[field] !== value),
  );
  return keys.filter((name) => !others.some((one) => one['name'] === name));
}

/** Finds role names in the user's policies, which often allow one role to users who may not list the others. */
async function namesInRules(folder: string): Promise<readonly string[]> {
  const { rules } = await call('namespace.ownRules');
  return rules
    .filter(({ path }) => path.startsWith(folder) && /^[^/*+]+$/.test(path.slice(folder.length)))
    .map(({ path }) => path.slice(folder.length));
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
