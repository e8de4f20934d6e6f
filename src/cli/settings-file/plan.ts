import { type Payload, StrongroomError, unknownWord } from '../../lib/index.ts';
import {
  credentialFields,
  fileName,
  isEmpty,
  isSame,
  nameField,
  updateOf,
  withoutDefaults,
} from '../../vault/index.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { fitsMasked, isMasked } from './addresses.ts';
import { readCredential } from './credentials.ts';
import { describedSettings, inWriteOrder, isBuiltIn, loginEntityOf } from './described-settings.ts';
import { essentialValues, withDefaults } from './entry-values.ts';
import {
  CATALOGUE,
  ENTITY,
  ENTITY_ALIAS,
  type Entry,
  keyByName,
  keyOf,
  locate,
  mountKeyOf,
  nameOf,
} from './kinds.ts';
import { type LiveEntry, LiveSettings, refusalOf, type Unchecked } from './live-settings.ts';
import { hasExternalType, mountTypes } from './mount-types.ts';
import { checkWrite, type FileEntry, pathsIn, readEntries } from './read-entries.ts';
import { isGeneratedId, prerequisitesOf, referencesOf } from './references.ts';
import { YamlSource } from './yaml-source.ts';

/** One difference between the file and the cluster. Its values are those that a write would send. */
export interface Change extends Entry {
  /** The last three are for settings that the file lacks. */
  readonly action: 'create' | 'update' | 'delete' | 'reset' | 'keep';
  readonly file?: FileEntry;
  readonly current?: LiveEntry;
  /** The fields that differ. */
  readonly fields: readonly string[];
  /** The fields whose references are sent. */
  readonly credentials: readonly string[];
}

export interface Plan extends Sides {
  readonly changes: readonly Change[];
  readonly unchecked: readonly Unchecked[];
  /** The names of the file's fields that no read returns. */
  readonly uncompared: readonly string[];
}

interface PlanOptions {
  /** The text of the file, if it was read and approved earlier. */
  readonly text?: string;
  /** What to do about settings that the file lacks. Only "prune" and "report" need to read all of them. */
  readonly others: 'prune' | 'report' | 'mention' | 'ignore';
  /** The paths of the settings whose credentials are written again. */
  readonly resent?: readonly string[];
}

interface Sides {
  readonly source: YamlSource;
  readonly live: LiveSettings;
  readonly wanted: ReadonlyMap<string, FileEntry>;
  readonly existing: ReadonlyMap<string, LiveEntry>;
  /** Why an address that the file refers to is unknown, by the key of its setting. */
  readonly unresolved: ReadonlyMap<string, string>;
}

/** Compares a file with the cluster, and changes nothing. @throws StrongroomError `cli.invalid-file` */
export async function makePlan(cli: Cli, file: string, options: PlanOptions): Promise<Plan> {
  const sides = await readSides(cli, file, options.text);
  const { live, wanted, existing, unresolved } = sides;
  const { others, resent = [] } = options;
  const unknown = resent.find((path) =>
    isEmpty({ ...wanted.get(path)?.credentials, ...wanted.get(path)?.addresses }),
  );
  if (unknown) throw usageError(`Cannot send the credentials of ${unknown}: the file has none`);
  const needsAll = others === 'prune' || others === 'report';
  const unchecked = new Map(needsAll ? live.unchecked.map((one) => [one.path, one]) : []);
  const uncompared = new Set<string>();
  const writes: Change[] = [];
  for (const entry of wanted.values()) {
    const { kind, key } = entry;
    const current = existing.get(key);
    const reason =
      unresolved.get(key) ??
      (current ? undefined : live.whyUnknown(entry)) ??
      checkReferences(sides, entry);
    if (reason !== undefined) unchecked.set(key, { path: key, reason });
    else if (!current || (await awaitsCredentials(live, entry, current)))
      writes.push({ ...creation(sides, entry), ...(current && { current }) });
    else {
      const change = update(entry, current, resent.includes(key));
      if (change.fields.length > 0 || resent.includes(key)) writes.push(change);
      for (const field of Object.keys(entry.lines).filter((one) => one in kind.fields))
        if (!isCompared(entry, field, current.values) || isMasked(field, current.values[field]))
          uncompared.add(fileName(kind, field));
    }
  }
  const rest = others === 'ignore' ? [] : await otherSettings(sides, others === 'prune');
  const changes = [...inWriteOrder(writes), ...inWriteOrder(rest).toReversed()];
  return { ...sides, changes, unchecked: [...unchecked.values()], uncompared: [...uncompared] };
}

/** The fields in which the cluster's values differ from an entry and its defaults. */
export function differingFields(entry: Entry | FileEntry, current: Payload): readonly string[] {
  const values = withDefaults(entry, current);
  return Object.keys(values).filter(
    (field) =>
      isCompared(entry, field, current) &&
      !fitsMasked(field, values[field], current[field]) &&
      !isSame(entry.kind, field, values[field], current[field]),
  );
}

export function isCompared(entry: Entry | FileEntry, field: string, current: Payload): boolean {
  const { fields, get, declared } = entry.kind;
  if (declared.rotated?.fields.includes(field)) return false;
  if ('credentials' in entry && field in entry.credentials) return false;
  return field in current || (field in fields && field in get.response);
}

async function readSides(cli: Cli, file: string, text: string | undefined): Promise<Sides> {
  const source = new YamlSource(file, text);
  const live = new LiveSettings(cli);
  await live.readAll(pathsIn(source).map(({ name }) => name));
  const entries = [...readEntries(source, live.mounts).values()];
  const ofCluster = entries.find(({ kind }) => kind.put.rootNamespaceOnly);
  if (ofCluster && !live.isRoot)
    throw source.fault(ofCluster.line, `${ofCluster.key} exists only in the root namespace`);
  if (entries.some(hasExternalType)) await live.readPlugins();
  const referred = entries.flatMap(referencesOf).filter(({ isById }) => isById);
  await live.readNamed([
    ...entries,
    ...referred.flatMap(({ key }) => locate(key, live.mounts) ?? []),
  ]);
  const wanted = new Map<string, FileEntry>();
  const unresolved = new Map<string, string>();
  for (const entry of entries) {
    const stated: Record<string, unknown> = { ...entry.values };
    for (const [field, reference] of Object.entries(entry.addresses)) {
      try {
        stated[field] = (await readCredential(cli, reference, file)).trim();
      } catch (error) {
        if (!(error instanceof StrongroomError)) throw error;
        unresolved.set(entry.key, `${fileName(entry.kind, field)}: ${error.message}`);
      }
    }
    const values = live.ids.named(entry, stated);
    const key = keyOf(entry, values);
    wanted.set(key, { ...entry, key, values });
  }
  return { source, live, wanted, existing: live.entries(), unresolved };
}

/** @returns why an id is unknown. @throws StrongroomError if a name belongs to nothing. */
function checkReferences(
  { source, live, wanted, existing }: Sides,
  entry: FileEntry,
): string | undefined {
  for (const { field, text, key, isById, isCircular } of referencesOf(entry)) {
    if (!isById || live.ids.has(key) || isGeneratedId(text)) continue;
    const target = locate(key.replace(/ \(.*/, ''), live.mounts);
    const reason = target && live.whyUnknown(target);
    if (reason !== undefined) return `It refers to ${key}: ${reason}`;
    // The cluster may still have the id of a setting that was deleted.
    const isStored = [existing.get(entry.key)?.values[field]].flat().includes(text);
    // A key also allows the audiences of roles, which can be any text.
    if (isStored || isCircular || wanted.get(key)?.kind.declared.referredBy) continue;
    const why = `${fileName(entry.kind, field)} needs the id of ${key}, which is neither in the file nor in the cluster`;
    throw source.fault(entry.lines[field] ?? entry.line, why);
  }
  return undefined;
}

/** A mount's configuration may read the same before and after it gets its credentials. */
async function awaitsCredentials(
  live: LiveSettings,
  file: FileEntry,
  current: LiveEntry,
): Promise<boolean> {
  if (nameField(file.kind) || isEmpty(file.credentials)) return false;
  if (!isEmpty(withoutDefaults(current))) return false;
  return !(await live.history(current)).versions.some(({ writtenAtMs }) => writtenAtMs > 0);
}

function creation({ source, live, wanted }: Sides, file: FileEntry): Change {
  const { kind, values, line, lines } = file;
  const type = String(values['type']);
  if (hasExternalType(file) && live.plugins) {
    const registered = [...wanted.values()].filter((one) => one.kind === CATALOGUE);
    const known = [...mountTypes(kind).keys(), ...live.plugins, ...registered.map(nameOf)];
    if (!known.includes(type))
      throw source.fault(lines['type'] ?? line, unknownWord('type', type, known));
  }
  const credentials = Object.keys(file.credentials);
  return { ...file, action: 'create', file, fields: Object.keys(values), credentials };
}

function update(file: FileEntry, current: LiveEntry, sendsCredentials: boolean): Change {
  const { kind } = file;
  const fields = differingFields(file, current.values);
  const { fields: rotated = [], account = '' } = kind.declared.rotated ?? {};
  // A rotation may have retired the file's credential, so it is sent only on request, or for another account.
  const withheld = sendsCredentials || fields.includes(account) ? [] : rotated;
  const referred = Object.keys(file.credentials);
  const omitted = Object.fromEntries([...referred, ...withheld].map((field) => [field, undefined]));
  const values = { ...withDefaults(file, current.values), ...omitted };
  const isWritten = sendsCredentials || fields.length > 0;
  const credentials = referred.filter((field) => isWritten && !withheld.includes(field));
  return { ...file, action: 'update', file, current, values, fields, credentials };
}

/** The changes for the settings that the file lacks. */
async function otherSettings(
  { live, wanted, existing }: Sides,
  prunes: boolean,
): Promise<readonly Change[]> {
  const others = describedSettings(
    [...existing.values()].filter(({ key, kind }) => !wanted.has(key) && !kind.declared.isOfKeys),
  );
  const keys = new Set(others.map(({ key }) => key));
  const aliases = new Map<string, readonly LiveEntry[]>();
  for (const alias of others.filter(({ kind }) => kind === ENTITY_ALIAS)) {
    const entity = keyByName(ENTITY, String(alias.values['canonicalId']));
    aliases.set(entity, [...(aliases.get(entity) ?? []), alias]);
  }
  const changes: Change[] = [];
  for (const current of others) {
    // A mount takes its settings with it, so that an undelete brings them back too.
    if (keys.has(mountKeyOf(current) ?? '')) continue;
    const action =
      prunes && !blocksLogins(current, existing)
        ? await pruningOf(live, current, aliases.get(current.key))
        : 'keep';
    const change = { ...current, action, current, fields: [], credentials: [] };
    if (action === 'reset') {
      const bare = { ...current, values: essentialValues(current) };
      const values = withDefaults(bare, current.values);
      changes.push({ ...change, values, fields: differingFields(bare, current.values) });
    } else changes.push(change);
  }
  return changes;
}

/** Without a disabled entity or its alias, the next login would create an enabled one. */
function blocksLogins(entry: LiveEntry, existing: Sides['existing']): boolean {
  const entity =
    entry.kind === ENTITY_ALIAS
      ? existing.get(keyByName(ENTITY, String(entry.values['canonicalId'])))
      : entry;
  return entity?.kind === ENTITY && entity.values['disabled'] === true;
}

async function pruningOf(
  live: LiveSettings,
  entry: LiveEntry,
  aliases: readonly LiveEntry[] = [],
): Promise<Change['action']> {
  const { kind } = entry;
  if (isBuiltIn(entry) || kind.delete === undefined)
    return credentialFields(kind).length === 0 && kind.put.run.kind === 'write' ? 'reset' : 'keep';
  if (kind !== ENTITY && kind !== ENTITY_ALIAS) return 'delete';
  if (loginEntityOf(entry) !== undefined) return 'keep';
  // People rename the entities of logins, so only the history proves that a write has created one.
  for (const part of [entry, ...aliases]) {
    const history = await live.history(part).catch(refusalOf);
    if (history instanceof StrongroomError) return 'keep';
    const isWritten = history.versions.some(
      (one) => one.action === 'created' && one.writtenAtMs > 0,
    );
    if (!isWritten) return 'keep';
  }
  return 'delete';
}

/** @throws StrongroomError `cli.invalid-file` if no order of requests can make the cluster match the file. */
export function requireFeasible({ source, changes, wanted }: Plan): void {
  for (const { action, kind, key, fields, file } of changes) {
    if (file === undefined) continue;
    checkWrite(source, file);
    if (action === 'create' && kind.declared.isOfKeys)
      throw source.fault(file.line, `${key} configures a key that does not exist: create it first`);
    const fixed = action === 'update' && fields.find((field) => !(field in updateOf(kind).request));
    if (fixed)
      throw source.fault(
        file.lines[fixed] ?? file.line,
        `${fileName(kind, fixed)} of the existing ${key} cannot change`,
      );
  }
  const deleted = new Set(
    changes.filter(({ action }) => action === 'delete').map(({ key }) => key),
  );
  for (const entry of wanted.values()) {
    const lost = prerequisitesOf(entry).find((key) => deleted.has(key));
    if (lost)
      throw source.fault(
        entry.line,
        `${entry.key} needs ${lost}, which --prune would delete: add it to the file`,
      );
  }
}
