import type { Patch } from '../seeded/seeded-fault.ts';

/** Bugs that the search must find. Each is patched into a copy of the sources. */
export const plantedBugs: ReadonlyMap<string, readonly Patch[]> = new Map([
  [
    'unchecked-snapshots',
    [{ file: 'store/snapshot/write-snapshot', search: 'content.compare(sums);', replacement: '' }],
  ],
  [
    'unchecked-leader',
    [
      {
        file: 'server/cluster/integrity/cross-checks',
        search: '(store.checkedAtMs !== undefined && !store.adoptsSums) ||',
        replacement: 'store.revision > 0 ||',
      },
    ],
  ],
  [
    'unverified-blocks',
    [
      // Loads the library of the npm package.
      {
        file: 'lib/program/native-code',
        search:
          "if (isExecutable || nativeFault('leveldb') === undefined) return loadNative('leveldb');",
        replacement: "process.env['PREBUILDS_ONLY'] = '1';",
      },
    ],
  ],
]);
