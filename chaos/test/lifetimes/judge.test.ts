import { expect, it } from 'vitest';
import { type History, judge } from '../../lifetimes/judge.ts';
import type { ConsumerFault, Credential, Lifetimes } from '../../lifetimes/plan.ts';

const DAY = 86_400;
const quiet: History = {
  name: 'agent',
  lifetimes: {
    token: { type: 'service', ttl: 3_600, max: DAY, explicitMax: 0 },
    lease: { ttl: 15, max: 30 },
    'long-lease': { ttl: DAY, max: DAY },
    certificate: 50,
    static: { period: 50, accounts: 2 },
  },
  durationMs: 80_000,
  faults: [],
  outages: [],
  stalls: [],
  refusals: [],
  unproven: [],
  counts: { token: 1, lease: 3, 'long-lease': 1, certificate: 2, start: 5 },
  leftOver: [],
  hasExited: false,
};

type Change = Partial<History>;
type Case = readonly [string, ...Change[]];
const period = (from: number, to: number) => ({ fromMs: from * 1_000, toMs: to * 1_000 });
const refused = (credential: Credential, from: number, to: number): Change => ({
  refusals: [{ credential, reason: 'refused', ...period(from, to) }],
});
const fault = (kind: ConsumerFault, at: number): Change => ({
  faults: [{ kind, ...period(at, at) }],
});
const outage = (from: number, to: number): Change => ({ outages: [period(from, to)] });
const stalls = (...times: number[]): Change => ({ stalls: times.map((at) => period(at, at + 1)) });
const caused = (counts: Partial<History['counts']>): Change => ({
  counts: { ...quiet.counts, ...counts },
});
const living = (lifetimes: Partial<Lifetimes>): Change => ({
  lifetimes: { ...quiet.lifetimes, ...lifetimes },
});
const token = (type: Lifetimes['token']['type'], explicitMax = 0) =>
  living({ token: { type, ttl: 15, max: 30, explicitMax } });
const oneAccount = living({ static: { period: 50, accounts: 1 } });
const kindOf = (changes: readonly Change[]) =>
  judge(Object.assign({ ...quiet }, ...changes) as History).kind;

it.each<Case>([
  ['one refusal without a cause', refused('lease', 30, 30)],
  ['an expired certificate', refused('certificate', 50, 51)],
  ['an account that ended with its token', token('service'), refused('long-lease', 30, 80)],
  ['a refusal before the revocation', fault('revoke-lease', 10), refused('lease', 9, 12)],
  [
    'a refusal after another lease was revoked',
    fault('revoke-lease', 10),
    refused('long-lease', 11, 12),
  ],
  [
    'a revoked lease that is held for 31 s',
    fault('revoke-long-lease', 10),
    refused('long-lease', 10, 41),
  ],
  ['a long lease that a short outage ends', outage(10, 20), refused('long-lease', 15, 21)],
  ['a late recovery from an outage', outage(10, 20), refused('lease', 15, 36)],
  [
    "a refusal after a step of the consumer's clock",
    fault('step-own-clock', 10),
    refused('lease', 11, 12),
  ],
  ['a refusal of alternating accounts', fault('rotate', 10), refused('static', 10, 11)],
  ['a rotated password that is held for 6 s', oneAccount, refused('static', 50, 56)],
  ['three accounts instead of one', caused({ 'long-lease': 3 })],
  ['seven accounts instead of three', caused({ lease: 7 })],
  ['five certificates instead of two', caused({ certificate: 5 })],
  ['eleven starts instead of five', caused({ start: 11 })],
  ['new logins with a periodic token', token('periodic'), caused({ token: 3 })],
  ['a flood on a stalled machine', stalls(...Array(40).keys()), caused({ lease: 40 })],
  ['a refusal that outlasts several stalls', stalls(29, 35, 41, 47), refused('lease', 30, 50)],
  ['two accounts for each batch token', token('batch'), caused({ lease: 14 })],
  ['a leftover', { leftOver: ['a token'] }],
  ['a consumer that exits', { hasExited: true }],
])('the judge rejects %s', (_, ...changes) => {
  expect(kindOf(changes as Partial<History>[])).toBe('violation');
});

it.each<Case>([
  ['twice what is needed', caused({ token: 2, lease: 6, certificate: 4, start: 10 })],
  [
    'a revoked token that is held for 30 s',
    fault('revoke-token', 10),
    refused('long-lease', 10, 40),
  ],
  [
    'a replacement that an outage delays',
    fault('revoke-token', 10),
    outage(35, 45),
    refused('long-lease', 10, 50),
  ],
  ['a short lease that expires in an outage', outage(10, 20), refused('lease', 15, 35)],
  ['a moment after the rotation of a single account', oneAccount, refused('static', 50, 52)],
  [
    'new logins at the explicit maximum',
    token('periodic', 30),
    caused({ token: 6, 'long-lease': 6 }),
  ],
  ['a login for each batch token', token('batch'), caused({ token: 12 })],
  [
    "a revoked lease until Vault's agent renews it",
    { name: 'vault-agent' },
    fault('revoke-long-lease', 10),
    refused('long-lease', 10, 80),
  ],
  [
    "two accounts for each batch token of Vault's proxy",
    { name: 'vault-proxy' },
    token('batch'),
    caused({ lease: 14 }),
  ],
  ['a stall without an effect', stalls(29)],
])('the judge accepts %s', (_, ...changes) => {
  expect(kindOf(changes as Partial<History>[])).toBe('passed');
});

it('a credential that was hardly tried is undecided', () => {
  expect(kindOf([{ unproven: ['lease'] }])).toBe('undecided');
});

it('a leftover in a database that hardly answered is undecided', () => {
  expect(kindOf([{ unproven: ['lease'], leftOver: ['an account'] }])).toBe('undecided');
});

it('a refusal that only a stall explains is undecided', () => {
  expect(kindOf([stalls(29), refused('lease', 30, 32)])).toBe('undecided');
});
