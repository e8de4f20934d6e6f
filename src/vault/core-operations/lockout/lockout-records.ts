import type { Plugin } from '../../plugin/plugin.ts';
import { latestRule } from '../../plugin/records/restore-rules.ts';
import { mountedKind } from '../../records/lease-record.ts';
import { tidyRow } from './guessed-names.ts';

/** Rows are deleted once none of their names is locked or counted any more. */
export const lockoutRecords: NonNullable<Plugin['records']> = {
  guessedNames: {
    number: mountedKind.guessedNames,
    inRestore: { revocation: latestRule(['count of failed logins', '']) },
    ended: ({ mount, nowMs, transact }, path) =>
      transact((storage) => tidyRow(storage, mount, path, nowMs)),
    // A damaged row is deleted, because it blocks every login whose name belongs in it.
    endedDamaged: ({ mount, transact }, path) =>
      transact((storage) => storage.delete(mount.area(mountedKind.guessedNames), path)),
  },
};
