import { NamedHeaders } from '../../../vault/core-operations/index.ts';
import type { RecordCache } from '../../../vault/storage/index.ts';

/** Headers of responses to browsers outside the API. Their names keep their upper and lower case. */
export const pageHeaders = new NamedHeaders<{
  readonly name: string;
  readonly values: readonly string[];
}>('page-headers');

/** Returns the configured page headers, by their names in lower case. */
export function pageHeadersInForce(records: RecordCache): Readonly<Record<string, string>> {
  const { headers } = records.read(pageHeaders.kind, '') ?? { headers: [] };
  return Object.fromEntries(
    headers.map(({ name, values }) => [name.toLowerCase(), values.join(', ')]),
  );
}
