import { z } from 'zod';
import type { CallOptions } from '../../src/client/index.ts';
import type { SessionInput, SessionOutput } from '../checkers/session-guarantees.ts';
import { duration, ratio } from '../scenario/units.ts';
import { type Actor, addressesOf, encodeJson, orAbsent, preferVoters, runActors } from './actor.ts';
import { defineWorkload, type Work } from './workload.ts';

const parameters = z.strictObject({
  clients: z.int().min(1).max(50).default(4),
  /** Share of writes. Each client writes a separate secret. */
  writes: ratio().default(0.25),
  /**
   * Restricts reads to this kind. By default all kinds are used. A read that waits also delays its client's next
   * operation.
   */
  only: z.enum(['session', 'bounded', 'at-least']).optional(),
  /** Maximum staleness of bounded reads. */
  staleness: duration().default(2_000),
  /**
   * Share of the bounded reads that go to one specific node. Otherwise a client avoids a replica that it had to wait
   * for, so it would never notice if that replica returned stale data.
   */
  anywhere: ratio().default(0),
  /** Timeout of a read that goes to one specific node. */
  probe: duration().default(1_000),
  pause: duration().default(40),
  timeout: duration().default(5_000),
});

type Parameters = z.output<typeof parameters>;
type Wants = Extract<SessionInput, { readonly kind: 'read' }>['wants'];

/** Clients in the replicas' regions that write and read. The check is `session-guarantees`. */
export const session = defineWorkload<Parameters>({
  name: 'session',
  summary: "clients of every region that read their own and others' writes from replicas",
  parameters: parameters as z.ZodType<Parameters>,
  async run(work) {
    const addresses = await addressesOf(work.cluster, work.parameters.anywhere);
    await runActors(work, stepOf(work, addresses), regionOf(work));
  },
});

/** Assigns the replicas' regions in turn. Without replicas, each client prefers a different voter. */
function regionOf(work: Work<Parameters>) {
  const replicas = work.cluster.nodes.filter((node) => node.kind === 'replica');
  const prefer = preferVoters(work);
  return (id: number) => {
    const replica = replicas[id % Math.max(1, replicas.length)];
    return replica === undefined ? prefer(id) : { region: replica.region };
  };
}

function stepOf({ label, parameters: wanted }: Work<Parameters>, addresses: readonly string[]) {
  const keyOf = (id: number) => `${label}-${id}`;
  /** The newest revision that any client has received, so that other clients can require it. */
  let newest = 0;
  return async (actor: Actor): Promise<void> => {
    const { random } = actor;
    if (random.below(1_000) / 1_000 < wanted.writes) {
      const output = await write(actor, keyOf(actor.id));
      newest = Math.max(newest, output?.revision ?? 0);
      return;
    }
    const all: readonly Wants[] = [
      { kind: 'session' },
      { kind: 'session' },
      { kind: 'bounded', stalenessMs: wanted.staleness },
      { kind: 'at-least', revision: newest },
    ];
    const wants = all.filter(({ kind }) => wanted.only === undefined || kind === wanted.only);
    // Half of the reads are for the client's own secret.
    const key = keyOf(random.below(2) === 0 ? actor.id : random.below(wanted.clients));
    const chosen: Wants = wants[random.below(wants.length)] ?? { kind: 'session' };
    const isNamed =
      chosen.kind === 'bounded' &&
      addresses.length > 0 &&
      random.below(1_000) / 1_000 < wanted.anywhere;
    const named = isNamed
      ? { address: addresses[random.below(addresses.length)], timeoutMs: wanted.probe }
      : {};
    await read(actor, key, chosen, named);
  };
}

function write(actor: Actor, key: string): Promise<SessionOutput | undefined> {
  const request = { mount: 'secret', path: key, data: encodeJson({}) };
  return actor.act({
    effect: 'write',
    input: { kind: 'write', key },
    call: async (options): Promise<SessionOutput> => {
      // This bypasses the region's replica, which would apply the write first, so that no read could find it behind.
      const atVoter = { ...options, consistency: { kind: 'linearizable' } } as const;
      const { version, revision } = await actor.client.call('kv.put', request, atVoter);
      return { version: version?.version ?? 0, revision };
    },
  });
}

function read(
  actor: Actor,
  key: string,
  wants: Wants,
  named: Pick<CallOptions, 'address' | 'timeoutMs'>,
): Promise<SessionOutput | undefined> {
  // The client itself adds the revision that it has seen, which is what makes it a session.
  const consistency = wants.kind === 'session' ? ({ kind: 'eventual' } as const) : wants;
  return actor.act({
    effect: 'read',
    input: { kind: 'read', key, wants },
    call: async (options): Promise<SessionOutput> => {
      const answer = await orAbsent(
        actor.client.call(
          'kv.get',
          { mount: 'secret', path: key },
          { ...options, ...named, consistency },
        ),
        undefined,
      );
      return { version: answer?.version?.version ?? 0, revision: answer?.revision ?? 0 };
    },
  });
}
