import type { Check } from './check.ts';

export const protectionCheck: Check = {
  id: 'protection',
  fromDay: 0,
  isOfCluster: true,
  isAdvice: true,
  subject: 'the protection of settings',
  about: 'Settings are protected',
  problem: 'Settings are not protected',
  why: 'An ordinary write can send a stored password to another host, drop a restriction or restore a retired password',
  // A token that may not read the setting, or a node of an earlier release, must not change the exit status.
  applies: async (facts) => !(await facts.query('config.getProtection', {})).enabled,
  look: () =>
    Promise.resolve([
      {
        found: 'Writes that weaken a setting only get a warning',
        mend: 'strongroom write sys/config/protection enabled=true',
      },
    ]),
};
