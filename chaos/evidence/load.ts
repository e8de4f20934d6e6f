import { hasCode, sleep } from '../../src/lib/index.ts';
import { all, type FaultEvidence, finding, namesOf, type Observed, steadily } from './evidence.ts';
import { NodeMetrics, withClient } from './readings.ts';

/** Rates are measured over at least this time. */
const WINDOW_MS = 3_000;
const FILL_QUIET_MS = 10_000;
const call = { timeoutMs: 5_000 };

type Readings = ReadonlyMap<string, NodeMetrics>;

/**
 * Evidence in the nodes' counts of one operation. Other clients may use it as often as the fault does, so the fault's
 * connections count, too.
 */
export function manyRequests(
  operation: string,
): FaultEvidence<{ readonly clients?: number; readonly pause?: number }> {
  return {
    async calibrate(cluster) {
      const first = await readAll(cluster);
      if (served(operation, first) === 0) return new Map();
      await sleep(cluster.clock, WINDOW_MS);
      return new Map([[operation, served(operation, await readAll(cluster), first) / WINDOW_MS]]);
    },
    async watch({ cluster, usual, parameters: { clients = 1, pause = 0 } }) {
      const read = async () => ({
        nodes: await readAll(cluster),
        atMs: cluster.clock.monotonicMs(),
      });
      const first = await read();
      let loaded = first;
      let mark: typeof first | undefined;
      const between = (earlier: typeof first, later: typeof first) => {
        const count = served(operation, later.nodes, earlier.nodes);
        const ms = Math.round(later.atMs - earlier.atMs);
        const isUsual = count <= 2 * (usual.get(operation) ?? 0) * ms;
        const what = `the nodes served ${count} requests for ${operation} in ${ms} ms`;
        return { count, ms, isUsual, what };
      };
      const hadMoreClients = (other: typeof first) =>
        usual.has(operation) && connections(loaded.nodes) - connections(other.nodes) > clients / 2;
      return {
        async during() {
          loaded = await read();
          const { count, isUsual, what } = between(first, loaded);
          return { seen: count >= clients && (!isUsual || hadMoreClients(first)), what };
        },
        async after() {
          const now = await read();
          if (now.nodes.size < cluster.nodes.length) throw new Error('not every node responded');
          mark ??= now;
          const { ms, isUsual, what } = between(mark, now);
          if (ms < WINDOW_MS + pause) return { seen: false, what };
          mark = now;
          return { seen: isUsual || hadMoreClients(now), what };
        },
      };
    },
  };
}

/** The clue `accessor` names the parent of all tokens. */
export const manyTokens: FaultEvidence = {
  from: 'start',
  async watch({ cluster, clues }) {
    const first = await readAll(cluster);
    const created = async () => {
      const count = served('token.create', await readAll(cluster), first);
      return { seen: count > 1, what: `the nodes had served ${count} requests for tokens` };
    };
    const parentIs = (wanted: boolean) => async () => {
      const accessor = clues.get('accessor');
      const isValid = accessor !== undefined && (await isValidToken(cluster, accessor));
      const what = `the parent of the tokens ${isValid ? 'was valid' : 'did not exist'}`;
      return { seen: isValid === wanted, what };
    };
    return { during: all([created, parentIs(true)]), after: parentIs(false) };
  },
};

export function secretRewritten(
  secretOf: (id: string) => { readonly mount: string; readonly path: string },
): FaultEvidence {
  return {
    watch({ cluster, id }) {
      const version = async () => {
        try {
          const found = await withClient(cluster, (one) => one.call('kv.get', secretOf(id), call));
          return found.version?.version ?? 0;
        } catch (error) {
          if (hasCode(error, 'kv.not-found')) return 0;
          throw error;
        }
      };
      let previous = 0;
      // Another fault may prevent the deletion.
      const rests = steadily(cluster, FILL_QUIET_MS, async () => {
        const before = previous;
        previous = await version();
        return finding(previous === before, 'the large writes had ended', 'large writes went on');
      });
      return {
        during: async () =>
          finding((await version()) > 0, 'large writes were stored', 'no large write was stored'),
        after: async () =>
          (await version()) === 0 ? { seen: true, what: 'the large secrets were gone' } : rests(),
      };
    },
  };
}

async function isValidToken(cluster: Observed, accessor: string): Promise<boolean> {
  try {
    await withClient(cluster, (client) => client.call('token.lookup', { accessor }, call));
    return true;
  } catch (error) {
    if (hasCode(error, 'auth.bad-token')) return false;
    throw error;
  }
}

/** The metrics of the nodes that respond. @throws the error of one node if none does. */
async function readAll(cluster: Observed): Promise<Readings> {
  const reads = namesOf(cluster).map(
    async (node) => [node, await NodeMetrics.read(cluster, node)] as const,
  );
  const results = await Promise.allSettled(reads);
  const read = results.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
  return new Map(read.length > 0 ? read : await Promise.all(reads));
}

/** Counts the requests since an earlier reading, or since the start of the nodes. */
function served(operation: string, now: Readings, earlier?: Readings): number {
  const countOf = (metrics: NodeMetrics) =>
    operation === 'cluster.saveSnapshot'
      ? metrics.sum('strongroom_snapshot_downloads_total')
      : metrics.sum('strongroom_vault_requests_total', `operation="${operation}"`);
  let count = 0;
  for (const [node, metrics] of now) {
    const before = earlier?.get(node);
    count += countOf(metrics) - (before?.startedAt === metrics.startedAt ? countOf(before) : 0);
  }
  return count;
}

const connections = (readings: Readings) =>
  [...readings.values()].reduce(
    (total, metrics) => total + metrics.sum('strongroom_connections', 'port="api"'),
    0,
  );
