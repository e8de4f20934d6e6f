import type { Patch } from '../seeded/seeded-fault.ts';

/** Lets the transactions for which `condition` holds pass the fence around a restore. */
const unfenced = (condition: string): Patch => ({
  file: 'server/backups/restore/restore-fence',
  search: 'if (writes.length > 0 && writes.every(isOperational))',
  replacement: `if (${condition} || writes.every(isOperational))`,
});

/** Bugs that the search must find. Each is patched into a copy of the sources. */
export const plantedBugs: ReadonlyMap<string, readonly Patch[]> = new Map([
  [
    'half-restored-backup',
    [
      {
        file: 'server/backups/snapshots/half-restored',
        search: 'if (marker !== undefined)',
        replacement: 'if (marker === null)',
      },
    ],
  ],
  [
    'unfenced-sweep',
    [
      unfenced("writes.some(({ kind }) => kind === 'rewrap')"),
      // The sweep of 0b370333e expected the marker to be unchanged, instead of absent.
      {
        file: 'server/keys/epoch-sweep',
        search: '[unchanged(store, KEYRING_RECORD)]',
        replacement: "[unchanged(store, KEYRING_RECORD), unchanged(store, 'cluster/restoring')]",
      },
    ],
  ],
  ['unfenced-requests', [unfenced('transaction.rangeReads !== undefined')]],
]);
