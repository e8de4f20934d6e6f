import { expect, it } from 'vitest';
import { StrongroomError } from '../../src/lib/index.ts';
import { run } from './fake-io.ts';

const tokens = Array.from({ length: 1_000 }, (_, at) => ({
  kind: 'token',
  name: at < 990 ? 'token-ci' : `token-${at}`,
  id: `accessor-${at}`,
  policies: ['app', 'default'],
}));
const rule = { path: 'secret/data/app/*', capabilities: ['read'] };
const app = { kind: 'policy', name: 'app', policies: ['app'], grants: [rule] };
const bob = { kind: 'role', name: 'bob', id: 'auth/people', policies: ['app'] };

it('a thousand tokens with the same rights are one row of "policy breadth"', async () => {
  const { out, calls } = await run(['policy', 'breadth'], {
    'why.breadth': { holders: [app, bob, ...tokens] },
  });
  expect(calls[0]?.[1]).toMatchObject({ brief: true });
  expect(out.split('\n').length).toBeLessThan(20);
  expect(out).toMatch(/app +secret\/data\/app\/\* +read/);
  expect(out).toMatch(/role +app +1 +bob \(auth\/people\)/);
  expect(out).toMatch(/token +app, default +1000 +token-ci \(990 times\), .* and 6 more/);
});

it('"policy breadth NAME" lists the rights of one of them path by path', async () => {
  const ana = { kind: 'entity', name: 'ana', id: '1', policies: ['app'], grants: [rule] };
  const { out, calls } = await run(['policy', 'breadth', 'ana'], {
    'why.breadth': { holders: [ana] },
  });
  expect(calls[0]?.[1]).toMatchObject({ who: 'ana', brief: false });
  expect(out).toMatch(/ana +secret\/data\/app\/\* +read/);
  const nobody = await run(['policy', 'breadth', 'anna'], { 'why.breadth': { holders: [] } });
  expect(nobody.err).toContain('no policy, person, group, role or token has this name');
});

it('"who-can" has the same rows, and lists each token for programs', async () => {
  const answers = {
    'why.whoCan': { holders: [app, bob, ...tokens], path: 'secret/data/app/db' },
  };
  const { out, calls } = await run(['who-can', 'read', 'secret/app/db'], answers);
  expect(calls.at(-1)?.[1]).toMatchObject({ path: 'secret/app/db' });
  expect(out.split('\n')).toHaveLength(6);
  const { out: json } = await run(['who-can', 'read', 'secret/app', '--format=json'], answers);
  expect(JSON.parse(json)).toMatchObject({ path: 'secret/data/app/db' });
  expect(JSON.parse(json).holders).toHaveLength(1_002);
});

it('a member that is not found for a group is named', async () => {
  const missing = new StrongroomError('kv.not-found', 'Cannot find it: it does not exist here');
  const { err } = await run(['group', 'write', 'dba', '--member', 'bob'], {
    'identity.getEntity': missing,
  });
  expect(err).toContain('Cannot find the entity "bob"');
});
