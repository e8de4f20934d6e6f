import type { SeededFault } from '../seeded-fault.ts';

/** Faults in features that operators need in an emergency: unsealing and backups. */
export const operationsFaults: readonly SeededFault[] = [
  {
    name: 'seal-not-tried-again',
    what: 'a node that could not open itself when it started never tries again',
    patches: [
      {
        file: 'seal/unseal-loop',
        search: '      if (!this.#stopped && !this.#kicked) await this.#pause();',
        replacement:
          '      if (this.#tries > 0) return;\n      if (!this.#stopped && !this.#kicked) await this.#pause();',
      },
    ],
    trials: [{ scenario: 'hsm-comes-back', ground: 'processes', by: ['seal-sound'] }],
  },
  {
    name: 'restore-leaves-out-records',
    what: 'now and then a record of a snapshot is not restored',
    patches: [
      {
        file: 'server/backups/restore/state-replacement',
        search: '!isSkipped(record.key))',
        replacement: '!isSkipped(record.key) && (record.key.at(-1) ?? 0) % 8 !== 7)',
      },
    ],
    trials: [{ scenario: 'new-hardware', ground: 'processes', by: ['restored-elsewhere'] }],
  },
  {
    name: 'backups-end-with-a-failure',
    what: 'after a backup that failed none is made any more',
    patches: [
      {
        file: 'server/cluster/records/backup-record',
        search: 'state.askedAfterTurn === state.turns) return true;\n',
        replacement:
          'state.askedAfterTurn === state.turns) return true;\n  if (failures > 0) return false;\n',
      },
    ],
    trials: [{ scenario: 'backups-away', ground: 'processes', by: ['backups-go-on'] }],
  },
  {
    name: 'clock-jump-believed',
    what: 'a clock that is ahead for a moment ends every token',
    patches: [
      {
        file: 'server/cluster/clock/cluster-clock',
        search: 'export const DOUBT_MS = 15 * 60_000;',
        replacement: 'export const DOUBT_MS = 0;',
      },
    ],
    trials: [{ scenario: 'clock-ahead', ground: 'processes', by: ['outlasts-clock'] }],
  },
];
