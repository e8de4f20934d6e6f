import fc from 'fast-check';

export interface Rule {
  /** Below the case's folder. `ACCESSOR` stands for that of the auth method. */
  readonly path: string;
  readonly capabilities: readonly string[];
  readonly min_wrapping_ttl?: string;
  readonly max_wrapping_ttl?: string;
}

export interface Probe {
  readonly method: string;
  readonly path: string;
  readonly wrapTtl: string;
}

export interface Case {
  readonly policies: readonly (readonly Rule[])[];
  /** The last policy belongs to the entity or its group instead of the token. */
  readonly holder: 'token' | 'entity' | 'group';
  /** The metadata `team` of the entity, its alias and its group; null for a token without an entity. */
  readonly team: string | null;
  readonly probes: readonly Probe[];
}

export const TEMPLATES = [
  '{{identity.entity.metadata.team}}',
  '{{ identity.entity.metadata.team }}',
  '{{identity.entity.metadata.none}}',
  '{{identity.entity.aliases.ACCESSOR.custom_metadata.team}}',
  '{{identity.groups.names.GROUP.metadata.team}}',
  'a{{identity.entity.metadata.team}}',
];
const NAMES = ['a', 'b', 'ab', 'A'];
const name = fc.constantFrom(...NAMES, 'a', 'a');
const segment = fc.oneof(
  { arbitrary: name, weight: 5 },
  { arbitrary: fc.constant('+'), weight: 3 },
  { arbitrary: fc.constantFrom(...TEMPLATES), weight: 1 },
);
const rulePath = fc
  .tuple(fc.array(segment, { maxLength: 3 }), fc.constantFrom('', '', '*', '/*', '/*', '/'))
  .map(([segments, end]) => (segments.length === 0 ? '*' : segments.join('/') + end))
  .map((path) => path.replace('+*', '+'));

const capabilities = fc.oneof(
  {
    arbitrary: fc.subarray(['read', 'list', 'create', 'update', 'delete', 'patch', 'sudo']),
    weight: 5,
  },
  { arbitrary: fc.constantFrom(['deny'], ['deny'], ['read', 'deny']), weight: 1 },
);
const wrapping = fc.oneof(
  { withCrossShrink: true },
  { arbitrary: fc.constant({}), weight: 6 },
  {
    arbitrary: fc.record(
      {
        min_wrapping_ttl: fc.constantFrom('10m', '1h', '0'),
        max_wrapping_ttl: fc.constantFrom('1h', '7200'),
      },
      { requiredKeys: [] },
    ),
    weight: 1,
  },
);
const rule = fc
  .tuple(rulePath, capabilities, wrapping)
  .map(([path, granted, limits]) => ({ path, capabilities: granted, ...limits }));

export const cases: fc.Arbitrary<Case> = fc.record({
  policies: fc.array(fc.array(rule, { minLength: 1, maxLength: 5 }), {
    minLength: 1,
    maxLength: 3,
  }),
  holder: fc.constantFrom('token', 'entity', 'group'),
  team: fc.constantFrom(null, null, 'a', 'b', 'a', 'A', '', 'a/b', '*', '+'),
  probes: fc.array(
    fc.record({
      method: fc.constantFrom('GET', 'LIST', 'PUT', 'DELETE'),
      path: fc.array(name, { minLength: 1, maxLength: 4 }).map((segments) => segments.join('/')),
      wrapTtl: fc.constantFrom('', '', '', '', '5m', '1h', '90m', '3h'),
    }),
    { minLength: 1, maxLength: 40, size: 'max' },
  ),
});
