import { isScalar, isSeq } from 'yaml';
import { hasCode, nearestWord, type Payload, StrongroomError } from '../../lib/index.ts';
import {
  checkMessage,
  credentialFields,
  fileName,
  identifyingFields,
  parsePolicy,
  requestOf,
  requireChoice,
  weakeningFields,
} from '../../vault/index.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { isReference, REFERENCE_FORMS } from './credentials.ts';
import { isBuiltIn } from './described-settings.ts';
import {
  type Entry,
  foldersOf,
  isMount,
  keyOf,
  kinds,
  kindsAt,
  type Located,
  locate,
  type Mounts,
  nameOf,
  POLICY,
} from './kinds.ts';
import { mountsIn, writtenMount } from './mount-types.ts';
import { declaredMembers, readValue } from './read-fields.ts';
import { PLACEHOLDER } from './references.ts';
import type { Member, YamlSource } from './yaml-source.ts';

export interface FileEntry extends Entry {
  readonly line: number;
  /** The line of each field. */
  readonly lines: Readonly<Record<string, number>>;
  /** The references to credentials, by field. */
  readonly credentials: Readonly<Record<string, string>>;
  /** The references to addresses, by field. A plan adds what they refer to to the values. */
  readonly addresses: Readonly<Record<string, string>>;
}

/** A cluster file has its settings in a field of their own. */
export function pathsIn(source: YamlSource): readonly Member[] {
  const top = source.members(source.root, 'the file');
  const members = top.some(({ name }) => name === 'regions')
    ? top.flatMap(({ name, node }) => (name === 'settings' ? source.members(node, name) : []))
    : top;
  return members.map((member) => ({ ...member, name: trimSlashes(member.name) }));
}

/**
 * Reads and checks the settings of a file.
 * @param existing the cluster's mounts, which the file need not repeat.
 * @throws StrongroomError `cli.invalid-file`
 */
export function readEntries(source: YamlSource, existing: Mounts): ReadonlyMap<string, FileEntry> {
  const entries = new Map<string, FileEntry>();
  const add = (located: Located, member: Member) => {
    for (const item of itemsOf(source, located, member)) {
      const entry = readEntry(source, located, item);
      const first = entries.get(entry.key);
      if (first) throw source.fault(entry.line, `${entry.key} is already in line ${first.line}`);
      entries.set(entry.key, entry);
    }
  };
  const inMounts = [];
  for (const member of pathsIn(source)) {
    const located = locate(member.name, new Map());
    if (located) add(located, member);
    else inMounts.push(member);
  }
  const mounts = new Map([...existing, ...mountsIn(entries.values())]);
  for (const member of inMounts) {
    const located = locate(member.name, mounts);
    if (!located) throw source.fault(member.line, unknownPath(member.name, mounts));
    add(located, member);
  }
  return entries;
}

/**
 * Rejects what the cluster would refuse to write. Unchanged settings are exempt, because an import may have stored them.
 * @throws StrongroomError `cli.invalid-file`
 */
export function checkWrite(source: YamlSource, entry: FileEntry): void {
  const { kind, values, line, lines } = entry;
  if (nameOf(entry) !== '') atLine(source, line, () => kind.declared.checkName?.(nameOf(entry)));
  for (const [field, spec] of Object.entries(kind.fields)) {
    if (values[field])
      atLine(source, lines[field] ?? line, () => requireChoice(field, spec, values[field]));
    atLine(source, line, () => spec.precheck?.(requestOf(kind, values)));
  }
}

function itemsOf(source: YamlSource, { kind }: Located, member: Member): readonly Member[] {
  if (!isSeq(member.node) || identifyingFields(kind).length === 0) return [member];
  return member.node.items.map((node) => ({ ...member, node, line: source.lineOf(node) }));
}

function readEntry(source: YamlSource, located: Located, entry: Member): FileEntry {
  const { kind, naming } = located;
  const { line } = entry;
  const stated: Record<string, unknown> = {};
  const lines: Record<string, number> = {};
  const credentials: Record<string, string> = {};
  const addresses: Record<string, string> = {};
  // A file that was cut off here would otherwise reset the setting.
  if (isScalar(entry.node) && entry.node.value === null)
    throw source.fault(line, `${entry.name} has no fields: indent them, or write {} for defaults`);
  for (const member of declaredMembers(source, kind.put.request, entry)) {
    const { field, spec, node, name } = member;
    const text = (isScalar(node) && node.source) || '';
    const isOption = spec.type === 'bool';
    lines[field] = member.line;
    const isCredential = credentialFields(kind).includes(field);
    if (field in weakeningFields)
      throw source.fault(
        member.line,
        `${name} would lift the protection for every later change, so a file cannot have it`,
      );
    if (isReference(kind, field, text)) (isCredential ? credentials : addresses)[field] = text;
    else if (isCredential)
      throw source.fault(member.line, `${name} is a credential: write ${REFERENCE_FORMS}`);
    else if (field in kind.fields || isOption)
      stated[field] = atLine(source, member.line, () => readValue(source, member));
    else throw source.fault(member.line, `${name} is not stored, so a file cannot have it`);
  }
  const values = isMount(kind) ? atLine(source, line, () => writtenMount(stated)) : stated;
  const missing = kind.declared.identifiedBy?.find((field) => !values[field]);
  if (missing) throw source.fault(line, `${fileName(kind, missing)} is missing`);
  const read = {
    kind,
    naming,
    key: keyOf(located, values),
    values,
    line,
    lines,
    credentials,
    addresses,
  };
  checkLimits(source, read);
  if (kind === POLICY && !values['policy'] && !isBuiltIn(read))
    throw source.fault(line, 'policy is missing');
  if (kind === POLICY) checkPolicy(source, values, lines['policy'] ?? line);
  return read;
}

function checkLimits(source: YamlSource, { kind, naming, values, line, lines }: FileEntry): void {
  try {
    checkMessage(kind.put.request, { ...requestOf(kind, values), ...naming });
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    const [field = ''] = String(error.details['field']).split(/\W/);
    const why = error.message.replace(/^.*?".*?"/, fileName(kind, field));
    throw source.fault(lines[field] ?? line, why);
  }
}

function checkPolicy(source: YamlSource, { policy }: Payload, line: number): void {
  if (typeof policy === 'string')
    atLine(source, line, () => parsePolicy(policy.replace(PLACEHOLDER, 'id')));
}

function atLine<T>(source: YamlSource, line: number, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (hasCode(error, 'cli.invalid-file') || !(error instanceof StrongroomError)) throw error;
    throw source.fault(line, error.message);
  }
}

function unknownPath(path: string, mounts: Mounts): string {
  const mount = foldersOf(path).find((folder) => mounts.has(folder));
  const own = mount === undefined ? [] : kindsAt(mount, mounts);
  const known = [...own, ...kinds.filter(({ put }) => put.engine === undefined)].map(({ put }) =>
    put.pathTemplate
      .replace(/^(?:auth\/)?\{mount\}/, mount ?? '')
      .replace(/\{\w+\}$/, path.split('/').at(-1) ?? ''),
  );
  const nearest = nearestWord(path, known);
  if (nearest !== undefined) return `${path} is not a setting: did you mean ${nearest}?`;
  if (mount !== undefined) return `${path} is not a setting of the type "${mounts.get(mount)}"`;
  return `${path} is not a setting, or its mount is neither in the file nor visible to this token`;
}
