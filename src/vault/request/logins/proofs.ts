import {
  type Clock,
  equalBytes,
  type Requester,
  SharedLimit,
  StrongroomError,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { VaultRequest } from '../../contract/vault.ts';
import type { MountView, ProofContext } from '../../plugin/logins/proof.ts';
import type { MountRef } from '../../records/mount-record.ts';
import { type NamespaceRef, tenantOf } from '../../records/namespace-record.ts';
import type { StorageAccess } from '../../storage/storage-access.ts';
import type { RevokedCertificates } from './revoked-certificates.ts';

/** The time limit of a check, including the wait for its turn. */
const PROOF_MS_MAX = 15_000;
/** How often the check is repeated if the mount's configuration changes in the meantime. */
const ATTEMPTS_MAX = 4;

/** Repeats one read of the check on a later view, and returns whether the result is the same. */
type Note = (storage: MountView) => boolean | Promise<boolean>;

export interface ProofRequest {
  readonly namespace: NamespaceRef;
  readonly mount: MountRef;
  readonly nowMs: number;
  readonly request: Pick<VaultRequest, 'signal' | 'remoteAddress' | 'clientCertificates'>;
}

/** The result of a check, and whether the mount's data is still the same. */
export interface Proven<T> {
  readonly found: T;
  /** Checks in the transaction that the data which the check has read is unchanged. @throws Outdated */
  readonly requireSame: (storage: MountView) => Promise<void>;
}

/** Thrown if the data on which a check was based has changed. */
class Outdated extends Error {}

/** Runs login checks that query other servers, limited in time and number. */
export class Proofs {
  readonly #storage: StorageAccess;
  readonly #revoked: RevokedCertificates;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #limit: SharedLimit;

  constructor(deps: {
    readonly storage: StorageAccess;
    readonly revoked: RevokedCertificates;
    readonly clock: Clock;
    readonly log: Logger;
  }) {
    this.#storage = deps.storage;
    this.#revoked = deps.revoked;
    this.#clock = deps.clock;
    this.#log = deps.log;
    this.#limit = new SharedLimit(deps.clock, tooMany);
  }

  /**
   * @param use the transaction. If the mount has changed in the meantime, both are repeated.
   * @throws StrongroomError `request.overloaded`, `request.deadline-exceeded`, and what the others throw.
   */
  async with<T, Result>(
    request: ProofRequest,
    prove: (c: ProofContext) => T | Promise<T>,
    use: (proven: Proven<T>) => Promise<Result>,
  ): Promise<Result> {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const proven = await this.#prove(request, prove);
      try {
        return await use(proven);
      } catch (error) {
        if (!(error instanceof Outdated)) throw error;
      }
    }
    throw new StrongroomError(
      'store.conflict',
      `Cannot check the login: the auth method was changed ${ATTEMPTS_MAX} times meanwhile; retry later`,
    );
  }

  async #prove<T>(
    requested: ProofRequest,
    prove: (c: ProofContext) => T | Promise<T>,
  ): Promise<Proven<T>> {
    const { namespace, mount, nowMs, request } = requested;
    const stop = new AbortController();
    const cancel = () => stop.abort(request.signal.reason);
    request.signal.addEventListener('abort', cancel, { once: true });
    const late = this.#clock.after(PROOF_MS_MAX, () => stop.abort(tookTooLong()));
    const notes: Note[] = [];
    const check = () =>
      untilAborted(stop.signal, async () =>
        prove({
          storage: this.#noting(notes, { tenant: tenantOf(namespace), signal: stop.signal }),
          namespace,
          mount,
          nowMs,
          remoteAddress: request.remoteAddress,
          clientCertificates: request.clientCertificates ?? [],
          isRevoked: (certificates) => this.#revoked.includes(namespace, certificates, stop.signal),
          signal: stop.signal,
          log: this.#log,
        }),
      );
    try {
      request.signal.throwIfAborted();
      const found = await this.#limit.run(`${namespace.path}:${mount.path}`, check, stop);
      return { found, requireSame: (storage) => requireSame(storage, notes) };
    } finally {
      late.cancel();
      request.signal.removeEventListener('abort', cancel);
      // Cancels requests that are still running.
      stop.abort();
    }
  }

  /**
   * A view of the mount that records its reads. It opens a store view for each read, so that none stays open while
   * another server is queried.
   */
  #noting(notes: Note[], requester: Requester): MountView {
    const port = this.#storage;
    return {
      get(area, path) {
        using view = port.view();
        const bytes = view.get(area, path);
        const before = bytes?.slice();
        notes.push((storage) => {
          const now = storage.get(area, path);
          return now === undefined || before === undefined
            ? now === before
            : equalBytes(now, before);
        });
        return bytes;
      },
      async list(area, folder, page) {
        using view = port.view(requester);
        const found = await view.list(area, folder, page);
        notes.push(async (storage) => {
          const now = await storage.list(area, folder, page);
          return now.more === found.more && now.names.join('/') === found.names.join('/');
        });
        return found;
      },
    };
  }
}

async function requireSame(storage: MountView, notes: readonly Note[]): Promise<void> {
  for (const isSame of notes)
    if (!(await isSame(storage))) throw new Outdated('The mount was changed');
}

/** Rejects when the signal fires, even if the work ignores it. */
function untilAborted<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true });
    work().then(resolve, reject);
  });
}

function tooMany(): StrongroomError {
  return new StrongroomError(
    'request.overloaded',
    'Cannot check the login: too many others are waiting for the same response; retry with backoff',
  );
}

function tookTooLong(): StrongroomError {
  return new StrongroomError(
    'request.deadline-exceeded',
    `Cannot check the login: the identity provider did not respond within ${PROOF_MS_MAX} ms`,
  );
}
