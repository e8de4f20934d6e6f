import type { StrongroomClient } from '../../../src/client/index.ts';
import type { Check } from './platforms/platform.ts';

type Grants = Readonly<Record<string, readonly string[]>>;

const EVERY_RUN: Grants = {
  'sys/namespaces/chaos-*': ['create', 'read', 'update', 'delete'],
  'chaos-*': ['create', 'read', 'update', 'patch', 'delete', 'list', 'sudo'],
  'sys/cluster/status': ['read'],
  'sys/seal-status': ['read'],
  'sys/metrics': ['read'],
};

const BY_FAULT: Readonly<Record<string, Grants>> = {
  'transfer-leadership': { 'sys/step-down': ['update', 'sudo'] },
  demote: { 'sys/cluster/members/*': ['update', 'sudo'] },
  seal: { 'sys/seal': ['update', 'sudo'] },
  rotate: { 'sys/rotate/*': ['update', 'sudo'] },
  'snapshot-pressure': { 'sys/storage/raft/snapshot': ['read', 'sudo'] },
};

/** The faults whose evidence is in the nodes' metrics. */
export const SEEN_IN_METRICS: readonly string[] = [
  'rolling-restart',
  'hsm-slow',
  'audit-sink',
  'client-storm',
  'lease-storm',
  'snapshot-pressure',
];

export const missingRule = (path: string) =>
  `the token's policy lacks the rule: path "${path}" { capabilities = ["read"] }`;

const grantsFor = (faults: readonly string[]) =>
  [EVERY_RUN, ...[...new Set(faults)].map((fault) => BY_FAULT[fault] ?? {})].flatMap((grants) =>
    Object.entries(grants),
  );

/** Returns the policy that a run with these faults needs. */
export const policyFor = (faults: readonly string[]) =>
  grantsFor(faults)
    .map(
      ([path, capabilities]) =>
        `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`,
    )
    .join('');

/** Checks that the client's token has what `policyFor` grants. */
export function tokenChecks(client: StrongroomClient, faults: readonly string[]): readonly Check[] {
  // `checkNodes` tries the metrics, which few faults need, and which have a second source.
  const grants = grantsFor(faults).filter(([path]) => path !== 'sys/metrics');
  return grants.map(([path, needed]) => ({
    what: `use ${path}`,
    async run() {
      const { paths } = await client.call('token.capabilities', {
        paths: [path.replace('*', '0')],
      });
      const granted = paths[0]?.capabilities ?? [];
      const missing = needed.filter((one) => !granted.includes(one) && !granted.includes('root'));
      if (missing.length > 0) throw new Error(`it lacks ${missing.join(', ')} on ${path}`);
    },
  }));
}
