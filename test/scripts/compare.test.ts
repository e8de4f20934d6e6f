import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { auditDifferences, Marks, marked } from '../../scripts/compare/search/audit-marks.ts';
import { bodies } from '../../scripts/compare/search/declared-fields.ts';
import {
  compareObservations,
  groupKey,
  type Observation,
  seconds,
} from '../../scripts/compare/search/observations.ts';
import { caseOf, dropItems, shrink } from '../../scripts/compare/search/shrink.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const base = { label: 'a', about: {}, sent: 1 };
const verdict = (ok: boolean, message = '', isProbe = false): Observation => ({
  ...base,
  kind: 'verdict',
  ok,
  message,
  isProbe,
});
const value = (observed: unknown): Observation => ({ ...base, kind: 'value', value: observed });
const compare = (ours: Observation[], vault: Observation[], elapsedMs = 0) =>
  compareObservations(ours, vault, elapsedMs).differences;

describe('the comparison of two sides', () => {
  it('names each field that differs, and ignores the wording of refusals', () => {
    const ours = [verdict(false, 'no'), value({ a: { b: 1, c: [1, 2] }, d: '1', e: 1 })];
    const vault = [verdict(false, 'never'), value({ e: 1, a: { b: 1, c: [2, 1] }, d: 1, f: null })];
    expect(compare(ours, vault).map(({ at }) => at)).toEqual(['a.c', 'd', 'f']);
  });

  it('ends at a differing verdict, unless that request was a probe', () => {
    const found = (isProbe: boolean) =>
      compare(
        [verdict(true, '', isProbe), value(1), verdict(false)],
        [verdict(false, '', isProbe), verdict(true)],
      ).map(({ direction }) => direction);
    expect(found(false)).toEqual(['we allow']);
    expect(found(true)).toEqual(['we allow', 'we refuse']);
  });

  it('reports an observation that one side lacks, and a failure of both sides', () => {
    const failure: Observation = { ...base, kind: 'failure', message: 'no mount' };
    expect(compare([value(1)], [])).toHaveLength(1);
    expect(compare([], [value(1)])).toHaveLength(1);
    expect(compare([failure], [failure])).toMatchObject([{ message: 'no mount' }]);
  });

  it.each([
    [600, 598, 0, 0],
    [600, 590, 0, 1],
    [600, 590, 9000, 0],
    [0, 1, 9000, 1],
  ])('finds in %i and %i seconds, after %i ms, %i differences', (ours, vault, elapsedMs, count) => {
    const lifetime = (time: number) => [value({ list: [{ ttl: seconds(time) }] })];
    expect(compare(lifetime(ours), lifetime(vault), elapsedMs)).toHaveLength(count);
  });

  it('groups refusals by their reason, without the values in it', () => {
    const messages = [
      'name "a b" is not allowed',
      'name x.example is not allowed',
      'ttl is too long',
    ];
    const keys = messages.flatMap((message) =>
      compare([verdict(false, message)], [verdict(true)]).map(groupKey),
    );
    expect(keys.map((key) => keys.indexOf(key))).toEqual([0, 0, 2]);
  });
});

describe('shrinking', () => {
  const SEED = 2;
  const cases = fc.array(fc.nat(100), { minLength: 1, maxLength: 30, size: 'max' });
  const find = async (input: number[]) => (input.some((item) => item >= 50) ? input : undefined);

  it('finds the smallest case that has the difference', async () => {
    expect(caseOf(cases, SEED).length).toBeGreaterThan(5);
    expect(await shrink(cases, SEED, Infinity, find)).toEqual([50]);
  });

  it("returns the seed's own case if there is no time, and nothing if the difference doesn't repeat", async () => {
    expect(await shrink(cases, SEED, 0, find)).toEqual(caseOf(cases, SEED));
    expect(await shrink(cases, SEED, Infinity, async () => undefined)).toBeUndefined();
  });

  it('drops the items that the difference does not need, at any depth', async () => {
    const input = { steps: [[1, 2], [3, 7, 4], [5], [6, 9], [8]] };
    await dropItems(input, async () => [7, 9].every((item) => input.steps.flat().includes(item)));
    expect(input).toEqual({ steps: [[7], [9]] });
  });
});

it('bodies have every declared field, and a name that is not declared is an error', () => {
  const declared = { a: { type: 'boolean' }, b: { description: '"x" or "y"' }, c: {}, d: {} };
  const drawn = fc.sample(bodies(declared, { values: { c: fc.constant(7) }, without: ['d'] }), {
    seed: 1,
  });
  const members = new Set(drawn.flatMap((body) => Object.entries(body).map(String)));
  expect([...members].sort()).toEqual(['a,false', 'a,true', 'b,x', 'b,y', 'c,7']);
  expect(() => bodies(declared, { without: ['e'] })).toThrow('Not declared: e');
});

it('marked values are found in an audit log, also in a path, in base64 and in PEM', async () => {
  const folder = temporaryFolder();
  const key = `-----BEGIN KEY-----\n${'Ab1'.repeat(20)}\nxyz\n-----END KEY-----`;
  const marks = new Marks();
  marks.add('key', key);
  marks.add('token', 'hvs.notInTheLog123');
  const record = {
    path: `a/${marked('name')}`,
    text: btoa(marked('text')),
    key,
    meta: marked('meta'),
  };
  writeFileSync(join(folder, 'log'), `${JSON.stringify(record)}\n`);
  const found = await marks.findIn([join(folder, 'log')]);
  const inVault = new Map([['meta', '']]);
  expect(auditDifferences(found, inVault).map(({ at }) => at)).toEqual(['name', 'text', 'key']);
});
