import type { Payload } from '../../lib/index.ts';

/** A stored secret whose value a request has handed out. */
export interface SecretRead {
  readonly engine: string;
  readonly namespace: string;
  readonly mount: string;
  /** The path below the mount as it is recorded, so it is a hash in a KV engine. */
  readonly path: string;
}

/** The operations that hand out a value that outlives the reader's token. A copy counts, because it can be read. */
const VALUE_READS: ReadonlySet<string> = new Set([
  'kv.get',
  'kv.copy',
  'kv1.get',
  'kv1.copy',
  'database.staticLogin',
  'directory.staticLogin',
  'awscredentials.staticCredentials',
  'transit.exportKey',
]);

/** Returns the secrets whose values were handed out by the request of a response record. */
export function secretsReadIn(record: Payload): readonly SecretRead[] {
  const operation = String(record['operation']);
  if (record['error'] !== undefined || !VALUE_READS.has(operation)) return [];
  const { namespace = '', path = '', request = {}, response = {} } = record as RecordedRead;
  const { mount = '' } = request;
  const [engine = ''] = operation.split('.');
  // Values also come from the sources of links, which are in the same mount.
  const paths = [request.path ?? path.slice(mount.length + 1), ...(response.sources ?? [])];
  return paths.map((one) => ({ engine, namespace, mount, path: one }));
}

interface RecordedRead {
  readonly namespace?: string;
  readonly path?: string;
  readonly request?: { readonly mount?: string; readonly path?: string };
  readonly response?: { readonly sources?: readonly string[] };
}
