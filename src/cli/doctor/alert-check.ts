import { usageError } from '../errors/usage.ts';
import type { Check } from './check.ts';

const TIMEOUT_MS = 10_000;
/** One alert from each file of Prometheus rules, to check that all files are loaded. */
const EXPECTED_ALERTS = ['StrongroomNoLeader', 'StrongroomUnavailable', 'StrongroomDiskFillsUp'];

export const alertCheck: Check = {
  id: 'alerts',
  fromDay: 0,
  isOfCluster: true,
  subject: 'Prometheus alert rules',
  about: 'Prometheus has the alert rules',
  problem: 'Alert rules are missing in Prometheus',
  why: 'Without them, nobody is notified when the cluster fails',
  toInclude: 'add --prometheus URL',
  async look({ cli }) {
    const server = cli.options.text('prometheus');
    if (server === undefined) return 'skipped';
    const known = await rulesOf(server);
    const missing = EXPECTED_ALERTS.filter((name) => !known.has(name));
    if (missing.length === 0) return [];
    return [
      {
        found: `${missing.join(', ')} ${missing.length === 1 ? 'is' : 'are'} missing`,
        mend: 'add the *.rules.yaml files of deploy/prometheus to its rule_files, and reload it',
      },
    ];
  },
};

async function rulesOf(server: string): Promise<ReadonlySet<string>> {
  const url = `${server.replace(/\/+$/, '')}/api/v1/rules?type=alert`;
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    const { data } = (await response.json()) as {
      readonly data: {
        readonly groups: readonly { readonly rules: readonly { readonly name: string }[] }[];
      };
    };
    return new Set(data.groups.flatMap(({ rules }) => rules.map(({ name }) => name)));
  } catch (error) {
    throw usageError('Cannot query Prometheus: that address returns no list of rules', {
      cause: error,
    });
  }
}
