import { hasCode, type Random, SeededRandom, StrongroomError, sleep } from '../../src/lib/index.ts';
import type { Cluster, VaultClient, VaultClientOptions } from '../environments/environment.ts';
import { nodeAddresses } from '../environments/node-addresses.ts';
import type { Effect } from '../history/history.ts';
import type { Work } from './workload.ts';

/** Parameters that every workload has. */
export interface ActorBounds {
  readonly clients: number;
  /** Pause between two operations of a client. */
  readonly pause: number;
  readonly timeout: number;
}

export interface ActorOptions {
  readonly timeoutMs: number;
  readonly correlationId: string;
}

/** One operation, with the data to record and the call to make. */
export interface Act<Output> {
  readonly effect: Effect;
  readonly input: unknown;
  readonly call: (options: ActorOptions) => Promise<Output>;
  readonly isHarmless?: (error: unknown) => boolean;
}

/** A client of a workload. It does one thing at a time, and everything that it does is recorded. */
export class Actor {
  readonly id: number;
  readonly client: VaultClient;
  readonly random: Random;
  readonly #work: Work<Pick<ActorBounds, 'timeout'>>;
  readonly #name: string;
  #count = 0;

  constructor(
    work: Work<Pick<ActorBounds, 'timeout'>>,
    parts: { readonly id: number; readonly client: VaultClient; readonly random: Random },
  ) {
    this.#work = work;
    this.id = parts.id;
    this.client = parts.client;
    this.random = parts.random;
    // The time distinguishes several runs on the same long-lived cluster.
    this.#name = `${work.label}-${work.cluster.clock.wallMs().toString(36)}-${parts.id}`;
  }

  /** Number of this client's operations so far, which gives each one a unique number. */
  get count(): number {
    return this.#count;
  }

  /** @returns the output of the operation, or undefined if it was not answered. */
  async act<Output>({ call, ...about }: Act<Output>): Promise<Output | undefined> {
    const correlationId = `${this.#name}-${this.#count++}`;
    const options = { timeoutMs: this.#work.parameters.timeout, correlationId };
    const output = await this.#work.history.run({
      client: this.id,
      ...about,
      // A stream is a single request, and its audit record has no answer.
      ...(about.effect === 'told' ? {} : { correlationId }),
      call: () => call(options),
    });
    return output as Output | undefined;
  }
}

/** Runs the clients until the signal is aborted and then closes them. Each prefers a different voter. */
export function runActors<Parameters extends ActorBounds>(
  work: Work<Parameters>,
  step: (actor: Actor) => Promise<unknown>,
  optionsOf: (id: number) => VaultClientOptions = preferVoters(work),
): Promise<void> {
  const { cluster, parameters, signal } = work;
  const ids = Array.from({ length: parameters.clients }, (_, id) => id);
  return withActors(work, ids, optionsOf, async (actor) => {
    while (!signal.aborted) {
      await step(actor);
      await sleep(cluster.clock, parameters.pause, signal);
    }
  });
}

/** Opens clients with these ids, runs `live` for each, and closes them. */
export async function withActors(
  work: Work<Pick<ActorBounds, 'timeout'>>,
  ids: readonly number[],
  optionsOf: (id: number) => VaultClientOptions,
  live: (actor: Actor) => Promise<unknown>,
): Promise<void> {
  // The seeds are drawn before the first `await`, so their order is the same in every run with the same seed.
  const seeds = ids.map(() => work.random.below(2 ** 32));
  await Promise.all(
    ids.map(async (id, at) => {
      const random = new SeededRandom(seeds[at] ?? 0);
      const client = await work.cluster.client(optionsOf(id));
      await live(new Actor(work, { id, client, random }));
      await client.close();
    }),
  );
}

/** Runs one more client after the others have ended, for the final reads. */
export function concludeAs<Parameters extends ActorBounds>(
  work: Work<Parameters>,
  live: (actor: Actor) => Promise<unknown>,
): Promise<void> {
  return withActors(work, [work.parameters.clients], () => ({}), live);
}

/** Each client prefers a different voter, so every voter gets requests during every fault. */
export function preferVoters({ cluster }: Pick<Work, 'cluster'>) {
  const voters = cluster.nodes.filter((node) => node.kind === 'voter');
  return (id: number) => {
    const prefer = voters[id % voters.length]?.name;
    return prefer === undefined ? {} : { prefer };
  };
}

/** Returns the addresses of all nodes, for reads that go to one specific node. Empty if there are no such reads. */
export async function addressesOf(cluster: Cluster, share: number): Promise<readonly string[]> {
  if (share === 0) return [];
  const client = await cluster.client();
  const addresses = await nodeAddresses(client);
  await client.close();
  return [...addresses.values()];
}

/** Returns the answer, or `absent` if the secret does not exist. */
export async function orAbsent<T, Absent>(answer: Promise<T>, absent: Absent): Promise<T | Absent> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof StrongroomError && error.traits.grpc === 'NOT_FOUND') return absent;
    throw error;
  }
}

/** Whether a node refused the token. */
export const isDenied = (error: unknown) =>
  hasCode(error, 'auth.permission-denied', 'auth.bad-token');

export const encodeJson = (value: unknown) => new TextEncoder().encode(JSON.stringify(value));

export const decodeJson = (bytes: unknown): unknown =>
  bytes instanceof Uint8Array ? JSON.parse(new TextDecoder().decode(bytes)) : undefined;
