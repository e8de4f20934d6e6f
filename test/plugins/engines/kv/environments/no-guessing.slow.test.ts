import fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { StrongroomError } from '../../../../../src/lib/index.ts';
import { startVault, type VaultFixture } from '../../../../harness/vault.ts';
import { approvalFor, rule, secretsOf } from './shop.ts';

const ENVIRONMENTS = ['dev', 'staging', 'prod'] as const;
const FIELDS = ['cert', 'key'] as const;

/** What a policy says about one environment, and the fields whose values that lets the caller read. */
const ACCESS = {
  everything: [(at: string) => rule(`data/${at}`, 'create read update'), FIELDS],
  nothing: [() => '', []],
  denied: [(at: string) => rule(`data/${at}`, 'deny'), []],
  names: [(at: string) => rule(`subkeys/${at}`, 'read'), []],
  write: [(at: string) => rule(`data/${at}`, 'create update'), []],
  patch: [(at: string) => rule(`data/${at}`, 'create update patch'), []],
  approval: [(at: string) => rule(`data/${at}`, 'read update patch', approvalFor('read')), []],
  wrapped: [(at: string) => rule(`data/${at}`, 'read update patch', 'min_wrapping_ttl = 60'), []],
  certificate: [
    (at: string) =>
      rule(`data/${at}`, 'read update patch', 'readable_fields = ["cert"]') +
      rule(`subkeys/${at}`, 'read'),
    ['cert'],
  ],
} as const;

// There are so few values that a guess is often right.
const value = fc.constantFrom<unknown>('canary-1', 'canary-2', { nested: 'canary-1' });
const field = fc.option(fc.tuple(value, value), { freq: 8 });
const environment = fc.record({
  access: fc.oneof(
    fc.constant('everything' as const),
    fc.constantFrom(...(Object.keys(ACCESS) as (keyof typeof ACCESS)[])),
  ),
  marks: fc.constantFrom('-', '-', '-', 'key'),
  cert: field,
  key: field,
});
const example = fc.record({ dev: environment, staging: environment, prod: environment });
type Example = typeof example extends fc.Arbitrary<infer One> ? One : never;

let v: VaultFixture;
const { at, put, mark, diff, preview, planned } = secretsOf(() => v);
beforeAll(async () => {
  v = await startVault();
});
afterAll(() => v[Symbol.asyncDispose]());

/** Stores an example. Its two worlds differ only in values that the caller may not read. */
async function store(one: Example, world: 0 | 1): Promise<void> {
  for (const name of ENVIRONMENTS) {
    const { access, marks, ...values } = one[name];
    const readable: readonly string[] = ACCESS[access][1];
    const data = FIELDS.filter((f) => values[f] !== null).map(
      (f) => [f, values[f]?.[readable.includes(f) ? 0 : world]] as const,
    );
    await v.call('kv.deleteMetadata', at(`shop/${name}/app`));
    await put(`shop/${name}/app`, Object.fromEntries(data));
    await mark(`shop/${name}/app`, marks);
  }
}

/** Every response and error that a caller gets from comparing, previewing, promoting and guessing an action. */
async function observed(token: string): Promise<string> {
  const seen: unknown[] = [];
  const note = (call: Promise<object>) =>
    call.then(
      (response) => seen.push({ ...response, revision: 0 }),
      (error: unknown) => {
        if (!(error instanceof StrongroomError)) throw error;
        seen.push(error.code, error.message.replace(/strongroom why \S+/, ''));
      },
    );
  for (const namesOnly of [false, true]) await note(diff('shop/', token, namesOnly));
  for (const source of ENVIRONMENTS)
    for (const target of ENVIRONMENTS.filter((name) => name !== source)) {
      const [from, to] = [`shop/${source}/`, `shop/${target}/`];
      for (const prune of [false, true]) await note(preview(from, to, token, prune));
      const request = await planned(from, to, token);
      for (const action of ['change', 'overwrite', 'add']) {
        const fields = [{ name: 'key', action }];
        const secrets = request.secrets.map((secret) => ({ ...secret, fields }));
        await note(v.call('kv.promote', { ...request, secrets }, { token }));
      }
    }
  await note(diff('shop/', token));
  return JSON.stringify(seen);
}

it('no response contains a value, or depends on one that the caller may not read', async () => {
  let all = '';
  const holds = fc.asyncProperty(example, async (one) => {
    const rules = ENVIRONMENTS.map((name) => ACCESS[one[name].access][0](`shop/${name}/*`));
    const token = await v.tokenWith(rule('metadata/*', 'list') + rules.join(''));
    await store(one, 0);
    const first = await observed(token);
    await store(one, 1);
    expect(await observed(token)).toBe(first);
    expect(first).not.toContain('canary');
    all += first;
  });
  await fc.assert(holds, { numRuns: 80 });
  // The examples reach each kind of result.
  for (const word of ['same', 'different', 'unknown', 'own', 'change', 'overwrite', 'promoted'])
    expect(all).toContain(`"${word}"`);
  expect(JSON.stringify(v.audit)).not.toContain('canary');
}, 120_000);
