import { z } from 'zod';
import type { CallOptions } from '../../src/client/index.ts';
import { hasCode, type Random, StrongroomError } from '../../src/lib/index.ts';
import type { ResponseOf } from '../../src/lib/wire/index.ts';
import type { SecretInput, SecretOutput } from '../checkers/linearizability/secret-model.ts';
import type { VaultClient } from '../environments/environment.ts';
import { duration, ratio } from '../scenario/units.ts';
import { type Actor, addressesOf, concludeAs, decodeJson, encodeJson, runActors } from './actor.ts';
import { defineWorkload, type Work } from './workload.ts';

const parameters = z.strictObject({
  clients: z.int().min(1).max(50).default(6),
  keys: z.int().min(1).max(1_000).default(3),
  /** Share of reads. */
  reads: ratio().default(0.5),
  /** Share of the writes that are compare-and-set. */
  cas: ratio().default(0.25),
  /** Share of the reads that go to one specific node, which may be a replica. */
  anywhere: ratio().default(0),
  /** Whether reads ask for linearizable state, which they must if the operator allows local reads. */
  strict: z.boolean().default(false),
  /** Timeout of a read that goes to one specific node. */
  probe: duration().default(1_000),
  /** Pause between two operations of a client. It limits the history, because the check takes more than linear time. */
  pause: duration().default(15),
  timeout: duration().default(10_000),
});

type Parameters = z.output<typeof parameters>;

/** Reads, writes and compare-and-sets on a few secrets. The check is `linearizable`. */
export const register = defineWorkload<Parameters>({
  name: 'register',
  summary: 'reads, writes and compare-and-sets on a few secrets',
  parameters: parameters as z.ZodType<Parameters>,
  // A read from a specific node waits for that node, even if the cluster has a leader.
  readsFromLeader: ({ anywhere }) => anywhere === 0,
  async run(work) {
    const addresses = await addressesOf(work.cluster, work.parameters.anywhere);
    await runActors(work, stepOf(work, addresses));
  },
  conclude: (work) =>
    concludeAs(work, async (actor) => {
      for (let key = 0; key < work.parameters.keys; key++)
        await record(actor, { kind: 'get', key: `${work.label}-${key}` }, levelOf(work.parameters));
    }),
});

function levelOf({ strict }: Parameters): Pick<CallOptions, 'consistency'> {
  return strict ? { consistency: { kind: 'linearizable' } } : {};
}

function stepOf({ label, parameters: wanted }: Work<Parameters>, addresses: readonly string[]) {
  /** The latest version of each key that each client saw, which its compare-and-sets expect. */
  const versions = new Map<string, number>();
  return async (actor: Actor): Promise<void> => {
    const { id, count, random } = actor;
    const key = `${label}-${random.below(wanted.keys)}`;
    const seen = `${id} ${key}`;
    const input = chooseInput(wanted, key, `${id}-${count}`, versions.get(seen), random);
    const isNamed =
      input.kind === 'get' && addresses.length > 0 && random.below(1_000) / 1_000 < wanted.anywhere;
    const named = isNamed
      ? { address: addresses[random.below(addresses.length)], timeoutMs: wanted.probe }
      : {};
    const output = await record(actor, input, { ...named, ...levelOf(wanted) });
    if (output !== undefined && 'version' in output) versions.set(seen, output.version);
  };
}

function chooseInput(
  wanted: Parameters,
  key: string,
  value: string,
  version: number | undefined,
  random: Random,
): SecretInput {
  const chance = () => random.below(1_000) / 1_000;
  if (chance() < wanted.reads) return { kind: 'get', key };
  if (version !== undefined && chance() < wanted.cas)
    return { kind: 'put', key, value, cas: version };
  return { kind: 'put', key, value };
}

function record(
  actor: Actor,
  input: SecretInput,
  named: Pick<CallOptions, 'address' | 'timeoutMs' | 'consistency'>,
): Promise<SecretOutput | undefined> {
  return actor.act({
    effect: input.kind === 'put' ? 'write' : 'read',
    input,
    call: (options) => perform(actor.client, input, { ...options, ...named }),
  });
}

async function perform(
  client: VaultClient,
  input: SecretInput,
  options: CallOptions,
): Promise<SecretOutput> {
  const secret = { mount: 'secret', path: input.key };
  try {
    if (input.kind === 'put') {
      const data = encodeJson({ value: input.value });
      const cas = input.cas === undefined ? {} : { cas: input.cas };
      const answer = await client.call('kv.put', { ...secret, data, ...cas }, options);
      return { kind: 'put', ...versionIn(answer) };
    }
    const answer = await client.call('kv.get', secret, options);
    const { value } = decodeJson(answer.data) as { readonly value: string };
    return { kind: 'got', value, ...versionIn(answer) };
  } catch (error) {
    if (hasCode(error, 'kv.check-and-set-mismatch')) return { kind: 'cas-mismatch' };
    if (error instanceof StrongroomError && error.traits.grpc === 'NOT_FOUND')
      return { kind: 'absent', revision: 0 };
    throw error;
  }
}

function versionIn({ version, revision }: Pick<ResponseOf<'kv.put'>, 'version' | 'revision'>) {
  return { version: version?.version ?? 0, revision };
}
