import { equalBytes, invalidRequest } from '../../lib/index.ts';
import type { messages } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { type SecretPath, trimSlashes } from '../input/secret-path.ts';
import { listAll } from '../requests/list-all.ts';
import { mountAt } from './paths.ts';
import { failure, take, type Undoing, unless } from './report.ts';
import {
  ALREADY_BACK,
  type Change,
  CREATED,
  changedLater,
  MAY_BE_UNDO,
  type Outcome,
} from './selection.ts';

/** The notes of deletions, by the path of the secret. */
type Notes = ReadonlyMap<string, readonly Change[]>;

export async function undoFolder(
  c: Undoing,
  { mount, path }: SecretPath,
  notes: Notes,
): Promise<void> {
  const listing = unless(listAll(c.cli, 'kv.list', { mount, path }, 'names'), 'kv.not-found');
  for (const name of (await c.report.look(c.cli, `${mount}/${path}`, listing))?.names ?? [])
    await (name.endsWith('/') ? undoFolder : undoSecret)(c, { mount, path: path + name }, notes);
}

/** Undeletes and rolls back a secret with versions. */
export async function undoSecret(c: Undoing, secret: SecretPath, notes: Notes): Promise<void> {
  const { cli, report, selection } = c;
  const path = `${secret.mount}/${secret.path}`;
  const found = await report.look(
    cli,
    path,
    unless(cli.call('kv.getMetadata', secret), 'kv.not-found'),
  );
  const current = found?.versions.at(-1);
  if (found === undefined || current === undefined) return;
  const deletions = notes.get(path)?.filter(({ action }) => action === 'deleted') ?? [];
  const noteOf = ({ deletedAtMs }: messages.KvVersion) =>
    deletions.find(({ writtenAtMs }) => writtenAtMs === deletedAtMs);
  const deletionOf = (one: messages.KvVersion): Change =>
    noteOf(one) ?? { action: 'deleted', writtenAtMs: one.deletedAtMs, writtenBy: '' };
  const expires = found.inForce?.deleteVersionAfterMs !== 0;
  const isDeleted = ({ deletedAtMs: atMs }: messages.KvVersion) =>
    atMs !== 0 && atMs <= Math.max(found.updatedAtMs, cli.io.nowMs());
  const changes = found.versions.map((one) => {
    const action = one.version === 1 ? 'created' : 'changed';
    return { ...one, action, writtenAtMs: one.createdAtMs };
  });
  const isLastOnly = selection.sinceMs === undefined;
  const older = found.versions.slice(0, -1).filter((one) => isDeleted(one) && !one.destroyed);
  const selected = older
    .filter((one) => (noteOf(one) || !expires) && one.deletedAtMs >= current.createdAtMs)
    .filter((one) => selection.has(deletionOf(one)));
  for (const one of selected) {
    const advice = `the older version ${one.version} is deleted: see "kv undelete"`;
    report.add(cli, path, ['left', advice], deletionOf(one));
  }
  if (isLastOnly && selected.length > 0 && !isDeleted(current) && !current.destroyed) return;
  // An expiry is no mistake, so it is undone only if the user has named the secret.
  if (isDeleted(current) && !noteOf(current) && expires && !isLastOnly) return;
  // If no version has the time of a note, that deletion was undone.
  const undeleted = deletions.find(
    (note) =>
      note.writtenAtMs > current.createdAtMs &&
      !found.versions.some((one) => one.deletedAtMs === note.writtenAtMs) &&
      selection.has(note),
  );
  const deletion = isDeleted(current) ? deletionOf(current) : undeleted;
  const mayBeUndeleted = isLastOnly && found.updatedAtMs > current.createdAtMs;
  if (current.destroyed)
    changes.push({
      ...current,
      action: 'destroyed',
      writtenAtMs: found.updatedAtMs,
      writtenBy: '',
    });
  else if (deletion) changes.push({ ...current, ...deletion, version: current.version });
  const run = selection.split(changes);
  if (run === undefined) return;
  const { target, last, later, undone, remark } = run;

  async function wayBack(cas: number): Promise<Outcome> {
    const isByName = changes.some((one) => !('entityId' in one) && selection.has(one));
    if (c.hasNamesake && isByName)
      return ['left', 'another author may have the same name, so undo it without --by'];
    if (target === undefined && changes[0]?.version === 1) return CREATED;
    if (target === undefined || target.destroyed)
      return later[0] ? changedLater(later[0]) : ['lost', 'that version is no longer stored'];
    const { version } = target;
    const isBack =
      version === cas || (version + 1 < cas && (await isCurrent(cli, secret, version)));
    if (isBack && !isDeleted(target)) return ALREADY_BACK;
    if (later[0]) return changedLater(later[0]);
    const isOwnDeletion = last.action === 'deleted' && target.deletedAtMs === last.writtenAtMs;
    if (isDeleted(target) && !isOwnDeletion) return ['left', `version ${version} is deleted`];
    const undelete = () => cli.call('kv.undelete', { ...secret, versions: [version] });
    const way = `${version === cas ? 'undelete' : 'roll back to'} version ${version}${remark}`;
    if (last.action === 'changed' && last.writtenBy === '' && selection.sinceMs !== undefined)
      return [
        'left',
        'a rotation may have written it, so undo it by its own path, without --since',
      ];
    if (last.action === 'changed' && mayBeUndeleted)
      return [
        'left',
        'an undelete or another change followed this write. To revert it, add --since',
      ];
    for (const earlier of last.action === 'changed' ? undone : [])
      if (await isCurrent(cli, secret, earlier.version)) return MAY_BE_UNDO;
    return await take(cli, way, async () => {
      if (isDeleted(target) && (await undelete()).passedOver.length > 0)
        throw invalidRequest(`Cannot undelete version ${version}: its data is gone`);
      // A link that the undone changes have made is part of the mistake.
      const links = current?.writtenAs ? { replaceLinks: true } : {};
      return version === cas
        ? {}
        : await cli.call('kv.rollback', { ...secret, version, cas, ...links });
    });
  }
  report.add(cli, path, await wayBack(current.version).catch(failure), last);
}

async function isCurrent(cli: Cli, secret: SecretPath, version: number): Promise<boolean> {
  const [earlier, current] = await Promise.all(
    [version, 0].map((one) => readVersion(cli, secret, one)),
  );
  return earlier !== undefined && current !== undefined && equalBytes(earlier, current);
}

/** Whether a secret has a version that outlived a destruction or came after it, even a deleted one. */
export async function isInUse(cli: Cli, { path, writtenAtMs }: messages.SettingVersion) {
  const found = await cli.call('namespace.findMount', { path });
  const mount = trimSlashes(found.path);
  const secret = { mount, path: path.slice(mount.length + 1) };
  if (found.type === 'kv1') return (await readVersion(cli, secret, 0)) !== undefined;
  const current = (await unless(cli.call('kv.getMetadata', secret), 'kv.not-found'))?.versions.at(
    -1,
  );
  return current !== undefined && (!current.destroyed || current.createdAtMs > writtenAtMs);
}

/** Whether a path is in a KV 1 mount, and has a value or cannot be read. */
export async function mayHavePlainValue(cli: Cli, path: string): Promise<boolean> {
  const mount = await mountAt(cli, path);
  if (mount?.type !== 'kv1') return false;
  const secret = { mount: mount.path, path: path.slice(mount.path.length + 1) };
  return (await readVersion(cli, secret, 0).catch(failure)) !== undefined;
}

/** The data of a version; undefined if it is deleted or missing. */
async function readVersion(cli: Cli, secret: SecretPath, version: number) {
  const found = await unless(cli.call('kv.get', { ...secret, version }), 'kv.not-found');
  return found?.data?.length ? found.data : undefined;
}
