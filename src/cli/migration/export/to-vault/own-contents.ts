import { Findings } from '../../findings.ts';
import { type Mounted, mountsThere } from '../../settings/mounts.ts';
import { collectionsOf } from '../exported-collections.ts';
import { ExportedNamespace, mountPath } from '../exported-namespace.ts';
import type { Entry } from './access.ts';
import { isSameEngine } from './mount-items.ts';
import { Plan, text } from './plan.ts';
import { planEngine } from './plan-engine.ts';
import { pathsOfName, pathsOfSecret } from './policy-reach.ts';
import { type Target, unlessRejected } from './target.ts';

/** A secret, key, role or engine, with the paths at which clients use it. */
export interface Content {
  readonly path: string;
  readonly usedAt?: readonly string[];
}

/** The lists of an engine, in addition to those of its exported settings. */
const LISTS: Readonly<Record<string, readonly string[]>> = {
  transit: ['keys'],
  totp: ['keys'],
  database: ['static-roles'],
  aws: ['static-roles'],
  ldap: ['static-role', 'library'],
};

/** Whether a policy of the source reaches one of these paths. */
type Wants = (paths: readonly string[]) => boolean;

/**
 * Lists the wanted contents of the target and its inner namespaces, except those that a comparison has shown to be the
 * source's. A shared name shows nothing. The conflicts of the plan itself are left out, because it may still resolve them.
 */
export async function* ownContents(
  plan: Plan,
  wants: Wants,
  isPlanned: boolean = plan.source.isWhole,
): AsyncGenerator<Content> {
  const { source, target } = plan;
  const shared = await mountsThere(source.source, 'sys/mounts').catch(unlessRejected);
  for (const mount of await mountsThere(target, 'sys/mounts')) {
    const managedAt = [mountPath(mount), `${mountPath(mount)}/tune`, 'sys/remount'];
    const matters: Wants = (paths) => wants([...paths, ...managedAt]);
    if (mount.at === 'agent-registry' || !matters([`${mount.at}/*`])) continue;
    const hasTwin =
      collectionsOf(mount) !== undefined && shared?.some((one) => isSameEngine(one, mount));
    const extra = hasTwin && !isPlanned ? await compareOnly(plan, mount, matters) : undefined;
    yield* extra?.conflicts() ?? [];
    if (!hasTwin && mount.type !== 'kv')
      yield { path: mount.at, usedAt: [`${mount.at}/*`, ...managedAt] };
    else
      for await (const { key, path, usedAt } of contentsOf(target, mount))
        if (!(extra ?? plan).compared.has(key) && matters(usedAt))
          yield { path, usedAt: [...usedAt, ...managedAt] };
  }
  for (const folder of await target.list('sys/namespaces')) {
    const name = folder.replace(/\/$/, '');
    const outside = (paths: readonly string[]) => [
      ...paths.map((path) => `${name}/${path}`),
      `sys/namespaces/${name}`,
    ];
    if (!wants(outside(['*']))) continue;
    const inner = new Plan(source.inside(name), target.inside(name), false);
    for await (const { path, usedAt = [] } of ownContents(
      inner,
      (paths) => wants(outside(paths)),
      false,
    ))
      yield { path: `${name}/${path}`, usedAt: outside(usedAt) };
  }
}

/** A login, policy or identity, with the paths at which it can be used, changed or removed. */
export function contentOf({ kind, path, at, name, response }: Entry): Content {
  if (kind === 'policy') return { path, usedAt: [path, `sys/policy/${name}`] };
  if (kind === 'login')
    return { path, usedAt: [path, mountPath({ at }), `${at}/config`, ...pathsOfName(at, name)] };
  const ends = ['', '-alias*', '/merge', '/batch-delete', `/id/${text(response['id'])}`];
  return { path, usedAt: [path, ...ends.map((end) => `identity/${kind}${end}`)] };
}

/** Compares an engine that the plan doesn't contain, without reporting or writing anything. */
async function compareOnly({ source, target }: Plan, mount: Mounted, wants: Wants): Promise<Plan> {
  const scope = { ...source.options.scope, namespace: source.source.namespace };
  const silent = ExportedNamespace.top({ ...source.options, scope, findings: new Findings() });
  const plan = new Plan(silent, target, false, ({ usedAt = [] }) => wants(usedAt));
  await planEngine(plan, mount);
  for (const step of plan.steps.values()) step.state = 'left';
  return plan;
}

/** The items of an engine, with the keys that they would have in a plan. */
async function* contentsOf(
  target: Target,
  mount: Mounted,
): AsyncGenerator<Required<Content> & { readonly key: string }> {
  const { at, type, isVersioned } = mount;
  if (type === 'kv')
    for await (const name of namesBelow(target, `${at}/${isVersioned ? 'metadata/' : ''}`)) {
      const key = `${at}/${isVersioned ? 'data/' : ''}${name}`;
      yield { key, path: `${at}/${name}`, usedAt: pathsOfSecret(at, isVersioned, name) };
    }
  for (const list of listsOf(mount))
    for await (const name of namesBelow(target, `${at}/${list}/`)) {
      const path = `${at}/${list}/${name}`;
      yield { key: path, path, usedAt: pathsOfName(at, name) };
    }
}

function listsOf(mount: Mounted): readonly string[] {
  const exported = collectionsOf(mount)?.flatMap(({ list }) => list ?? []) ?? [];
  return [...exported, ...(LISTS[mount.type] ?? [])];
}

async function* namesBelow(target: Target, base: string, folder = ''): AsyncGenerator<string> {
  for (const name of await target.list(base + folder))
    if (name.endsWith('/')) yield* namesBelow(target, base, folder + name);
    else yield folder + name;
}
