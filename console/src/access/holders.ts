import { call, capabilitiesAt, may, unlessDenied } from '../components/call.ts';
import { FOR_PROGRAMS, type LoginMethod, loginMethods } from './logins.ts';

/** A person, team, program or login, and how its policies are read and written. */
export interface Holder {
  /** The path that needs `update`. */
  readonly path: string;
  /** The path of the setting, if that is another. */
  readonly readAt?: string;
  readonly read: () => Promise<readonly string[]>;
  readonly write: (items: readonly string[], guard: { readonly cas?: number }) => Promise<unknown>;
}

export function identityHolder(kind: 'Entity' | 'Group', id: string): Holder {
  const get = kind === 'Entity' ? 'identity.getEntity' : 'identity.getGroup';
  return {
    path: `identity/${kind.toLowerCase()}/id/${id}`,
    read: async () => (await call(get, { id })).policies,
    write: (items, guard) => call(`identity.put${kind}ById`, { id, policies: { items }, ...guard }),
  };
}

export function programHolder(method: LoginMethod, name: string): Holder {
  type Role = { readonly tokenPolicies: readonly string[] };
  const role = roleOf(method, name);
  return {
    path: `auth/${method.path}/role/${name}`,
    read: async () => (await call<Role>(`${method.type}.getRole`, role)).tokenPolicies,
    write: (items, guard) =>
      call(`${method.type}.putRole`, { ...role, tokenPolicies: { items }, ...guard }),
  };
}

export function loginHolder(mount: string, user: string): Holder {
  return {
    path: `auth/${mount}/users/${user}/policies`,
    readAt: `auth/${mount}/users/${user}`,
    read: async () => (await call('userpass.getUser', { mount, user })).tokenPolicies,
    write: (items, guard) =>
      call('userpass.putPolicies', { mount, user, tokenPolicies: { items }, ...guard }),
  };
}

/** Gives or takes one policy. The others are read again, because they may have changed since the page was loaded. */
export async function setHeld(holder: Holder, policy: string, isHeld: boolean): Promise<void> {
  const guard = await unlessChanged(holder.readAt ?? holder.path);
  const held = await holder.read();
  if (held.includes(policy) === isHeld) return;
  await holder.write(isHeld ? [...held, policy] : held.filter((name) => name !== policy), guard);
}

/** A write may wait for approval, and must not undo what others change meanwhile. Call this before reading the setting. */
export async function unlessChanged(path: string): Promise<{ readonly cas?: number }> {
  const history = await call('config.history', { path }).catch(unlessDenied);
  return history === undefined ? {} : { cas: history.version };
}

/** The fields that name a program's role. */
export function roleOf({ type, path: mount }: LoginMethod, name: string) {
  return type === 'approle' ? { mount, role: name } : { mount, name };
}

/** The programs whose names begin with a text, of all auth methods that the user may list. */
export async function findPrograms(text: string) {
  type Page = { readonly keys: readonly string[] };
  const methods = (await loginMethods()).filter(({ type }) => FOR_PROGRAMS.includes(type));
  const rolesOf = ({ path }: LoginMethod) => `auth/${path}/role/`;
  const rights = methods.length === 0 ? new Map() : await capabilitiesAt(methods.map(rolesOf));
  const listed = methods.filter((method) => may(rights, rolesOf(method), 'list'));
  const found = await Promise.all(
    listed.map(async (method) => {
      const { keys } = await call<Page>(`${method.type}.listRoles`, { mount: method.path });
      return keys.filter((name) => name.startsWith(text)).map((name) => ({ method, name }));
    }),
  );
  return found.flat().sort((a, b) => (a.name < b.name ? -1 : 1));
}
