import { call } from '../components/call.ts';
import type { Suggestion } from '../components/combo-field.tsx';
import { DYNAMIC_ROLES, type Kind, namesOf, STATIC_ROLES } from '../engines/offered.ts';
import { holdsSecrets, type Mount, reachableMounts, splitPath } from '../secret/location.ts';
import { FOR_PEOPLE, loginMethods } from './logins.ts';

const SHOWN_MAX = 12;

/** The engines with secrets, for the folder picker and for policies. */
export async function secretEngines(): Promise<readonly Mount[]> {
  return (await reachableMounts()).filter(holdsSecrets);
}

/** The engines in which the forms can grant access. */
export async function grantableEngines(): Promise<readonly Mount[]> {
  return (await reachableMounts()).filter((one) => holdsSecrets(one) || one.type === 'database');
}

/** Folders, secrets and database roles that a typed text can mean. */
export async function suggestGrants(
  text: string,
  mounts: readonly Mount[],
): Promise<readonly Suggestion[]> {
  const databases = mounts.filter(({ type }) => type === 'database');
  const [paths, ...roles] = await Promise.all([
    suggestPaths(text, mounts.filter(holdsSecrets)),
    ...databases.flatMap(({ path }) => [
      suggestRoles(text, path, DYNAMIC_ROLES, 'database role'),
      suggestRoles(text, path, STATIC_ROLES, 'static database role'),
    ]),
  ]);
  // A role with exactly this name comes first, because Enter chooses the first one.
  const isNamed = ({ value }: Suggestion) => `/${value}`.endsWith(`/${text}`);
  const others = roles.flat().filter((role) => !isNamed(role));
  return [...roles.flat().filter(isNamed), ...paths, ...others.slice(0, SHOWN_MAX)];
}

async function suggestRoles(
  text: string,
  mount: string,
  kind: Kind,
  about: string,
): Promise<readonly Suggestion[]> {
  // People also know a role by the path of its settings.
  const word = text.replace(`${mount}/${kind.folder}/`, `${mount}/${kind.use}/`).toLowerCase();
  return (await namesOf(mount, kind))
    .map((name): Suggestion => ({ value: `${mount}/${kind.use}/${name}`, icon: 'database', about }))
    .filter(({ value }) => value.toLowerCase().includes(word));
}

/**
 * Folders and secrets that a typed text can mean. With a "/", it lists that folder, and otherwise it finds folders
 * by any part of their name.
 */
export async function suggestPaths(
  text: string,
  mounts: readonly Mount[],
): Promise<readonly Suggestion[]> {
  const typed = text.replace(/^\/+/, '');
  const engines = mounts.map(({ path }) => `${path}/`);
  const isInside = engines.some((engine) => typed.startsWith(engine));
  const paths = isInside ? await namesIn(typed) : await foldersLike(typed, engines);
  // A whole engine comes last, so that nobody grants it by a hasty Enter.
  const found = [...new Set(paths)];
  const ordered = [
    ...found.filter((candidate) => !engines.includes(candidate)),
    ...found.filter((candidate) => engines.includes(candidate)),
  ];
  return ordered.slice(0, SHOWN_MAX).map((value) => ({
    value,
    icon: value.endsWith('/') ? 'folder' : 'secret',
    ...(engines.includes(value) ? { about: 'everything in it' } : {}),
  }));
}

async function namesIn(typed: string): Promise<readonly string[]> {
  const folder = typed.slice(0, typed.lastIndexOf('/') + 1);
  const { names } = await call('search.browse', { path: folder });
  const paths = names
    .map((name) => folder + name)
    .filter((candidate) => candidate.startsWith(typed));
  if (typed === folder) return [folder, ...paths];
  // Access to a folder can be granted before anything is in it.
  return paths.includes(`${typed}/`) || paths.includes(typed) ? paths : [...paths, `${typed}/`];
}

async function foldersLike(text: string, engines: readonly string[]): Promise<readonly string[]> {
  const word = text.toLowerCase();
  const named = engines.filter((engine) => engine.toLowerCase().includes(word));
  if (word === '') {
    const inside = await Promise.all(
      engines.map((path) => call('search.browse', { path }).then(({ names }) => ({ path, names }))),
    );
    return inside.flatMap(({ path, names }) => [
      path,
      ...names.filter((name) => name.endsWith('/')).map((name) => path + name),
    ]);
  }
  const { found } = await call('search.find', { text: word, limit: 200 });
  return [...named, ...found.map(({ path }) => nearest(path, word))];
}

/** The folder above a secret whose name contains the word, or the secret itself. */
function nearest(path: string, word: string): string {
  const names = path.split('/');
  const at = names.findIndex((name, nth) => nth > 0 && name.toLowerCase().includes(word));
  if (at < 0) return splitPath(path)[0];
  return at === names.length - 1 ? path : `${names.slice(0, at + 1).join('/')}/`;
}

/** A person or team in a list. */
export interface Holder {
  readonly id: string;
  readonly name: string;
  readonly aliases: readonly {
    readonly name: string;
    readonly mountType: string;
  }[];
}

/** People or teams whose names begin with a text, and the person who logs in with exactly this name. */
export async function findHolders(
  kind: 'identity.listEntities' | 'identity.listGroups',
  text: string,
  limit: number,
): Promise<readonly Holder[]> {
  const typed = text.toLowerCase();
  const [{ items }, others] = await Promise.all([
    call(kind, {
      byName: true,
      after: justBefore(typed),
      limit,
    }),
    kind === 'identity.listEntities' && typed !== '' ? byLogin(typed) : [],
  ]);
  const named = items.filter((item) => nameOfHolder(item).toLowerCase().startsWith(typed));
  return [...others.filter(({ id }) => !named.some((one) => one.id === id)), ...named];
}

/** Returns a display name. People who logged in before they were added only have a meaningless generated one. */
export function nameOfHolder({ name, aliases }: Omit<Holder, 'id'>): string {
  const isMadeUp = /^entity_[0-9a-f]{20}$/.test(name) && aliases.length > 0;
  return isMadeUp ? [...new Set(aliases.map((alias) => alias.name))].join(', ') : name;
}

async function byLogin(aliasName: string): Promise<readonly Holder[]> {
  const methods = await loginMethods();
  const found = await Promise.all(
    methods
      .filter(({ type }) => FOR_PEOPLE.includes(type))
      .map(({ accessor: aliasMountAccessor }) =>
        // Not everybody may look people up, and then only the list counts.
        call('identity.lookupEntity', { aliasName, aliasMountAccessor }).catch(() => []),
      ),
  );
  return found.flat().filter(({ id }) => id !== '');
}

export async function suggestHolders(
  kind: 'identity.listEntities' | 'identity.listGroups',
  text: string,
): Promise<readonly Suggestion[]> {
  const icon = kind === 'identity.listGroups' ? 'people' : 'person';
  const found = await findHolders(kind, text, 50);
  return found
    .slice(0, SHOWN_MAX)
    .map((holder) => ({ value: holder.name, label: nameOfHolder(holder), icon }));
}

/** Returns a text that sorts just before all names with this prefix, because lists start after a given name. */
export function justBefore(beginning: string): string {
  if (beginning === '') return '';
  const last = beginning.charCodeAt(beginning.length - 1);
  return `${beginning.slice(0, -1)}${String.fromCharCode(last - 1)}~`;
}
