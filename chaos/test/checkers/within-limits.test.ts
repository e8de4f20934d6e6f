import { expect, test } from 'vitest';
import type { InjectedFault } from '../../checkers/checker.ts';
import {
  type LocalInput,
  type LocalOutput,
  type Rule,
  withinLimits,
} from '../../checkers/within-limits.ts';
import type { Cluster } from '../../environments/environment.ts';
import type { Entry } from '../../history/history.ts';
import { judge } from './evidence.ts';

const node = 'west-1';
const nodes: Cluster['nodes'] = [
  { name: 'voter-1', kind: 'voter', region: 'east' },
  { name: node, kind: 'replica', region: 'west' },
];
const parameters = { shape: 'isolate', direction: 'both' };
const cut = {
  id: '1',
  fault: 'partition',
  parameters,
  nodes: [node],
  effectiveAt: 10_000,
  healedAt: 50_000,
};
const kill = { id: '2', fault: 'kill', nodes: [node], effectiveAt: 25_000 };

function at(second: number, input: LocalInput, output: Partial<LocalOutput> = {}): Entry {
  return {
    client: input.token === 'program' ? 1 : 0,
    effect: 'read',
    input,
    calledAt: second * 1_000,
    returnedAt: second * 1_000,
    outcome: 'ok',
    output: { kind: 'served', ...output },
  };
}

const read = (rule: Rule, token = 'valid'): LocalInput => ({ kind: 'read', node, rule, token });
const program = (kind: LocalInput['kind']): LocalInput => ({ ...read('long', 'program'), kind });
const aged = (seconds: number) => ({ version: 1, ageMs: seconds * 1_000, outage: true });

const story = {
  writeLong: at(11, { kind: 'write', rule: 'long' }, { version: 2 }),
  writeShort: at(11, { kind: 'write', rule: 'short' }, { version: 2 }),
  writeStrict: at(11, { kind: 'write', rule: 'strict' }, { version: 2 }),
  revoke: at(12, { kind: 'revoke', token: 'leaked' }),
  leaked: at(15, read('long', 'leaked'), aged(5)),
  short: at(20, read('short'), aged(10)),
  expired: at(21, read('short'), { kind: 'refused' }),
  login: at(30, program('login'), aged(20)),
  read: at(31, program('read'), aged(21)),
  decrypt: at(32, program('decrypt'), aged(22)),
  denied: at(51, read('long', 'leaked'), { kind: 'denied' }),
  longAgain: at(52, read('long'), { version: 2, ageMs: 100 }),
  shortAgain: at(52, read('short'), { version: 2, ageMs: 100 }),
  strictAgain: at(52, read('strict'), { version: 2 }),
};

async function result(
  changes: Readonly<Record<string, Entry | undefined>>,
  faults: readonly InjectedFault[] = [cut, kill],
): Promise<string> {
  const entries = Object.values<Entry | undefined>({ ...story, ...changes }).flatMap(
    (one) => one ?? [],
  );
  const limits = { staleness: 1_000, short: 10_000, long: 100_000 };
  const found = await judge(withinLimits, entries, limits, {
    faults,
    cluster: { nodes } as Cluster,
  });
  return `${found.kind}: ${found.kind === 'ok' ? found.about : found.because}`;
}

test('a region that serves up to its limits passes', async () => {
  expect(await result({})).toBe(
    'ok: 8 responses, 5 of them in the cut; up to 22000 ms old, and 10000 ms where 10000 ms are allowed',
  );
});

test('unacknowledged and concurrent changes prove no age', async () => {
  const { output: _, ...revocation } = at(1, { kind: 'revoke', token: 'valid' });
  const slow = { ...at(51, { kind: 'write', rule: 'strict' }, { version: 3 }), returnedAt: 53_000 };
  expect(await result({ lost: { ...revocation, outcome: 'maybe' }, slow })).toMatch(/^ok/);
});

test.each([
  [
    'a read after the limit',
    at(21, read('short'), aged(9)),
    '11000 ms old, but 10000 ms are allowed',
  ],
  ['old data after the heal', at(60, read('short'), aged(1)), '49000 ms old, but 10000 ms'],
  ['old data outside an outage', at(13, read('long'), { version: 1, ageMs: 900 }), 'but 1000 ms'],
  ['old data of a mount without a rule', at(60, read('strict'), { version: 1 }), 'but 0 ms'],
  [
    'a revoked token with current data',
    at(60, read('long', 'leaked'), { version: 2, ageMs: 1 }),
    'revoked token from state that was 48000 ms old',
  ],
  ['an age that a restart has reset', at(30, read('long'), aged(3)), 'but reported 3000 ms'],
  ['a login without an age', at(30, program('login'), { outage: true }), 'reported no age'],
  ['a reported age above the limit', at(19, read('short'), aged(12)), '12000 ms old, but 10000'],
  ['a wrong plaintext', at(33, program('decrypt'), { kind: 'garbled' }), 'decrypted a message'],
  [
    'a denial before the revocation',
    at(5, read('long', 'leaked'), { kind: 'denied' }),
    'denied valid',
  ],
])('%s is a violation', async (_, extra, reason) => {
  expect(await result({ extra })).toMatch(new RegExp(`^violation: .*${reason}`));
});

test.each([
  ['writeLong', 'used the long outage limit'],
  ['short', 'used the short outage limit'],
  ['expired', 'refused a read'],
  ['login', 'let a program'],
  ['read', 'let a program'],
  ['decrypt', 'let a program'],
  ['leaked', 'accepted a token'],
  ['denied', 'denied the revoked token'],
  ['shortAgain', 'served every mount'],
])('a history without the step "%s" proves nothing', async (name, reason) => {
  expect(await result({ [name]: undefined })).toMatch(new RegExp(`^undecided: .*${reason}`));
});

test('a region that stops serving before the heal does not pass', async () => {
  const extra = at(40, program('login'), { kind: 'refused' });
  expect(await result({ extra })).toMatch(/^undecided: .*until the heal/);
});

test('a run needs a complete cut, and a restart during it', async () => {
  expect(await result({}, [cut, { ...kill, effectiveAt: 5_000 }])).toMatch(
    /^undecided: .*restarted/,
  );
  for (const partial of [
    { ...cut, parameters: { ...parameters, flapping: 500 } },
    { ...cut, nodes: [node, 'voter-1'] },
    { ...cut, error: 'failed' },
  ])
    expect(await result({}, [partial, kill])).toMatch(/^undecided: .*no replica was cut off/);
});
