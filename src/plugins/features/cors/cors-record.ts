import { SingleRecord } from '../../../vault/records/index.ts';
import type { RecordCache } from '../../../vault/storage/index.ts';

/** The sites whose pages may call this cluster from a browser. */
export interface CorsRecord {
  /** The allowed origins, such as "https://ops.example"; "*" alone: any. */
  readonly origins: readonly string[];
  /** The allowed request headers, in addition to the API's own. */
  readonly headers: readonly string[];
}

/** Vault allows these by default. Clients assume that any other header in the response was configured by someone. */
export const STANDARD_HEADERS = [
  'Content-Type',
  'X-Requested-With',
  'X-Vault-MFA',
  'X-Vault-No-Request-Forwarding',
  'X-Vault-Wrap-TTL',
  'Authorization',
  'X-Vault-Token',
] as const;

/** The headers that pages need to use the API. */
const API_HEADERS = [...STANDARD_HEADERS, 'X-Vault-Namespace', 'X-Vault-Index'] as const;

/** The CORS configuration, which is checked for each request from a web page. */
export const corsSetting = new SingleRecord<CorsRecord>('cors');

/** Returns the CORS configuration; undefined if no pages of other sites may call the API. */
export function corsInForce(records: RecordCache): CorsRecord | undefined {
  const record = records.read(corsSetting.kind, '');
  return record === undefined
    ? undefined
    : { origins: record.origins, headers: [...API_HEADERS, ...record.headers] };
}
