import type { Check } from './check.ts';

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
  async look({ source }) {
    const known = await source.alertRules?.();
    if (known === undefined) return 'skipped';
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
