import { parseExactly, utf8Text } from '../../../../lib/index.ts';
import { type ReadContext } from '../../../../vault/index.ts';
import { environmentMarks, matcherOf } from '../field-marks.ts';
import { readSecret } from '../guarded/index.ts';
import type { Resolution } from '../links/resolve.ts';
import type { SecretRecord } from '../secret-record.ts';
import { type Environment } from './environment.ts';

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
  const isMarked = matcherOf(environmentMarks(record.customMetadata));
  // A rotated password works only in the system where the rotation has set it.
  const owns = (field: string) => isMarked(field) || rotated.includes(field);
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
