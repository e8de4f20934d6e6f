import { hasCode, StrongroomError } from '../../lib/index.ts';
import type { HandlerResponseOf, KnownName, RequestOf, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CallOptions } from '../io.ts';

/** The response that `--show-policy` assumes, so that the other requests are made, too. */
const assumed = {
  members: [{}],
  mounts: [
    { type: 'azure', path: '+' },
    { type: 'acme', path: '+' },
  ],
  keys: ['+'],
};

/** The response of one node, with the times between which it was created. */
export type OfNode<Name extends string> = ResponseOf<Name> & {
  readonly requestedAtMs: number;
  readonly answeredAtMs: number;
};

/** Caches the cluster's responses, so that each is requested once for all checks. */
export class Facts {
  readonly cli: Cli;
  readonly nowMs: number;
  readonly #responses = new Map<string, Promise<unknown>>();
  /** Whether any node has answered. */
  isReached = false;

  constructor(cli: Cli, nowMs: number) {
    this.cli = cli;
    this.nowMs = nowMs;
  }

  async query<Name extends string>(
    operation: Name & KnownName<Name>,
    request: RequestOf<Name>,
  ): Promise<ResponseOf<Name>> {
    const key = JSON.stringify([operation, request]);
    const answer =
      this.#responses.get(key) ??
      this.cli.call(operation, request, assumed as HandlerResponseOf<Name>);
    this.#responses.set(key, answer);
    const response = (await answer) as ResponseOf<Name>;
    this.isReached = true;
    return response;
  }

  /**
   * Returns the response of every node, by the node's name. Nodes that do not answer are left out, so the
   * check has to be marked `isOfEachNode`, or hold without them.
   */
  async ofEachNode<Name extends string>(
    operation: Name & KnownName<Name>,
  ): Promise<ReadonlyMap<string, OfNode<Name>>> {
    const { members } = await this.query('cluster.status', {});
    const client = await this.cli.client();
    const responses = new Map<string, OfNode<Name>>();
    for (const member of members) {
      if (member.role === 'unreachable') continue;
      const options: CallOptions & { readonly address: string } = {
        address: member.apiAddress,
        signal: this.cli.io.signal,
        assumed: {},
      };
      const requestedAtMs = Date.now();
      const response = await client
        .call(operation, {} as RequestOf<Name>, options)
        .catch((error: unknown) => {
          if (!hasCode(error, 'client.unreachable')) throw error;
          const node = `Node ${member.name} is running, but unreachable from here at ${options.address}`;
          throw new StrongroomError('client.unreachable', node, { cause: error });
        });
      responses.set(member.name, { ...response, requestedAtMs, answeredAtMs: Date.now() });
    }
    return responses;
  }
}
