/** The declared kinds of settings, and how a file names one setting. */
import { invariant, type Payload } from '../../lib/index.ts';
import { allPlugins } from '../../server/index.ts';
import {
  compileTemplate,
  identifyingFields,
  mountField,
  nameField,
  operationsOf,
  pathFields,
  type SettingKind,
  settingKinds,
} from '../../vault/index.ts';

/** One setting, which need not exist. */
export interface Located {
  readonly kind: SettingKind;
  /** The fields in the path of its write. */
  readonly naming: Payload;
}

/** A setting whose values have names in place of generated ids. */
export interface Entry extends Located {
  /** The same for all spellings of its name. */
  readonly key: string;
  readonly values: Payload;
}

/** The types of plug-ins, by the paths of their mounts, such as "auth/ldap". */
export type Mounts = ReadonlyMap<string, string>;

export const plugins = allPlugins();
const operations = operationsOf(plugins);
export const kinds = settingKinds(operations);
const kindsByName = new Map(kinds.map((kind) => [kind.put.name, kind]));

export const ENGINE = kindNamed('namespace.mount');
export const AUTH = kindNamed('namespace.enableAuth');
export const NAMESPACE = kindNamed('namespace.create');
export const POLICY = kindNamed('policy.put');
export const CATALOGUE = kindNamed('catalog.register');
export const ENTITY = kindNamed('identity.putEntityByName');
export const ENTITY_ALIAS = kindNamed('identity.putEntityAlias');

/** If several templates fit a path, the one with the most fixed text counts. */
const patterns = kinds
  .map((kind) => {
    const template = kind.put.pathTemplate.replace(/^(?:auth\/)?\{mount\}/, '');
    const pattern = RegExp(`^${template.replace(/\{(\w+)\}/g, '(?<$1>.+?)')}$`);
    return { kind, pattern, fixed: template.replace(/\{\w+\}/g, '').length };
  })
  .sort((a, b) => b.fixed - a.fixed);

export function kindNamed(name: string): SettingKind {
  const kind = kindsByName.get(name);
  invariant(kind !== undefined, 'A kind of setting is not declared', { name });
  return kind;
}

/** The setting that is written at a path. */
export function locate(path: string, mounts: Mounts): Located | undefined {
  const mount = foldersOf(path).find((folder) => mounts.has(folder));
  const own = mount === undefined ? [] : kindsAt(mount, mounts);
  for (const { kind, pattern } of patterns) {
    const isOwn = own.includes(kind);
    if (!isOwn && kind.put.engine !== undefined) continue;
    const match = pattern.exec(isOwn ? path.slice(mount?.length) : path);
    if (match) return { kind, naming: { ...match.groups, ...(isOwn && mountField(mount ?? '')) } };
  }
  return undefined;
}

export function kindsAt(mount: string, mounts: Mounts): readonly SettingKind[] {
  const type = mounts.get(mount);
  const isAuth = mount.startsWith('auth/');
  return kinds.filter(
    ({ put }) => put.engine === type && put.pathTemplate.startsWith('auth/') === isAuth,
  );
}

/** The kinds of which a mount with this kind has one setting. */
export function configsBeside({ put }: SettingKind): readonly SettingKind[] {
  return kinds.filter((kind) => kind.put.engine === put.engine && nameField(kind) === undefined);
}

export function pathOf({ kind, naming }: Located): string {
  return compileTemplate(kind.put.pathTemplate, {})(naming);
}

export function keyOf({ kind, naming }: Located, values: Payload = {}): string {
  const path = compileTemplate(kind.put.pathTemplate, kind.put.request)(naming);
  const names = identifyingFields(kind).flatMap((field) => values[field] || []);
  return names.length === 0 ? path : `${path} (${names.map(String).join(', ')})`;
}

export function nameOf({ kind, naming, values }: Omit<Entry, 'key'>): string {
  const field = nameField(kind) ?? '';
  const name = naming[field] ?? values[field];
  return typeof name === 'string' ? name : '';
}

/** The key of the setting with this name, in the mount of `beside`. */
export function keyByName(kind: SettingKind, name: string, beside: Payload = {}): string {
  const naming = { ...beside, [nameField(kind) ?? '']: name };
  return keyOf({ kind, naming }, naming);
}

/** The key of the mount that contains a setting. */
export function mountKeyOf({ kind: { put }, naming }: Located): string | undefined {
  if (put.engine === undefined) return undefined;
  return keyByName(put.pathTemplate.startsWith('auth/') ? AUTH : ENGINE, String(naming['mount']));
}

export function isMount(kind: SettingKind): boolean {
  return kind === ENGINE || kind === AUTH;
}

/** "a" and "a/b" for "a/b/c". */
export function foldersOf(path: string): readonly string[] {
  return [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index));
}

/** The kind whose settings contain these, as a KMIP scope contains roles. */
export function parentOf({ put }: SettingKind): SettingKind | undefined {
  if (pathFields(put).length < 2) return undefined;
  return kinds.find(
    (other) =>
      other.put.engine === put.engine && put.pathTemplate.startsWith(`${other.put.pathTemplate}/`),
  );
}
