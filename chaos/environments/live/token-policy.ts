import type { StrongroomClient } from '../../../src/client/index.ts';
import type { Check } from './platforms/platform.ts';

type Grants = Readonly<Record<string, readonly string[]>>;

const EVERY_RUN: Grants = {
  'sys/namespaces/chaos-*': ['create', 'read', 'update', 'delete'],
  'chaos-*': ['create', 'read', 'update', 'patch', 'delete', 'list', 'sudo'],
  'sys/cluster/status': ['read'],
  'sys/seal-status': ['read'],
};

const SUDO = ['update', 'sudo'];
const STEP_DOWN: Grants = { 'sys/step-down': SUDO };
const ROLES: Grants = {
  'sys/cluster/members/+/demote': SUDO,
  'sys/cluster/members/+/promote': SUDO,
};

const BY_FAULT: Readonly<Record<string, Grants>> = {
  'transfer-leadership': STEP_DOWN,
  demote: ROLES,
  'switch-region': { ...STEP_DOWN, ...ROLES, 'sys/cluster/preferred-region': SUDO },
  seal: { 'sys/seal': SUDO },
  rotate: { 'sys/rotate/keyring': SUDO, 'sys/rotate/root': SUDO, 'sys/rotate/kek/+': SUDO },
  'break-glass': {
    'sys/seal/slots/glass': [...SUDO, 'delete'],
    'sys/rotate/kek/glass': SUDO,
    'sys/ceremonies/*': SUDO,
  },
  'snapshot-pressure': { 'sys/storage/raft/snapshot': ['read', 'sudo'] },
};

export const missingRule = (path: string) =>
  `the token's policy lacks the rule: path "${path}" { capabilities = ["read"] }`;

const grantsFor = (faults: readonly string[]) => [
  ...new Map(
    [EVERY_RUN, ...faults.map((fault) => BY_FAULT[fault] ?? {})].flatMap(
      Object.entries<readonly string[]>,
    ),
  ),
];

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
  return grantsFor(faults).map(([path, needed]) => ({
    what: `use ${path}`,
    async run() {
      const { paths } = await client.call('token.capabilities', {
        paths: [path.replace(/[*+]/, '0')],
      });
      const granted = paths[0]?.capabilities ?? [];
      const missing = needed.filter((one) => !granted.includes(one) && !granted.includes('root'));
      if (missing.length > 0) throw new Error(`it lacks ${missing.join(', ')} on ${path}`);
    },
  }));
}
