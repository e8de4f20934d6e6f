import { invalidRequest, isPayload } from '../../../lib/index.ts';

/** A login's permissions in a vhost, as regular expressions for names of resources; "" matches none. */
export interface Permissions {
  readonly configure: string;
  readonly write: string;
  readonly read: string;
}
export type TopicPermissions = Omit<Permissions, 'configure'>;

const VHOSTS_MAX = 256;
const EXAMPLES = {
  vhosts: '{"/": {"configure": "", "write": "orders", "read": ".*"}}',
  vhost_topics: '{"/": {"amq.topic": {"write": "orders[.].*", "read": ".*"}}}',
} as const;
type Field = keyof typeof EXAMPLES;

/** Parses permissions by vhost. @throws StrongroomError `request.invalid` */
export function permissionsIn(text: string): Readonly<Record<string, Permissions>> {
  const names = ['configure', 'write', 'read'] as const;
  return mapped('vhosts', treeIn('vhosts', text), (item) => rightsIn('vhosts', item, names));
}

/** Parses permissions by vhost, then by exchange. @throws StrongroomError `request.invalid` */
export function topicPermissionsIn(
  text: string,
): Readonly<Record<string, Readonly<Record<string, TopicPermissions>>>> {
  const field = 'vhost_topics';
  return mapped(field, treeIn(field, text), (exchanges) =>
    mapped(field, exchanges, (item) => rightsIn(field, item, ['write', 'read'] as const)),
  );
}

function treeIn(field: Field, text: string): unknown {
  if (text.trim() === '') return {};
  try {
    return JSON.parse(text);
  } catch {
    throw wrong(field);
  }
}

function mapped<T>(field: Field, value: unknown, each: (item: unknown) => T): Record<string, T> {
  if (!isPayload(value)) throw wrong(field);
  const entries = Object.entries(value);
  if (entries.length > VHOSTS_MAX)
    throw invalidRequest(`${field} has more than ${VHOSTS_MAX} entries`);
  // "." and ".." are rejected as names, because they would change the path of a URL.
  if (entries.some(([name]) => name === '.' || name === '..')) throw wrong(field);
  return Object.fromEntries(entries.map(([name, one]) => [name, each(one)]));
}

function rightsIn<const Name extends string>(
  field: Field,
  value: unknown,
  names: readonly Name[],
): Readonly<Record<Name, string>> {
  if (!isPayload(value)) throw wrong(field);
  const isKnown = ([name, one]: readonly [string, unknown]) =>
    (names as readonly string[]).includes(name) && typeof one === 'string';
  if (!Object.entries(value).every(isKnown)) throw wrong(field);
  return Object.fromEntries(names.map((name) => [name, value[name] ?? ''])) as Record<Name, string>;
}

function wrong(field: Field) {
  return invalidRequest(`failed to unmarshal ${field}: it must look like ${EXAMPLES[field]}`);
}
