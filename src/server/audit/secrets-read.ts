import type { Payload } from '../../lib/index.ts';
import type { TouchedSecret } from '../../vault/index.ts';

/** A stored secret whose value a request has handed out. */
export interface SecretRead {
  readonly engine: string;
  readonly namespace: string;
  readonly mount: string;
  /** The path below the mount as it is recorded, so it is a hash in a KV engine. */
  readonly path: string;
}

/** The operations that hand out a value that outlives the reader's token. Older records of copies lack `touched`. */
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

/** Errors after which a request has had no effect. The copy of a folder skips such a secret, and doesn't fail. */
const REFUSALS: ReadonlySet<string> = new Set([
  'auth.permission-denied',
  'kv.changed-here',
  'kv.changed-since-preview',
  'kv.check-and-set-mismatch',
  'kv.check-and-set-required',
  'kv.field-is-linked',
  'kv.hidden-fields',
  'kv.link-broken',
  'kv.link-not-allowed',
  'kv.not-found',
  'kv.promotion-blocked',
  'request.invalid',
]);

/** Returns the secrets whose values were handed out by the request of a response record. */
export function secretsReadIn(record: Payload): readonly SecretRead[] {
  if (!mayHaveRun(record)) return [];
  if (record['touched'] !== undefined)
    return touchedIn(record)
      .filter(({ access }) => access === 'read')
      .map(({ engine, namespace, mount, path }) => ({
        engine,
        namespace,
        mount,
        path: path.slice(mount.length + 1),
      }));
  const operation = String(record['operation']);
  if (!VALUE_READS.has(operation)) return [];
  const { namespace = '', path = '', request = {}, response = {} } = record as RecordedRead;
  const { mount = '' } = request;
  const [engine = ''] = operation.split('.');
  // Values also come from the sources of links, which are in the same mount.
  const paths = [request.path ?? path.slice(mount.length + 1), ...(response.sources ?? [])];
  return paths.map((one) => ({ engine, namespace, mount, path: one }));
}

/** Whether a request has succeeded, or was interrupted after it may have copied or changed some secrets. */
export function mayHaveRun(record: Payload): boolean {
  const { error, touched } = record as RecordedRead;
  return error === undefined || (touched !== undefined && !REFUSALS.has(error));
}

/** The secrets that a request has touched besides its own path, each with its namespace. */
export function touchedIn(record: Payload) {
  const { namespace = '', touched = [] } = record as RecordedRead;
  return touched.map((secret) => ({ ...secret, namespace: secret.namespace ?? namespace }));
}

interface RecordedRead {
  readonly error?: string;
  readonly touched?: readonly TouchedSecret[];
  readonly namespace?: string;
  readonly path?: string;
  readonly request?: { readonly mount?: string; readonly path?: string };
  readonly response?: { readonly sources?: readonly string[] };
}
