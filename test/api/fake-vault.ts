import { type Cancellation, StrongroomError } from '../../src/lib/index.ts';
import type {
  OperationFace,
  SecretEvent,
  Vault,
  VaultRequest,
  VaultResponse,
} from '../../src/vault/index.ts';

type Handler = (request: VaultRequest) => Promise<VaultResponse>;
type Change = { readonly events: readonly SecretEvent[]; readonly revision: number };

/**
 * A vault in memory with everything that the API needs: kv.put and kv.get over a map with versions, and any
 * handler that a test adds. It records its requests.
 */
export class FakeVault implements Vault {
  readonly requests: VaultRequest[] = [];
  readonly refusals: [operation: string, code: string][] = [];
  readonly handlers = new Map<string, Handler>();
  readonly changes: Change[] = [];
  readonly #secrets = new Map<string, { data: Uint8Array; version: number }>();
  readonly #results = new Map<string, VaultResponse>();
  readonly #waiting = new Set<() => void>();
  revision = 0;

  constructor() {
    this.handlers.set('kv.put', (request) => Promise.resolve(this.#put(request)));
    this.handlers.set('kv.get', (request) => Promise.resolve(this.#get(request)));
  }

  get operations(): ReadonlyMap<string, OperationFace> {
    return new Map([...this.handlers.keys()].map((name) => [name, faceOf(name)]));
  }

  async handle(request: VaultRequest): Promise<VaultResponse> {
    // Clients send this by themselves. Without a handler it is refused, and not counted among the requests.
    if (request.operation === 'cluster.discover' && !this.handlers.has(request.operation))
      throw new StrongroomError('request.unknown-operation', 'Unknown operation');
    this.requests.push(request);
    const handler = this.handlers.get(request.operation);
    if (handler === undefined) throw new Error(`No fake of ${request.operation}`);
    return handler(request);
  }

  refused(request: { readonly operation: string }, why: StrongroomError): Promise<void> {
    this.refusals.push([request.operation, why.code]);
    return Promise.resolve();
  }

  readonly plugins = [];

  ruleFor(): undefined {
    return undefined;
  }

  mountOf(): undefined {
    return undefined;
  }

  locationOf(namespace: string, path: string) {
    return { namespace, path, mounted: undefined };
  }

  markOf(): undefined {
    return undefined;
  }

  signWrapped(): undefined {
    return undefined;
  }

  auditedHeaders(): undefined {
    return undefined;
  }

  allowanceOf(): undefined {
    return undefined;
  }

  pageHeaders(): undefined {
    return undefined;
  }

  cors(): undefined {
    return undefined;
  }

  tenantOfToken = () => undefined;

  /** Every token with this prefix. */
  knows(token: string): boolean {
    return token.startsWith('known');
  }

  learnsOf(token: string): Promise<boolean> {
    return Promise.resolve(this.knows(token));
  }

  tell(change: Change): void {
    this.changes.push(change);
    this.revision = change.revision;
    for (const wake of this.#waiting) wake();
  }

  untilChanged(): Promise<void> {
    return Promise.resolve();
  }

  watch(request: Parameters<Vault['watch']>[0]): AsyncIterable<Change> {
    return this.#changesFor(request);
  }

  async *#changesFor(request: { readonly afterRevision: number; readonly signal: Cancellation }) {
    let at = this.changes.findIndex((change) => change.revision > request.afterRevision);
    if (at < 0) at = this.changes.length;
    for (;;) {
      const change = this.changes[at];
      if (change !== undefined) {
        at++;
        yield change;
      } else await this.#change(request.signal);
    }
  }

  #change(signal: Cancellation): Promise<void> {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const wake = () => {
        this.#waiting.delete(wake);
        resolve();
      };
      this.#waiting.add(wake);
      signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true });
    });
  }

  #put({ payload, requestId }: VaultRequest): VaultResponse {
    const id = requestId === undefined ? undefined : Buffer.from(requestId).toString('hex');
    const earlier = id === undefined ? undefined : this.#results.get(id);
    if (earlier !== undefined) return earlier;
    const key = locationOf(payload);
    const version = (this.#secrets.get(key)?.version ?? 0) + 1;
    if (payload['cas'] !== undefined && payload['cas'] !== version - 1)
      throw new StrongroomError('kv.check-and-set-mismatch', 'The version is another', {
        details: { current: version - 1 },
      });
    this.#secrets.set(key, { data: payload['data'] as Uint8Array, version });
    this.revision++;
    const answer = { payload: { revision: this.revision, version: { version } } };
    if (id !== undefined) this.#results.set(id, answer);
    return answer;
  }

  #get({ payload }: VaultRequest): VaultResponse {
    const secret = this.#secrets.get(locationOf(payload));
    if (secret === undefined) throw new StrongroomError('kv.not-found', 'There is no such secret');
    const { data, version } = secret;
    return { payload: { revision: this.revision, data, version: { version } } };
  }
}

function locationOf(payload: VaultRequest['payload']): string {
  return `${String(payload['mount'])}/${String(payload['path'])}`;
}

function faceOf(name: string): OperationFace {
  const read = name.endsWith('.get') || name.endsWith('.list') || name.endsWith('.status');
  return {
    name,
    summary: name,
    pathTemplate: '{mount}/data/{path}',
    capability: read ? 'read' : 'update',
    access: 'token',
    effect: read ? 'read' : 'write',
    request: {},
    response: {},
  };
}
