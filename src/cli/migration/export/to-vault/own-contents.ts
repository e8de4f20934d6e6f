import { type Mounted, mountsThere } from '../../settings/mounts.ts';
import { collectionsOf } from '../exported-collections.ts';
import { isSameEngine } from './mount-items.ts';
import { pathsOfName, pathsOfSecret } from './policy-reach.ts';
import { type Reader, unlessRejected } from './target.ts';

/** A secret, key, role or engine, with the paths at which clients use it. */
export interface Content {
  readonly path: string;
  readonly usedAt: readonly string[];
}

/** The lists of an engine, in addition to those of its exported settings. */
const LISTS: Readonly<Record<string, readonly string[]>> = {
  transit: ['keys'],
  totp: ['keys'],
  database: ['static-roles'],
  aws: ['static-roles'],
  ldap: ['static-role', 'library'],
};

/**
 * Lists what only the target has, also in its inner namespaces. Names that the source refuses to list count as the target's.
 * @param wants whether to look below a path that ends with "*".
 */
export async function* ownContents(
  source: Reader | undefined,
  target: Reader,
  wants: (path: string) => boolean,
  prefix = '',
): AsyncGenerator<Content> {
  const shared = source && (await mountsThere(source, 'sys/mounts').catch(unlessRejected));
  for (const mount of await mountsThere(target, 'sys/mounts')) {
    const at = prefix + mount.at;
    if (!wants(`${at}/*`) || mount.at === 'agent-registry') continue;
    const twin = shared?.some((one) => isSameEngine(one, mount)) ? source : undefined;
    if (mount.type === 'kv')
      for await (const name of ownNames(
        twin,
        target,
        `${mount.at}/${mount.isVersioned ? 'metadata/' : ''}`,
      ))
        yield { path: `${at}/${name}`, usedAt: pathsOfSecret(at, mount.isVersioned, name) };
    else if (twin === undefined || collectionsOf(mount) === undefined)
      yield { path: at, usedAt: [`${at}/*`] };
    else
      for (const list of listsOf(mount))
        for await (const name of ownNames(twin, target, `${mount.at}/${list}/`))
          yield { path: `${at}/${list}/${name}`, usedAt: pathsOfName(at, name) };
  }
  const inner = await source?.list('sys/namespaces').catch(unlessRejected);
  for (const folder of await target.list('sys/namespaces')) {
    const name = folder.replace(/\/$/, '');
    const twin = inner?.includes(folder) ? source?.inside(name) : undefined;
    if (wants(`${prefix}${name}/*`))
      yield* ownContents(twin, target.inside(name), wants, `${prefix}${name}/`);
  }
}

function listsOf(mount: Mounted): readonly string[] {
  const exported = collectionsOf(mount)?.flatMap(({ list }) => list ?? []) ?? [];
  return [...exported, ...(LISTS[mount.type] ?? [])];
}

async function* ownNames(
  source: Reader | undefined,
  target: Reader,
  base: string,
  folder = '',
): AsyncGenerator<string> {
  const shared = new Set(await source?.list(base + folder).catch(unlessRejected));
  for (const name of await target.list(base + folder))
    if (name.endsWith('/'))
      yield* ownNames(shared.has(name) ? source : undefined, target, base, folder + name);
    else if (!shared.has(name)) yield folder + name;
}
