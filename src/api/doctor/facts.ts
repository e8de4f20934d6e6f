import { hasCode, StrongroomError, safeForTerminal, shellWord } from '../../lib/index.ts';
import type { KnownName, messages, RequestOf, ResponseOf } from '../../lib/wire/index.ts';
import { seesLeader } from './queries/index.ts';
import type { Source } from './source.ts';

/** The operations that a node answers while it is cut off or sealed. */
const ALWAYS_ANSWERED: readonly string[] = ['cluster.status', 'seal.status'];

/** Whether a node answers requests. A request to any other would only be retried until its timeout. */
export function canBeChecked({ role, outage, sealState }: messages.ClusterMember): boolean {
  return !outage && role !== 'unreachable' && sealState !== 'sealed' && sealState !== 'waiting';
}

/** The response of one node, with the times between which it was created. */
export type OfNode<Name extends string> = ResponseOf<Name> & {
  readonly requestedAtMs: number;
  readonly answeredAtMs: number;
};

/** Caches the cluster's responses, so that each is requested once for all checks. */
export class Facts {
  readonly source: Source;
  readonly nowMs: number;
  readonly #responses = new Map<string, Promise<unknown>>();
  /** The reason why no address leads to a leader that serves, once that is known. */
  #obstacle: StrongroomError | undefined;
  /** Whether any node has answered. */
  isReached = false;

  constructor(source: Source) {
    this.source = source;
    this.nowMs = source.wallMs();
  }

  /** A command that the user can run next, in the same namespace. */
  commandLine(...words: readonly string[]): string {
    return safeForTerminal(
      ['strongroom', ...this.source.flags, ...words].map((word) => shellWord(word)).join(' '),
    );
  }

  async query<Name extends string>(
    operation: Name & KnownName<Name>,
    request: RequestOf<Name>,
  ): Promise<ResponseOf<Name>> {
    const key = JSON.stringify([operation, request]);
    const answer = this.#responses.get(key) ?? this.#request(operation, request);
    this.#responses.set(key, answer);
    const response = (await answer) as ResponseOf<Name>;
    this.isReached = true;
    return response;
  }

  /** Fails at once where a request would only be retried until its timeout. */
  requireLeader(): void {
    if (this.#obstacle !== undefined) throw this.#obstacle;
  }

  async #request<Name extends string>(
    operation: Name & KnownName<Name>,
    request: RequestOf<Name>,
  ): Promise<unknown> {
    const name: string = operation;
    const isAnswered =
      hasCode(this.#obstacle, 'seal.sealed') && (await this.#isAnsweredSealed(name));
    if (!isAnswered && !ALWAYS_ANSWERED.includes(name)) this.requireLeader();
    const response: unknown = await this.source.call(operation, request).catch((error: unknown) => {
      if (hasCode(error, 'seal.sealed', 'raft.no-leader', 'replication.unreachable'))
        this.#obstacle = error;
      throw error;
    });
    if (name !== 'cluster.status') return response;
    const first = response as ResponseOf<'cluster.status'>;
    const status = (await this.source.bestView?.(first)) ?? first;
    const own = status.members.find(({ node }) => node === status.node);
    if (own?.outage === true && !seesLeader(status)) this.#obstacle = inOutage(own.name);
    return status;
  }

  /** A sealed node knows whether dual control is on. If so, it also lists the seal's records, which custodians need. */
  async #isAnsweredSealed(name: string): Promise<boolean> {
    if (name !== 'recovery.begin') return name === 'seal.getDualControl';
    return (await this.query('seal.getDualControl', {})).enabled;
  }

  /**
   * Returns the response of every node, by the node's name. Unreachable, sealed and stale nodes are left out, so the
   * check has to be marked `isOfEachNode`, or hold without them.
   */
  ofEachNode<Name extends string>(
    operation: Name & KnownName<Name>,
  ): Promise<ReadonlyMap<string, OfNode<Name>>> {
    const answer = this.#responses.get(operation) ?? this.#requestOfEach<Name>(operation);
    this.#responses.set(operation, answer);
    return answer as Promise<ReadonlyMap<string, OfNode<Name>>>;
  }

  async #requestOfEach<Name extends string>(
    operation: Name & KnownName<Name>,
  ): Promise<ReadonlyMap<string, OfNode<Name>>> {
    const { members } = await this.query('cluster.status', {});
    this.requireLeader();
    const responses = new Map<string, OfNode<Name>>();
    for (const member of members) {
      if (!canBeChecked(member)) continue;
      const requestedAtMs = this.source.wallMs();
      const response = await this.source
        .callAt(operation, {} as RequestOf<Name>, member)
        .catch((error: unknown) => {
          if (!hasCode(error, 'client.unreachable')) throw error;
          const node = `Node ${member.name} is running, but unreachable from here at ${member.apiAddress}`;
          throw new StrongroomError('client.unreachable', node, { cause: error });
        });
      responses.set(member.name, {
        ...response,
        requestedAtMs,
        answeredAtMs: this.source.wallMs(),
      });
    }
    return responses;
  }
}

function inOutage(node: string): StrongroomError {
  return new StrongroomError('replication.unreachable', `Node ${node} reaches no leader`);
}
