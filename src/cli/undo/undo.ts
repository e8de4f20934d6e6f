/**
 * `strongroom undo` sends only ordinary requests, so policies, approvals and dual control apply. It deletes nothing, and each
 * rollback has check-and-set. It stores no progress: a repeat compares each thing with its version from before the changes.
 */

import { DAY_MS } from '../../lib/index.ts';
import type { messages } from '../../lib/wire/index.ts';
import { momentOf } from '../audit-queries/search-audits.ts';
import type { Cli } from '../cli.ts';
import { listChanges } from '../commands/config-history.ts';
import { usageError } from '../errors/usage.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { deletedItems } from '../requests/deleted-items.ts';
import { listAll } from '../requests/list-all.ts';
import { fromBackups } from './backups.ts';
import { entitiesNamed, UUID } from './identities.ts';
import { itemOf, mountAt, spellings, type WaitingItem, waitingItem } from './paths.ts';
import { failure, Report, take, type Undoing, unless } from './report.ts';
import { isInUse, undoFolder, undoSecret } from './secrets.ts';
import { Selection } from './selection.ts';
import { SettingsUndo } from './settings.ts';

const REVOKED = 'Tokens, leases and the secret ids of deleted roles do not return';
const UNSEEN =
  'Not checked: paths that your policies hide, moves, restores, metadata of secrets, writes to KV 1, and secrets and keys that were destroyed without a waiting time or before it';

/** @returns the exit status. */
export async function undo(cli: Cli, typed = ''): Promise<number> {
  const path = typed.replace(/^\/+/, '');
  const by = cli.options.text('by');
  const since = cli.options.text('since');
  if (by === undefined ? path === '' : !by || !since)
    throw usageError('Name a path, or an author and a time: --by ENTITY --since TIME');
  const selection = new Selection();
  const c = { cli, selection, report: new Report() };
  const isFolder = path === '' || path.endsWith('/');
  const warnings = isFolder ? [REVOKED, UNSEEN] : [];
  if (by) selection.author = { name: by };
  if (since) selection.sinceMs = momentOf(since);
  selection.isFixed = /^\d{4}-/.test(since ?? '');
  try {
    if (cli.options.has('from') && !since)
      await restore(c, path, isFolder ? [path] : spellings(path));
    else if (!isFolder) await undoPath(c, path);
    else {
      if (!since) warnings.push('Only the deletions of the last day were checked: see --since');
      selection.onlyDeletions = !since;
      selection.sinceMs ??= cli.io.nowMs() - DAY_MS;
      await undoBelow(c, path);
    }
    // A backup may be days old, so it is not used for all changes of an author unless the user names it.
    for (const lost of c.report.items.filter(({ result }) => result === 'lost')) {
      const at = { ...c, cli: cli.at(lost.namespace) };
      if (by && !cli.options.has('from')) lost.detail += '\nBackups were not checked: see --from';
      else
        [lost.result, lost.detail] = (await fromBackups(
          at,
          [lost.path],
          since ? selection.sinceMs : lost.atMs,
        )) ?? ['lost', lost.detail];
    }
  } catch (error) {
    if (c.report.items.length > 0) c.report.print(cli, ['The undo has stopped: run it again']);
    throw error;
  }
  if (selection.others.size > 0)
    warnings.push(`Changes under other names stay: ${[...selection.others].join(', ')}`);
  return c.report.print(cli, warnings);
}

/** Undoes the changes in a folder; "" is the namespace with all inside it. Mounts come first, because they hold the rest. */
async function undoBelow(outer: Undoing, folder: string): Promise<void> {
  const { cli, report } = outer;
  const items = await waiting(outer);
  await identify(outer, items);
  const c = { ...outer, hasNamesake: outer.hasNamesake || (await hasNamesake(outer)) };
  const isMounted = folder !== '' && (await mountAt(cli, folder)) !== undefined;
  const isWanted = (one: WaitingItem) =>
    one.path.startsWith(folder) || (!isMounted && contains(one, folder));
  await undelete(c, items?.filter(isWanted));
  const listed = await report.look(
    cli,
    'history',
    listChanges(cli, { prefix: folder, deletions: true }),
  );
  for (const warning of listed?.warnings ?? []) report.add(cli, 'history', ['unchecked', warning]);
  const versions = listed?.versions ?? [];
  await new SettingsUndo(c, byPath(versions.filter(({ version }) => version)), items).run();
  const notes = versions.filter(({ version }) => !version);
  const mounts = await report.look(cli, 'secrets', cli.call('namespace.reachableMounts', {}));
  for (const { path, type } of mounts?.secrets ?? []) {
    const mount = trimSlashes(path);
    if (type === 'kv' && `${mount}/`.startsWith(folder.slice(0, mount.length + 1)))
      await undoFolder(c, { mount, path: folder.slice(mount.length + 1) }, byPath(notes));
  }
  await nameDestroyed(c, notes);
  if (folder !== '') return;
  const inner = await report.look(
    cli,
    'inner namespaces',
    listAll(cli, 'namespace.list', {}, 'namespaces'),
  );
  for (const { path } of inner?.namespaces ?? [])
    await undoBelow({ ...c, cli: cli.inside(trimSlashes(path).replace(/.*\//, '')) }, '');
}

/** Undoes the changes at one path. Failed lookups are reported only if no change was found. */
async function undoPath(outer: Undoing, typed: string): Promise<void> {
  const { cli, report, selection } = outer;
  const found = () => report.items.filter(({ result }) => result !== 'unchecked');
  const items = await waiting(outer);
  await identify(outer, items);
  const c = { ...outer, hasNamesake: outer.hasNamesake || (await hasNamesake(outer)) };
  if ((await mountAt(cli, typed)) === undefined) {
    await undelete(c, items?.filter((one) => contains(one, typed)).slice(0, 1));
    if (found().some(({ result }) => result !== 'undone')) return;
    selection.onlyDeletions = found().length > 0 && selection.sinceMs === undefined;
  }
  const mount = await mountAt(cli, typed);
  const inside = mount?.isKv ? typed.slice(mount.path.length + 1) : '';
  const missing = mount && inside ? await undoKv(c, mount, inside) : [];
  if (!inside) missing.push(...(await undoSetting(c, spellings(typed), items)));
  else if (found().length === 0) await undoSetting(c, [typed], items);
  if (found().length > 0) report.items = found();
  else if (!selection.author && missing.length > 0) await restore(c, typed, missing);
}

/** @returns the secret's path if only a backup can have an earlier value. */
async function undoKv(
  c: Undoing,
  { path: mount, type }: { path: string; type: string },
  typed: string,
) {
  const { cli } = c;
  const read = (path: string) =>
    unless(cli.call('kv.getMetadata', { mount, path }), 'kv.not-found', 'auth.permission-denied');
  const path =
    type === 'kv1' || (await read(typed)) ? typed : typed.replace(/^(?:meta)?data\//, '');
  const prefix = `${mount}/${path}`;
  const listed = await c.report.look(cli, 'history', listChanges(cli, { prefix, deletions: true }));
  const notes = listed?.versions.filter((one) => one.path === prefix && !one.version) ?? [];
  if (type === 'kv') await undoSecret(c, { mount, path }, byPath(notes));
  const isReported = () => c.report.items.some((one) => one.path === prefix);
  if (type === 'kv' && (isReported() || (await read(path)))) return [];
  await nameDestroyed(c, notes);
  return isReported() ? [] : [prefix];
}

/** Undoes a setting, key, mount or namespace. @returns the paths at which nothing exists. */
async function undoSetting(
  c: Undoing,
  paths: readonly string[],
  items: readonly WaitingItem[] | undefined,
) {
  const { cli, report } = c;
  const candidates = [];
  for (const path of paths) {
    const read = unless(cli.call('config.history', { path }), 'config.not-found');
    const versions = (await report.look(cli, path, read))?.versions;
    const own = items?.filter((one) => one.policyPath === path && one.type !== 'setting') ?? [];
    candidates.push({
      path,
      versions,
      own,
      isGone: own.length > 0 || versions?.at(-1)?.action === 'deleted',
    });
  }
  const gone = candidates.filter(({ isGone }) => isGone);
  const meant = gone.length > 0 ? gone : candidates.filter(({ versions }) => versions?.length);
  if (meant.length > 1)
    throw usageError(`Name one of these: ${meant.map(({ path }) => path).join(', ')}`);
  const [only] = meant;
  if (only === undefined)
    return candidates
      .filter(({ path, versions }) => versions || itemOf(path).kind === 'key')
      .map(({ path }) => path);
  const { own, versions = [] } = only;
  const changedAtMs = versions.findLast(({ action }) => action === 'changed')?.writtenAtMs ?? 0;
  const latest = own.slice(0, 1).filter(({ deletedAtMs }) => deletedAtMs >= changedAtMs);
  if (latest.length > 0) await undelete(c, latest);
  else await new SettingsUndo(c, byPath(versions), items).run();
  return [];
}

async function restore(c: Undoing, typed: string, paths: readonly string[]): Promise<void> {
  const outcome = await fromBackups(c, paths, c.selection.sinceMs);
  if (outcome) c.report.add(c.cli, typed, outcome);
}

async function waiting({ cli, report }: Undoing) {
  return (await report.look(cli, 'deleted items', deletedItems(cli, '', true)))?.map(waitingItem);
}

async function identify({ cli, selection }: Undoing, items: readonly WaitingItem[] = []) {
  const { author, sinceMs = 0 } = selection;
  if (author === undefined || author.entityId !== undefined) return;
  const named = author.name.match(UUID) ? { id: author.name } : { name: author.name };
  const entity = await unless(
    cli.call('identity.getEntity', named),
    'identity.not-found',
    'auth.permission-denied',
  );
  const listed = await unless(listChanges(cli, { deletions: true }), 'auth.permission-denied');
  const changes = [...items, ...(listed?.versions ?? [])].filter(
    (one) => one.writtenAtMs >= sinceMs,
  );
  if (entity) selection.author = { name: entity.name, entityId: entity.id };
  selection.identify(entity?.id ?? author.name, changes);
}

/** The versions of secrets record only a name, which each namespace can give to somebody else. */
async function hasNamesake({ cli, selection: { author } }: Undoing): Promise<boolean> {
  if (author === undefined) return false;
  const ids = await entitiesNamed(cli, author.name);
  const [first] = ids ?? [];
  if (first !== undefined) author.entityId ??= first;
  return ids?.some((id) => id !== author.entityId) ?? true;
}

/** Undeletes the selected mounts and namespaces, of which the oldest gets its path back, and then the keys. */
async function undelete({ cli, report, selection }: Undoing, items: readonly WaitingItem[] = []) {
  const containers = items.filter(({ isContainer }) => isContainer).reverse();
  const keys = items.filter(({ type }) => type === 'key');
  for (const item of [...containers, ...keys].filter((one) => selection.has(one))) {
    const way = `undelete the ${item.description}${item.isContainer ? ', without its tokens and leases' : ''}`;
    const outcome = await take(cli, way, () =>
      cli.call('deleted.undelete', { item: item.id }),
    ).catch(failure);
    report.add(cli, item.path, outcome, item);
    if (item.isContainer && outcome[0] !== 'undone' && selection.sinceMs !== undefined)
      report.add(cli, `${item.path}/`, ['unchecked', 'changes in it are undone once it is back']);
  }
}

/** Reports what was destroyed for good. If the path is in use again, no backup may overwrite it. */
async function nameDestroyed(
  { cli, report, selection }: Undoing,
  notes: readonly messages.SettingVersion[],
) {
  for (const note of notes.filter((one) => one.action !== 'deleted' && selection.has(one))) {
    if (
      report.items.some(
        (one) => one.path === note.path && one.namespace === cli.namespace && one.result === 'lost',
      )
    )
      continue;
    const isUsed =
      note.action !== 'purged' && (await report.look(cli, note.path, isInUse(cli, note)));
    if (isUsed === undefined) continue;
    report.add(
      cli,
      note.path,
      isUsed
        ? ['left', 'that is gone for good, but the secret has another version']
        : ['lost', 'it was destroyed for good'],
      note,
    );
  }
}

function contains(item: WaitingItem, path: string): boolean {
  return item.isContainer && path.startsWith(`${item.path}/`);
}

function byPath(versions: readonly messages.SettingVersion[]) {
  const grouped = new Map<string, readonly messages.SettingVersion[]>();
  for (const one of versions) grouped.set(one.path, [...(grouped.get(one.path) ?? []), one]);
  return grouped;
}
