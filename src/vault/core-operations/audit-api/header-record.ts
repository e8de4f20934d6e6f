import type { RecordCache } from '../../storage/record-cache.ts';
import { NamedHeaders } from '../named-headers.ts';

/** The request headers that audit records include, by their names in lower case. */
export const auditedHeaders = new NamedHeaders<{
  readonly name: string;
  readonly hmac: boolean;
}>('audited-headers');

/**
 * Returns the request headers for an audit record, hashed if this is configured.
 *
 * @param valueOf returns the value of a request header by its name in lower case.
 * @returns undefined if there are none.
 * @throws StrongroomError `seal.sealed`
 */
export function auditedHeadersOf(
  records: RecordCache,
  hash: (value: string) => string,
  valueOf: (name: string) => string | undefined,
): Readonly<Record<string, string>> | undefined {
  const record = records.read(auditedHeaders.kind, '');
  if (record === undefined) return undefined;
  const entries = record.headers.flatMap(({ name, hmac }): [string, string][] => {
    const value = valueOf(name);
    return value === undefined ? [] : [[name, hmac ? hash(value) : value]];
  });
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}
