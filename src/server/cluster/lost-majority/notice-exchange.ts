import { once } from 'node:events';
import { type ChannelCredentials, type Server, type ServerDuplexStream } from '@grpc/grpc-js';
import { type Clock, errorMessage } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import { internal } from '../../../lib/wire/index.ts';
import { duplex, openStream } from '../../../replication/index.ts';
import type { Store } from '../../../store/index.ts';
import type { Identity } from '../records/identity.ts';
import type { Members } from '../records/members.ts';
import type { KnownRecoveries } from './known-recoveries.ts';
import type { SignedNotice } from './notice-file.ts';

/** Enough for the handshakes and a response from the other side of the world. */
const RESPONSE_MS = 2_000;
/** A node whose state was confirmed this recently does not ask. If the old voters confirm it, the new leader calls. */
const STALE_MS = 5_000;
/** How long one check serves for further sources, so that a member that hangs does not delay each of them. */
const CHECKED_MS = 10_000;

type Message = Pick<
  internal.internal.v1.ExchangeNoticeRequest.$Properties,
  'appliedIndex' | 'notice' | 'signature'
>;

const exchangeNotice = duplex<Message, Message>(
  '/strongroom.internal.v1.RecoveryNoticeService/ExchangeNotice',
  internal.internal.v1.ExchangeNoticeRequest,
  internal.internal.v1.ExchangeNoticeResponse,
);

interface NoticeExchangeDeps {
  readonly identity: Pick<Identity, 'node'>;
  readonly store: Pick<Store, 'revision'>;
  readonly members: Pick<Members, 'all' | 'peerAddressOf'>;
  readonly recoveries: KnownRecoveries;
  readonly peerServices: Pick<Server, 'addService'>;
  readonly credentials: (node: number) => ChannelCredentials;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Brings the notice of a recovery to every survivor. The leader sends it until a member has the recovered state, and a
 * stale replica asks all members for it. This is not one of the requests between members, because a survivor that was
 * off for long may not know the leader as a member.
 */
export class NoticeExchange {
  /** Returns the CA's private key; undefined while this node is sealed. */
  caKey: () => string | undefined = () => undefined;
  readonly #deps: NoticeExchangeDeps;
  /** The revision that each member reported last. */
  readonly #applied = new Map<number, number>();
  #check = { untilMs: Number.NEGATIVE_INFINITY, done: Promise.resolve() };

  constructor(deps: NoticeExchangeDeps) {
    this.#deps = deps;
    deps.peerServices.addService(
      { exchangeNotice },
      { exchangeNotice: (call: ServerDuplexStream<Message, Message>) => this.#serve(call) },
    );
  }

  /** Sends the notice to the members that may lack the recovered state. */
  async announce(): Promise<void> {
    const { firstRevision } = this.#deps.recoveries;
    const behind = this.#others().filter((node) => (this.#applied.get(node) ?? 0) < firstRevision);
    const signed = behind.length === 0 ? undefined : this.#sign();
    if (signed !== undefined) await Promise.all(behind.map((node) => this.#call(node, signed)));
  }

  /** Asks all members for a notice, unless this node's state is fresh. */
  async query(stalenessMs: number): Promise<void> {
    if (stalenessMs > STALE_MS) await Promise.all(this.#others().map((node) => this.#call(node)));
  }

  /** Resolves when a replica may follow a source. One that was away asks first, because the old voters may still run. */
  beforeFollowing(stalenessMs: number): Promise<void> {
    const { clock, recoveries } = this.#deps;
    if (stalenessMs <= STALE_MS || recoveries.isPending) return Promise.resolve();
    const nowMs = clock.monotonicMs();
    if (nowMs >= this.#check.untilMs) {
      this.#check = { untilMs: nowMs + CHECKED_MS, done: this.query(stalenessMs) };
    }
    return this.#check.done;
  }

  #others(): readonly number[] {
    const { members, identity } = this.#deps;
    return members.all().flatMap(({ node }) => (node === identity.node ? [] : [node]));
  }

  #sign(): SignedNotice | undefined {
    const { recoveries } = this.#deps;
    const key = recoveries.isPending ? undefined : this.caKey();
    return key === undefined ? undefined : recoveries.sign(key);
  }

  #receive({ notice, signature }: Message): void {
    if (notice && signature) this.#deps.recoveries.receive({ notice, signature });
  }

  #serve(call: ServerDuplexStream<Message, Message>): void {
    const { store, recoveries, log } = this.#deps;
    call.on('error', () => undefined);
    call.once('data', (request: Message) => {
      try {
        this.#receive(request);
        const isBehind = (request.appliedIndex ?? 0) < recoveries.firstRevision;
        call.write({ appliedIndex: store.revision, ...(isBehind ? this.#sign() : {}) });
      } catch (error) {
        log.warn({ error: errorMessage(error) }, 'Could not exchange the notice of a recovery');
      }
      call.end();
    });
  }

  async #call(node: number, signed?: SignedNotice): Promise<void> {
    const { members, credentials, store } = this.#deps;
    const address = members.peerAddressOf(node);
    if (address === undefined) return;
    const { client, stream } = openStream(address, credentials(node), exchangeNotice);
    stream.on('error', () => undefined);
    try {
      stream.write({ appliedIndex: store.revision, ...signed });
      const [response = {}]: Message[] = await once(stream, 'data', {
        signal: AbortSignal.timeout(RESPONSE_MS),
      });
      this.#applied.set(node, response.appliedIndex ?? 0);
      this.#receive(response);
    } catch {
      // An unreachable member is called again in the next round.
    } finally {
      stream.cancel();
      client.close();
    }
  }
}
