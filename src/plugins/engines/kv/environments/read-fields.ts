import { parseExactly, stringifyExactly, utf8Text } from '../../../../lib/index.ts';
import { type ReadContext } from '../../../../vault/index.ts';
import { readSecret } from '../guarded/index.ts';
import type { Resolution } from '../links/resolve.ts';
import type { SecretRecord } from '../secret-record.ts';
import { byText, type Environment } from './environment.ts';

/** The key of the custom metadata that names the fields of one environment, separated by commas. */
const ENVIRONMENT_FIELDS = 'environment_fields';

/** The current version of a secret. */
export interface SecretFields {
  readonly state: 'present' | 'missing' | 'deleted';
  readonly record: SecretRecord | undefined;
  /** The parsed values by field name; empty unless the secret is present. */
  readonly fields: ReadonlyMap<string, unknown>;
  /** Whether this secret marks a field as belonging to its environment. */
  readonly owns: (field: string) => boolean;
  /** The linked ones among the fields, and the broken links, whose fields are missing. */
  readonly links?: Resolution;
}

/** What the caller may see of a secret. */
export function accessTo(
  c: ReadContext,
  { mount, path }: Environment,
  name: string,
): 'values' | 'names' | 'none' {
  if (mount === undefined) return 'none';
  const secret = { mount, path: path + name };
  if (c.secrets.may(secret)) return 'values';
  return c.secrets.may(secret, { as: 'getSubkeys' }) ? 'names' : 'none';
}

/** Reads a secret for a comparison or a promotion. @throws StrongroomError `auth.permission-denied` */
export async function readFields(
  c: ReadContext,
  { mount, path }: Environment,
  name: string,
  purpose: Parameters<typeof readSecret>[2],
): Promise<SecretFields> {
  const nothing = { record: undefined, fields: new Map<string, unknown>(), owns: () => false };
  if (mount === undefined) return { ...nothing, state: 'missing' };
  const { record, content, links, rotated } = await readSecret(
    c,
    { mount, path: path + name },
    purpose,
  );
  if (record === undefined) return { ...nothing, state: 'missing' };
  // A rotated password works only in the system where the rotation has set it.
  const owns = ownership(record, rotated);
  if (record.versions.length === 0) return { ...nothing, state: 'missing', record, owns };
  if (content === undefined) return { ...nothing, state: 'deleted', record, owns };
  const parse = (json: string) => new Map(Object.entries(parseExactly(json) as object));
  if (links === undefined)
    return { state: 'present', record, fields: parse(utf8Text(content.data)), owns };
  // A source allows one path to link to it, so a link belongs to its environment.
  const isOwn = (field: string) =>
    owns(field) || links.values.has(field) || links.problems.has(field);
  return { state: 'present', record, fields: parse(links.json()), owns: isOwn, links };
}

function ownership({ customMetadata }: SecretRecord, rotated: readonly string[]) {
  const marks = (customMetadata[ENVIRONMENT_FIELDS] ?? '')
    .split(',')
    .map((mark) => mark.trim())
    .filter((mark) => mark !== '');
  const names = new Set([...marks, ...rotated]);
  const prefixes = marks.filter((mark) => mark.endsWith('*')).map((mark) => mark.slice(0, -1));
  return (field: string) => names.has(field) || prefixes.some((start) => field.startsWith(start));
}

/** A text that is the same for equal values, whatever their spacing, their escapes and the order of their keys. */
export function comparableText(value: unknown): string {
  if (typeof value !== 'object' || value === null) return stringifyExactly(value);
  if (Array.isArray(value)) return `[${value.map(comparableText).join()}]`;
  const members = Object.entries(value).sort(([a], [b]) => byText(a, b));
  return `{${members.map(([name, inner]) => `${JSON.stringify(name)}:${comparableText(inner)}`).join()}}`;
}
