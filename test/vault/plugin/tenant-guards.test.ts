import { expect, it } from 'vitest';
import { isOutsideOnlyAfter, type WriteContext } from '../../../src/vault/index.ts';

const OPERATOR = '';
const TENANT = 'team';
const ORDINARY = 'ldaps://directory.team.example';

function isGuarded(
  author: string,
  request: { readonly url?: string },
  before?: { readonly url: string; readonly isOutsideOnly?: boolean },
) {
  const c = { namespace: { path: TENANT }, caller: { namespace: { path: author } } };
  const after = { url: 'ldap://127.0.0.1', ...before, ...request };
  return isOutsideOnlyAfter(c as WriteContext, { addresses: ['url'], request, before, after });
}

it.each([
  'ldap://127.1',
  'https://LOCALHOST:8443/keys',
  'https://[::1]',
  '::1:5432',
  '/run/postgresql:5432',
  `${ORDINARY}, ldap://localhost`,
])("the operator's exception for %s survives a tenant's other changes", (url) => {
  expect(isGuarded(OPERATOR, { url })).toBe(false);
  expect(isGuarded(TENANT, {}, { url, isOutsideOnly: false })).toBe(false);
});

it.each([
  ORDINARY,
  'https://192.0.2.1',
  'https://localhost@team.example',
  'https://127.0.0.1.team.example',
  'https://team.example/a,localhost',
  'https://team.example/a,https://localhost',
])('the operator grants no exception by sending %s', (url) => {
  expect(isGuarded(OPERATOR, { url })).toBe(true);
  expect(isGuarded(OPERATOR, { url }, { url, isOutsideOnly: true })).toBe(true);
  expect(isGuarded(OPERATOR, { url }, { url: 'localhost', isOutsideOnly: false })).toBe(true);
});

it('a default address gets no exception', () => {
  expect(isGuarded(OPERATOR, {})).toBe(true);
  expect(isGuarded(OPERATOR, { url: '' })).toBe(true);
});

it("an earlier release's exception for a name lasts until a tenant writes the settings", () => {
  const before = { url: ORDINARY, isOutsideOnly: false };
  expect(isGuarded(OPERATOR, { url: ORDINARY }, before)).toBe(false);
  expect(isGuarded(TENANT, {}, before)).toBe(true);
});

it('a record from before the guard gets an exception only if the operator sends its address', () => {
  const before = { url: 'ldap://127.0.0.1' };
  expect(isGuarded(OPERATOR, {}, before)).toBe(true);
  expect(isGuarded(OPERATOR, before, before)).toBe(false);
});
