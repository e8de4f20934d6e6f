import type { SeededFault, Trial } from '../seeded-fault.ts';

const trial = (scenario: string): Trial => ({
  scenario,
  ground: 'processes',
  by: ['audit-complete'],
});

/** Faults in the audit log. The code that verifies the log is unchanged. */
export const auditFaults: readonly SeededFault[] = [
  {
    name: 'audit-line-dropped',
    what: 'now and then a response is missing from the audit log',
    patches: [
      {
        file: 'vault/request/audit-records/auditor',
        search: "    return this.#auditor.append({ type: 'response', members });",
        replacement:
          "    if (this.#about.nowMs % 20 === 0) return Promise.resolve();\n    return this.#auditor.append({ type: 'response', members });",
      },
    ],
    trials: [trial('everyday')],
  },
  {
    name: 'refusal-not-audited',
    what: 'what a token is denied is not in the audit log',
    patches: [
      {
        file: 'vault/request/authorisation/caller-check',
        search: '      await auditor.of({ ...resolved, caller }).refused(shown);\n',
        replacement: '',
      },
    ],
    trials: [trial('tokens')],
  },
  {
    name: 'audit-chain-broken-at-restart',
    what: 'the chain of the audit log restarts in the middle of its file',
    patches: [
      {
        file: 'plugins/audit-sinks/file/file-sink',
        search: 'const head = file.last ?? previous?.last ?? options.startAfter ?? EMPTY_CHAIN;',
        replacement: 'const head = options.startAfter ?? EMPTY_CHAIN;',
      },
    ],
    trials: [trial('restarts')],
  },
  {
    name: 'full-audit-log-ignored',
    what: 'requests are served that no audit log can take',
    patches: [
      {
        file: 'vault/request/audit-records/auditor',
        search: 'this.#sinks.length === 1) return only.append(record);',
        replacement: 'this.#sinks.length === 1) return only.append(record).catch(() => undefined);',
      },
    ],
    trials: [trial('full-audit-log')],
  },
];
