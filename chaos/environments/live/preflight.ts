import { errorMessage } from '../../../src/lib/index.ts';
import type { Capability } from '../capabilities.ts';
import type { Connection } from './connection.ts';
import { isBuiltIn } from './live-capabilities.ts';
import { eachHsmProcess } from './platforms/actions.ts';
import { firewallTrial } from './platforms/firewall-trial.ts';
import type { Check } from './platforms/platform.ts';
import { runScript } from './platforms/run-tool.ts';
import { missingRule } from './token-policy.ts';

const CALL_MS = 10_000;

export type CheckResult = {
  /** A node, or "token". */
  readonly on: string;
  readonly what: string;
  /** Absent if the check has passed. */
  readonly problem?: string;
};

/** Checks that each node could take the faults of a run, show them, and recover from them. Changes nothing. */
export async function checkNodes(
  connection: Connection,
  needs: ReadonlySet<Capability>,
): Promise<readonly CheckResult[]> {
  const results = connection.target.nodes.map(({ name }) =>
    runChecks(name, checksOf(name, connection, needs)),
  );
  return (await Promise.all(results)).flat();
}

export async function runChecks(
  on: string,
  checks: readonly Check[],
): Promise<readonly CheckResult[]> {
  const results: CheckResult[] = [];
  for (const { what, run } of checks) {
    const problem = await run().then(() => undefined, errorMessage);
    // A host that cannot be reached fails every check in the same way.
    if (problem !== undefined && results.some((one) => one.problem === problem)) break;
    results.push({ on, what, ...(problem === undefined ? {} : { problem }) });
  }
  return results;
}

function checksOf(
  node: string,
  connection: Connection,
  needs: ReadonlySet<Capability>,
): readonly Check[] {
  const { target, platform, admin, addresses } = connection;
  const uses = (one: Capability) => needs.has(one) && isBuiltIn(target, one);
  const endsNode = uses('process.kill') || uses('process.stop');
  const needsSlots = endsNode || needs.has('hsm.link') || needs.has('cluster.seal');
  const seal = async () => {
    const status = await admin.call(
      'seal.status',
      {},
      { address: addresses.get(node), timeoutMs: CALL_MS },
    );
    if (status.sealed) throw new Error('it is sealed');
    if (needsSlots && status.slots.length === 0) throw new Error(missingRule('sys/seal-status'));
    return status.nodes.find((one) => one.node === status.node);
  };
  const checks: Check[] = [{ what: 'use its API', run: seal }];
  if (platform === undefined || ![...needs].some(uses)) return checks;
  if (endsNode)
    checks.push({
      what: 'unseal by itself after a restart',
      async run() {
        const own = await seal();
        if (own?.restartReady !== true) throw new Error(own?.reason || 'it has not proved that');
      },
    });
  checks.push(...platform.checks(node, firewallTrial(connection, needs)));
  if (uses('hsm.link') && target.hsmAddresses.length === 0) {
    const script = `${eachHsmProcess(platform, 'exit 0')}\necho 'none runs: for a key service, set hsm-addresses' >&2; exit 1`;
    checks.push({
      what: 'find its HSM process',
      run: () => runScript(platform.shell(node, 'process'), script),
    });
  }
  return checks;
}
