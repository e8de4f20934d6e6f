import type { CallOperation } from '../../lib/wire/index.ts';
import { sealFactsOf } from '../index.ts';
import type { CeremonyEnvironment, NodeActions } from './work.ts';

/** The timeout for creating keys. A slow HSM needs a minute, and nodes allow no longer timeout. */
const KEYS_MS = 120_000;

/** A connection to the cluster with one token. */
interface ClusterConnection extends AsyncDisposable {
  readonly call: CallOperation<[options: { readonly timeoutMs: number }]>;
}

/**
 * Connects a ceremony to a running cluster, and to the tokens of its slots.
 *
 * @param tokens how this machine reaches the tokens.
 * @param open connects with a token, or without one as the operator.
 * @param duties the actions that run on this machine.
 */
export function clusterEnvironment(
  tokens: Pick<CeremonyEnvironment, 'slots' | 'hsms'>,
  open: (token: string | undefined, newCaPem: string) => Promise<ClusterConnection>,
  duties: NodeActions,
): CeremonyEnvironment & AsyncDisposable {
  const connections = new Map<string | undefined, Promise<ClusterConnection>>();
  let newCaPem = '';
  const disconnect = async () => {
    const opened = Promise.allSettled(connections.values());
    connections.clear();
    for (const connection of await opened) {
      if (connection.status === 'fulfilled') await connection.value[Symbol.asyncDispose]();
    }
  };
  const call: CeremonyEnvironment['call'] = async (operation, payload, token) => {
    const connection = connections.get(token) ?? open(token, newCaPem);
    connections.set(token, connection);
    return (await connection).call(operation, payload, { timeoutMs: KEYS_MS });
  };
  return {
    ...duties,
    ...tokens,
    call,
    async sealFacts() {
      const { initialized } = await call('seal.status', {});
      if (!initialized) return undefined;
      return sealFactsOf(await publicRecords(call));
    },
    async trust(caPem) {
      newCaPem = caPem;
      await disconnect();
    },
    [Symbol.asyncDispose]: disconnect,
  };
}

/** Returns the public records of the cluster's seal: the envelopes, and the ceremonies that created them. */
export async function publicRecords(call: CeremonyEnvironment['call']): Promise<{
  read(name: string): Uint8Array | undefined;
}> {
  const { records } = await call('recovery.begin', {});
  const values = new Map(records.map(({ name, value }) => [name, value]));
  return { read: (name) => values.get(name) };
}
