import { faultInJson } from '../../lib/text/json-fault.ts';
import { compactJson, type Member, membersOf } from './members.ts';
import { envEntries, readingNotes, withPlainLines } from './read-env.ts';
import {
  byteLength,
  FILE_BYTES_MAX,
  type FileSecret,
  formatOfName,
  type ReadFormat,
  SECRET_BYTES_MAX,
  SECRETS_MAX,
  SecretFileError,
} from './secret-file.ts';

/** The top level of a file. */
export interface FileContent {
  readonly format: ReadFormat;
  readonly members: readonly Member[];
  /** What the user should know about how the file was read. Notes contain no values. */
  readonly notes: readonly string[];
}

const NOTES_MAX = 20;

/** Returns the format of a file by its name, or else by its first line. Undefined if neither shows it. */
export function detectFormat(name: string, saved: string): ReadFormat | undefined {
  const named = formatOfName(name);
  const lines = withPlainLines(saved);
  const first = /^[ \t]*[^\s#].*/m.exec(lines)?.[0].trim().slice(0, 2000) ?? '';
  if (first.startsWith('{') && (named !== 'yaml' || faultInJson(lines) === undefined))
    return 'json';
  if (named !== undefined) return named === 'shell' ? 'env' : named;
  if (/^(?:export[ \t]+)?[\w.-]+[ \t]*=/.test(first)) return 'env';
  return /^(?:---(?:\s|$)|%YAML|[^[].*:(?:\s|$))/.test(first) ? 'yaml' : undefined;
}

/** Parses a whole file. Nothing in it is skipped. @throws SecretFileError at its first fault */
export async function readSecretFile(saved: string, format: ReadFormat): Promise<FileContent> {
  if (byteLength(saved) > FILE_BYTES_MAX) throw new SecretFileError('it is larger than 16 MiB');
  const text = withPlainLines(saved);
  const content = format === 'env' ? readVariables(text) : await readMapping(text, format);
  // An empty file is usually the output of a command that has failed.
  if (content.members.length === 0) throw new SecretFileError('it has no fields');
  return content;
}

/**
 * Returns the secrets in a file. The file of a folder maps the path of each secret to its fields.
 * @throws SecretFileError
 */
export function secretsIn(
  { format, members }: FileContent,
  isFolder: boolean,
): readonly FileSecret[] {
  if (!isFolder) return [{ path: '', fields: members }];
  if (format === 'env' || !isOfFolder(members))
    throw new SecretFileError(
      'it has the fields of one secret, so name a secret instead of a folder; the file of a folder is JSON or YAML with the fields below the name of each secret',
    );
  if (members.length > SECRETS_MAX)
    throw new SecretFileError(`it has more than ${SECRETS_MAX} secrets`);
  return members.map(({ name, raw }) => {
    // The vault would refuse it, too, but only after other secrets were written.
    if (/\p{Cc}/u.test(name) || name.split('/').some((part) => /^\.{0,2}$/.test(part)))
      throw new SecretFileError(`${JSON.stringify(name)} is not a path below the folder`);
    return { path: name, fields: membersOf(raw) };
  });
}

/** Whether these members can be the secrets of a folder. */
export function isOfFolder(members: readonly Member[]): boolean {
  return members.every(({ raw }) => raw.startsWith('{'));
}

/**
 * Returns the fields in the output of `kv get`, of either command line. Undefined if the members are anything else.
 * @throws SecretFileError if that version is deleted, or was read only in part
 */
export function fieldsInResponse(members: readonly Member[]): readonly Member[] | undefined {
  const has = (within: readonly Member[], ...names: string[]) =>
    names.every((name) => within.some((member) => member.name === name));
  const dataIn = (within: readonly Member[]) => {
    const raw = within.find(({ name }) => name === 'data')?.raw ?? '';
    if (!raw.startsWith('{')) throw new SecretFileError('it is a response that has no fields');
    return membersOf(raw);
  };
  if (has(members, 'data', 'mount', 'path', 'revision')) {
    if (!has(members, 'customMetadata') && !has(members, 'defaultTtlMs')) return undefined;
    if (members.some(({ name, raw }) => name === 'partial' && raw === 'true'))
      throw new SecretFileError(
        'it is the output of "kv get" for a token that may read only some fields of the secret',
      );
    return dataIn(members);
  }
  if (!has(members, 'data', 'request_id', 'lease_id', 'lease_duration')) return undefined;
  const outer = dataIn(members);
  return outer.length === 2 && has(outer, 'data', 'metadata') ? dataIn(outer) : outer;
}

export const RESPONSE_NOTE =
  'it is the output of "kv get", so only the fields of its secret are used';

function readVariables(text: string): FileContent {
  const found = new Map<string, { readonly line: number; readonly raw: string }>();
  const notes: string[] = [];
  const readings = new Map<string, string | undefined>();
  let length = 0;
  for (const entry of envEntries(text)) {
    if (entry.kind === 'fault') throw new SecretFileError(`line ${entry.line} ${entry.why}`);
    const { name, line } = entry;
    const [raw, before] = [JSON.stringify(entry.value), found.get(name)];
    // The last value is used, as in other programs.
    if (before !== undefined && before.raw !== raw && notes.length < NOTES_MAX)
      notes.push(
        `${name} is set in line ${before.line} and again in line ${line}, whose value is used`,
      );
    length += raw.length + (before === undefined ? name.length : -before.raw.length);
    if (length > SECRET_BYTES_MAX) throw new SecretFileError('a secret can have at most 1 MiB');
    found.set(name, { line, raw });
    readings.set(name, entry.note);
  }
  notes.push(...readingNotes(readings));
  return { format: 'env', members: [...found].map(([name, { raw }]) => ({ name, raw })), notes };
}

async function readMapping(text: string, format: 'json' | 'yaml'): Promise<FileContent> {
  const fault = format === 'json' ? faultInJson(text, { isStrict: true }) : undefined;
  if (fault !== undefined)
    throw new SecretFileError(`line ${fault.line} is not valid JSON: ${fault.why}`);
  // The YAML library is large, so it is loaded only if needed.
  const json = format === 'json' ? text : (await import('./read-yaml.ts')).jsonOfYaml(text);
  const members = membersOf(json).map(({ name, raw }) => ({ name, raw: compactJson(raw) }));
  const fields = fieldsInResponse(members);
  return { format, members: fields ?? members, notes: fields === undefined ? [] : [RESPONSE_NOTE] };
}
