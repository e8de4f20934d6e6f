import { afterEach, beforeEach, expect, it } from 'vitest';
import { defineOperation, type Plugin, revision } from '../../../../src/vault/index.ts';
import { NEEDS_WRITE } from '../../../../src/vault/plugin/operations/operation-run.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

const VISIT = 1;

/** Returns the time of a caller's first visit, and records it if this is the first. */
const visits: Plugin = {
  kind: 'secrets',
  type: 'visits',
  about: 'Remembers who was here.',
  records: { visit: { number: VISIT, inRestore: 'data' } },
  operations: [
    defineOperation({
      name: 'visits.since',
      summary: 'Since when somebody is known',
      pathTemplate: '{mount}/since/{name}',
      capability: 'create-or-update',
      engine: 'visits',
      exists: (storage, mount, { name }) => storage.has(mount.area(VISIT), [name]),
      request: {
        mount: { type: 'string', about: 'Where the engine is mounted' },
        name: { type: 'string', about: 'Who' },
      },
      response: { revision, text: { type: 'string', about: 'What is known' } },
      run: {
        kind: 'read',
        handle({ storage, mount }, { name }) {
          const known = storage.get(mount.area(VISIT), [name]);
          return known === undefined ? NEEDS_WRITE : { text: Buffer.from(known).toString() };
        },
        write({ storage, mount }, { name }) {
          storage.put(mount.area(VISIT), [name], Buffer.from('known'));
          return { text: 'new' };
        },
      },
    }),
  ],
};

let v: VaultFixture;
const ask = { mount: 'visits', name: 'ann' };

beforeEach(async () => {
  v = await startVault({ plugins: [visits] });
  await v.call('namespace.mount', { path: 'visits', type: 'visits' });
});
afterEach(() => v[Symbol.asyncDispose]());

it('a read that has to write runs as a write, and is a read from then on', async () => {
  const before = v.proposals.length;
  expect(await v.call('visits.since', ask)).toMatchObject({ text: 'new' });
  expect(v.proposals.length).toBe(before + 1);
  expect(await v.call('visits.since', ask)).toMatchObject({ text: 'known' });
  expect(v.proposals.length).toBe(before + 1);
});

it('a read that has to write is audited once', async () => {
  const before = v.audit.length;
  await v.call('visits.since', ask);
  expect(v.audit.slice(before).map(({ type }) => type)).toEqual(['request', 'response']);
});

it('a follower has the leader write, and answers what it can itself', async () => {
  await v.call('visits.since', ask);
  v.set.leader = false;
  expect(await v.call('visits.since', ask)).toMatchObject({ text: 'known' });
  expect(v.forwarded).toEqual([]);
  await v.call('visits.since', { ...ask, name: 'bob' });
  expect(v.forwarded).toMatchObject([{ operation: 'visits.since', needsWrite: true }]);
});

it('the leader writes for another node, even if it would only have read itself', async () => {
  await v.call('visits.since', ask);
  expect(await v.call('visits.since', ask, { needsWrite: true })).toMatchObject({ text: 'new' });
});

it('nothing is created for a caller who may not create', async () => {
  const token = await v.tokenWith('path "visits/since/*" { capabilities = ["update"] }');
  expect(await v.codeOf('visits.since', ask, { token })).toBe('auth.permission-denied');
  await v.call('visits.since', ask);
  expect(await v.call('visits.since', ask, { token })).toMatchObject({ text: 'known' });
});

it('a token with one use is enough', async () => {
  const token = await v.tokenWith('path "visits/*" { capabilities = ["create", "update"] }', {
    numUses: 1,
  });
  expect(await v.call('visits.since', ask, { token })).toMatchObject({ text: 'new' });
});
