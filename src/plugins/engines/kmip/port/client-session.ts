import {
  type Cancellation,
  CancelSource,
  type Clock,
  hex,
  LinkedCancel,
  type Payload,
  type Random,
  StrongroomError,
  sleep,
} from '../../../../lib/index.ts';
import type { Logger } from '../../../../lib/telemetry/index.ts';
import { PORT_MARK, type Vault, type VaultCore } from '../../../../vault/index.ts';
import type { ItemRequest, ItemResult } from '../item-messages.ts';
import { refuse } from '../protocol/refuse.ts';
import { type ServedName, servedOperations } from '../served-operations.ts';

export interface SessionDeps {
  readonly vault: Pick<Vault, 'handle' | 'markOf'>;
  readonly core: Pick<VaultCore, 'backend' | 'storage' | 'namespaces' | 'freshness'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** The facts of a connection. The vault checks them again for each request. */
interface Peer {
  readonly namespace: string;
  readonly mount: string;
  readonly listener: string;
  /** Undefined if the certificate leads to none. */
  readonly client: { readonly scope: string; readonly role: string } | undefined;
  readonly certificate: Uint8Array;
  readonly remoteAddress: string;
  /** Whether the node has lost the leader, but the mount's rule still allows reads. */
  readonly servesOutage: () => boolean;
}

/** The failures of a fail-over. The port retries them, because KMIP clients have no request ids to do so safely. */
const PASSING =
  /^(raft\.|replication\.|store\.conflict|node\.stopping|seal\.sealed|client\.unreachable)/;
const PAUSE_MS_MAX = 500;

/** Sends the requests of one connection to the vault. */
export class ClientSession {
  readonly #deps: SessionDeps;
  readonly #peer: Peer;
  readonly clock: Clock;
  readonly log: Logger;
  /** The node can't serve, so the connection should close and let the client try another node. */
  isOver = false;

  constructor(deps: SessionDeps, peer: Peer) {
    this.#deps = deps;
    this.#peer = peer;
    this.clock = deps.clock;
    this.log = deps.log;
  }

  async run(
    name: ServedName,
    item: Pick<ItemRequest, 'id' | 'payload' | 'minorVersion' | 'responseBytesMax'> & {
      readonly replaces?: boolean;
    },
    ofMessage: Cancellation,
  ): Promise<ItemResult> {
    // Quotas count the requests of one signal once, so each item has its own, which its retries share.
    using signal = new LinkedCancel(ofMessage);
    const { vault, clock, random } = this.#deps;
    const id = random.bytes(16);
    const isRead = servedOperations[name].capability === 'read';
    const startedMs = clock.monotonicMs();
    for (let attempt = 0; ; attempt++) {
      const token = vault.markOf(PORT_MARK);
      this.isOver = token === undefined;
      if (this.isOver)
        refuse('GeneralFailure', 'The node is sealed, or a snapshot is being restored');
      try {
        const { payload } = await vault.handle({
          ...this.#request(name, item),
          token,
          consistency: { kind: 'linearizable', isDefault: true },
          requestId: isRead ? undefined : id,
          requestAgeMs: attempt === 0 ? 0 : Math.ceil(clock.monotonicMs() - startedMs) + 1,
          correlationId: hex(id),
          signal,
        });
        return payload as ItemResult;
      } catch (error) {
        const isRetried = isPassing(error) && !this.#deps.core.freshness.outageOutlastsElections();
        if (isRetried) await sleep(clock, Math.min(20 * 2 ** attempt, PAUSE_MS_MAX), signal);
        if (isRetried && !signal.aborted) continue;
        // Some clients never reconnect, so a refused write must not cost them their reads.
        const stillReads = !isRead && this.#peer.servesOutage();
        this.isOver =
          !stillReads && error instanceof StrongroomError && error.traits.retry === 'other-node';
        throw error;
      }
    }
  }

  /** Records a message or an item that was refused before it became a request. */
  async audit(error: unknown): Promise<void> {
    if (!(error instanceof StrongroomError)) return;
    const { vault, random } = this.#deps;
    const recorded = vault.handle({
      ...this.#request('reject', { reason: error.message }),
      token: vault.markOf(PORT_MARK),
      consistency: { kind: 'eventual' },
      requestId: undefined,
      correlationId: hex(random.bytes(16)),
      signal: new CancelSource(),
    });
    // This request always fails, and the client gets the original error.
    await recorded.catch(() => undefined);
  }

  #request(name: string, fields: Payload) {
    const { namespace, mount, listener, client, certificate, remoteAddress } = this.#peer;
    // The vault refuses and audits a client without a scope, because no certificate matches these names.
    const { scope = '?', role = '?' } = client ?? {};
    const payload = { mount, listener, scope, role, ...fields };
    return {
      operation: `kmip.${name}`,
      payload,
      namespace,
      clientCertificates: [certificate],
      remoteAddress,
    };
  }
}

function isPassing(error: unknown): boolean {
  if (!(error instanceof StrongroomError) || error.details['isFinal'] === true) return false;
  return error.traits.retry !== 'never' && PASSING.test(error.code);
}
