import { hasCode, StrongroomError } from '../../lib/index.ts';
import type { messages } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { trimSlashes } from '../input/secret-path.ts';
import type { CallOptions } from '../io.ts';

/** How long a member that the cluster reports as unreachable has to show that it responds to this machine. */
const PROBE_MS = 2_000;

export type MemberOptions = CallOptions & { readonly address: string };

type Member = Pick<messages.ClusterMember, 'name' | 'apiAddress' | 'role' | 'sealState' | 'outage'>;

/** The members of the cluster. A tenant may not read their status, so each of them is probed like an unreachable one. */
export async function membersFor(cli: Cli): Promise<readonly Member[]> {
  if (['', 'root'].includes(trimSlashes(cli.namespace)))
    return (await cli.call('cluster.status', {}, { members: [{}] })).members;
  const { nodes } = await cli.call('cluster.discover', {}, { nodes: [{}] });
  return nodes.map(({ name, apiAddress }) => ({
    name,
    apiAddress,
    role: 'unreachable',
    sealState: 'unsealed',
    outage: false,
  }));
}

/** Queries all members at the same time, and doesn't wait for those that are down or beyond a cut. */
export async function queryMembers<Result>(
  cli: Cli,
  members: readonly Member[],
  query: (options: MemberOptions, name: string) => Promise<Result>,
) {
  const { signal } = cli.io;
  const outcomes = await Promise.allSettled(
    members.map(async ({ name, apiAddress: address, role, sealState, outage }) => {
      if (role === 'unreachable') await requireReachable(cli, address);
      const isServing = sealState === 'unsealed' && !outage;
      return await query({ address, signal, ...(isServing ? {} : { attemptsMax: 1 }) }, name);
    }),
  );
  const results = new Map<string, Result>();
  const failures = new Map<string, StrongroomError>();
  for (const [at, outcome] of outcomes.entries()) {
    const name = members[at]?.name ?? '';
    if (outcome.status === 'fulfilled') results.set(name, outcome.value);
    else if (signal.aborted || !(outcome.reason instanceof StrongroomError)) throw outcome.reason;
    else failures.set(name, outcome.reason);
  }
  return { results, failures };
}

async function requireReachable(cli: Cli, address: string): Promise<void> {
  const client = await cli.client();
  const options = { address, attemptsMax: 1, timeoutMs: PROBE_MS, signal: cli.io.signal };
  try {
    await client.call('cluster.discover', {}, options);
  } catch (cause) {
    // A refusal is a response, too.
    if (hasCode(cause, 'client.unreachable', 'request.deadline-exceeded'))
      throw new StrongroomError('client.unreachable', `it is unreachable at ${address}`, { cause });
  }
}
