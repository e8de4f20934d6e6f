import { hasCode } from '../../src/lib/index.ts';
import {
  all,
  type FaultEvidence,
  finding,
  type Observed,
  type Probe,
  type Scene,
  steadily,
} from './evidence.ts';
import { withClient } from './readings.ts';

/** The clients of a fault retry a refused request well within this time. */
const QUIET_MS = 1_000;
const FILL_QUIET_MS = 10_000;
const call = { timeoutMs: 5_000 };

/** The cluster must have served as many requests as the fault has clients, and the heal must end them. */
export function manyRequests(
  operation: string,
): FaultEvidence<{ readonly clients?: number; readonly pause?: number }> {
  return {
    watch({ cluster, load, parameters: { clients = 1, pause = 0 } }) {
      let previous = 0;
      const isQuiet = async () => {
        const isSame = load.requests === previous;
        previous = load.requests;
        return finding(isSame && load.inFlight === 0, 'the requests had ended', 'requests went on');
      };
      return {
        during: served(load, operation, clients),
        after: steadily(cluster, QUIET_MS + pause, isQuiet),
      };
    },
  };
}

/** The clue `accessor` names the parent of all tokens. */
export const manyTokens: FaultEvidence = {
  from: 'start',
  watch({ cluster, clues, load }) {
    const parentIs = (wanted: boolean) => async () => {
      const accessor = clues.get('accessor');
      const isValid = accessor !== undefined && (await isValidToken(cluster, accessor));
      const what = `the parent of the tokens ${isValid ? 'was valid' : 'did not exist'}`;
      return { seen: isValid === wanted, what };
    };
    return {
      during: all([served(load, 'token.create', 1), parentIs(true)]),
      after: parentIs(false),
    };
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

function served(load: Scene['load'], operation: string, countMin: number): Probe {
  return async () => {
    const count = load.responsesTo(operation);
    return { seen: count >= countMin, what: `the nodes served ${count} requests for ${operation}` };
  };
}
