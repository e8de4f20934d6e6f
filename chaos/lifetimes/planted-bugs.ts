import type { Patch } from '../seeded/seeded-fault.ts';

/** Bugs that the search must find. Each is patched into a copy of the sources. */
export const plantedBugs: ReadonlyMap<string, readonly Patch[]> = new Map([
  [
    'account-flood',
    [
      // A renewal reports the time that is left to the lease's token.
      // A renewal reports the time that is left to the lease's token.
      {
        file: 'vault/leases/operations/renew',
        search: 'const grantedMs = granted.endsAtMs - c.nowMs;',
        replacement: `const end = await c.transact((storage) => endOfLease(storage, deps.authenticator, { ...record, ...granted }));
          const grantedMs = end.result - c.nowMs;`,
      },
    ],
  ],
  [
    'dead-login',
    [
      // The client and `run` don't know that a lease ends with its token, and don't look it up.
      {
        file: 'client/cache/renewed-login',
        search: 'new Lifetime(issued.life, ports, endsWith)',
        replacement: 'new Lifetime(issued.life, { ...ports, check: undefined })',
      },
    ],
  ],
]);
