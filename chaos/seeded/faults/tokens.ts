import type { SeededFault, Trial } from '../seeded-fault.ts';

const trials: readonly Trial[] = [
  { scenario: 'tokens', ground: 'processes', by: ['token-lifetimes'] },
];

export const tokenFaults: readonly SeededFault[] = [
  {
    name: 'revoked-token-honoured',
    what: 'a node goes on honouring a token that it has seen before its revocation',
    patches: [
      {
        file: 'vault/storage/record-cache',
        search: '      this.#forget(entry);\n    }\n  }\n}',
        replacement:
          "      if (!entry.prefix.startsWith('token:')) this.#forget(entry);\n    }\n  }\n}",
      },
    ],
    trials,
  },
  {
    name: 'children-outlive-their-parent',
    what: 'the children of a revoked token stay good',
    patches: [
      {
        file: 'vault/tokens/token-life',
        search: "      if (parent === undefined) return 'ended-with-parent';",
        replacement: '      if (parent === undefined) return undefined;',
      },
      {
        file: 'vault/tokens/token-life',
        search:
          "      if (this.#ownFaultOf(parent, nowMs) !== undefined) return 'ended-with-parent';\n",
        replacement: '',
      },
      {
        file: 'vault/tokens/end-token',
        search: "return { ...rest, expiresAtMs, revoked: 'with-children' };",
        replacement: 'return { ...rest, depth: 0 };',
      },
    ],
    trials,
  },
  {
    name: 'token-expires-late',
    what: 'a token is good for seconds after its time',
    patches: [
      {
        file: 'vault/tokens/token-life',
        search: "if (record.expiresAtMs !== 0 && record.expiresAtMs <= nowMs) return 'ended';",
        replacement:
          "if (record.expiresAtMs !== 0 && record.expiresAtMs + 5_000 <= nowMs) return 'ended';",
      },
      {
        file: 'vault/tokens/end-token',
        search: '(record.expiresAtMs > 0 && record.expiresAtMs <= nowMs)',
        replacement: '(record.expiresAtMs > 0 && record.expiresAtMs + 5_000 <= nowMs)',
      },
    ],
    trials,
  },
  {
    name: 'token-expires-early',
    what: 'a token is refused seconds before its time',
    patches: [
      {
        file: 'vault/tokens/token-life',
        search: "if (record.expiresAtMs !== 0 && record.expiresAtMs <= nowMs) return 'ended';",
        replacement:
          "if (record.expiresAtMs !== 0 && record.expiresAtMs - 3_000 <= nowMs) return 'ended';",
      },
    ],
    trials,
  },
  {
    name: 'uses-not-counted',
    what: 'a token with few uses has any number',
    patches: [
      {
        file: 'vault/tokens/token-uses',
        search: 'usesLeft: record.usesLeft === 1 ? SPENT : record.usesLeft - 1,',
        replacement: 'usesLeft: record.usesLeft === SPENT ? SPENT : record.usesLeft,',
      },
    ],
    trials,
  },
  {
    name: 'policies-not-asked',
    what: 'any token may read any secret',
    patches: [
      {
        file: 'vault/request/authorisation/authorise',
        search: '    if (!mayUpdate && !mayRead(options, question(true))) throw refuse(true);\n',
        replacement: '    mayRead(options, question(true));\n',
      },
    ],
    trials,
  },
];
