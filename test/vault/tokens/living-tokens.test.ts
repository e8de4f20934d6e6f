import { expect, it } from 'vitest';
import { storedTokens } from '../../harness/stored-tokens.ts';
import { startVault } from '../../harness/vault.ts';

const MINUTE = 60_000;

it('lists show no expired token, even while its record waits to be removed', async () => {
  await using v = await startVault();
  const made = async (request: object, token = v.rootToken) => {
    const answer = await v.call('token.create', { policies: ['default'], ...request }, { token });
    return { token: answer.token, accessor: answer.accessor };
  };
  const first = (await v.call('token.lookupSelf')).accessor;
  const living = [first];
  const parent = await made({ ttlMs: MINUTE, policies: ['root'] });
  await made({ ttlMs: 60 * MINUTE }, parent.token);
  const revoked = await made({});
  for (let at = 0; at < 12; at++) {
    await made({ ttlMs: MINUTE });
    if (at % 3 === 0) living.push((await made({ ttlMs: 60 * MINUTE })).accessor);
  }
  await v.call('token.revoke', { token: revoked.token });
  v.clock.advance(2 * MINUTE);

  const pages: (readonly string[])[] = [];
  for (let more = true; more; ) {
    const after = pages.at(-1)?.at(-1) ?? '';
    const page = await v.call('token.listAccessors', { after, limit: 2 });
    pages.push(page.accessors);
    more = page.more === true;
  }
  expect(pages.flat()).toEqual([...living].sort());
  expect(pages.slice(0, -1).every(({ length }) => length === 2)).toBe(true);
  const { keys } = await v.call('lease.list', { prefix: 'auth/token/create' });
  // The first one was created elsewhere.
  expect(keys).toHaveLength(living.length - 1);
  // Nothing has been deleted yet.
  expect(await storedTokens(v)).toBe(living.length + 15);
});
