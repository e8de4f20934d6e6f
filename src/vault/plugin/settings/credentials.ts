import { isDeepStrictEqual } from 'node:util';
import { isPayload, type Payload } from '../../../lib/index.ts';
import { type ReadContext } from '../operations/contexts.ts';
import type { ReadIn } from '../records/record-store.ts';

/**
 * What a value says about the server that gets a credential. A list of hosts may become shorter. `tls` is a number or
 * flag that may only grow. A `ca` of null stands for any certificate.
 */
type Binding = 'host' | 'driver' | 'ca' | 'tls';

/** Declares the secrets of a setting that no read returns. */
export interface Credentials {
  /** Their fields in the write. */
  readonly fields: readonly string[];
  /** The values that decide who gets them. Empty if no write of the setting can send a stored one to another server. */
  readonly boundTo: Readonly<Record<string, Binding>>;
  /**
   * Returns the stored credentials and the values that they are bound to, if `Setting.stored` has other names or forms.
   * A credential with several values, such as during a rotation, is a list.
   */
  held?(c: ReadIn<'mount'> & ReadIn<'namespace'>, request: Payload): object | undefined;
  /** Whether its server also gets the passwords of accounts that the vault manages there, which no request can include. */
  hasAccounts?(c: ReadContext, request: Payload): Promise<boolean>;
}

const CHANGES: Readonly<Record<Binding, string>> = {
  host: 'to another host',
  driver: 'through another driver',
  ca: 'to a server of another CA',
  tls: 'over weaker TLS',
};

/** Says how `after` would expose a credential of `before`, such as "to another host"; undefined if it would not. */
export function exposureOf(
  { boundTo }: Pick<Credentials, 'boundTo'>,
  before: object,
  after: object,
): string | undefined {
  const broken = Object.entries(boundTo).find(
    ([name, binding]) => !holds(binding, Reflect.get(before, name), Reflect.get(after, name)),
  );
  return broken && CHANGES[broken[1]];
}

function holds(binding: Binding, before: unknown, after: unknown): boolean {
  if (binding === 'tls') return Number(after) >= Number(before);
  if (binding === 'ca' && before === null) return true;
  if (Array.isArray(before) && Array.isArray(after))
    return after.every((host) => before.includes(host));
  return isDeepStrictEqual(comparable(before), comparable(after));
}

/** Older records lack some fields, and tools add line breaks to certificates and slashes to addresses. */
function comparable(value: unknown = ''): unknown {
  if (typeof value === 'string') return value.trim().replace(/\/$/, '');
  return isPayload(value) ? { ...value } : value;
}
