import type { SeededFault, Trial } from '../seeded-fault.ts';

const trialsBy = (name: string): readonly Trial[] => [
  { scenario: 'logins', ground: 'processes', by: [name] },
];

/** Faults in limits on uses, and in expiry. */
export const usesFaults: readonly SeededFault[] = [
  {
    name: 'secret-id-uses-not-counted',
    what: 'a secret id with a limit of uses allows any number of logins',
    patches: [
      {
        file: 'plugins/auth/approle/approle',
        search: 'usesLeft: stored.usesLeft - 1,',
        replacement: 'usesLeft: stored.usesLeft,',
      },
    ],
    trials: trialsBy('logins-counted'),
  },
  {
    name: 'ended-tokens-kept',
    what: 'expired tokens are not removed, and their children and leases not revoked',
    patches: [
      {
        file: 'vault/tokens/token-plugin',
        search: 'ended: (context, path) => endToken(context, path, deps),',
        replacement:
          'ended: async (context, path) => {\n          if (path.length > 99) await endToken(context, path, deps);\n        },',
      },
    ],
    trials: trialsBy('logins-counted'),
  },
  {
    name: 'wrapped-answer-stays',
    what: 'a wrapped answer can be opened again by anyone who sees its token',
    patches: [
      {
        file: 'vault/core-operations/wrapping/wrapping-operations',
        search:
          'storage.delete(wrappedArea(namespace), at);\n          const response: Opened = { body: wrapped.body };',
        replacement:
          'void [namespace, at];\n          const response: Opened = { body: wrapped.body };',
      },
    ],
    trials: trialsBy('opened-once'),
  },
];
