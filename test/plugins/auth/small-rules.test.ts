import { describe, expect, it } from 'vitest';
import { callerFrom, needsPath } from '../../../src/plugins/auth/aws/principal.ts';
import { sentHeaders } from '../../../src/plugins/auth/aws/sent-headers.ts';
import { areWithin } from '../../../src/plugins/auth/bound-addresses.ts';
import { responderAt } from '../../../src/plugins/auth/cert/status.ts';
import { isClosed } from '../../../src/plugins/auth/ldap/closed-accounts.ts';
import { namesLike } from '../../../src/plugins/auth/names.ts';
import { isJoseError } from '../../../src/plugins/auth/outside/jose-errors.ts';
import { addressNamedBy } from '../../../src/plugins/auth/outside/request-json.ts';

it('a network is within itself, but not within one of its halves', () => {
  expect(areWithin(['192.0.2.0/24'], ['192.0.2.0/24'])).toBe(true);
  expect(areWithin(['192.0.2.0/25'], ['192.0.2.0/24'])).toBe(false);
});

it('an IPv4 network is within its mapped form, but not within all of IPv6', () => {
  expect(areWithin(['::/0', '::ffff:192.0.2.0/120'], ['192.0.2.0/24', '::1'])).toBe(true);
  expect(areWithin(['::/0', '10.0.0.0/8'], ['192.0.2.0/24'])).toBe(false);
});

it('"." and ".." are never names', () => {
  const form = namesLike(/^[a-z.]+$/, 'letters and dots');
  expect(['.', '..', 'a.b', 'A'].map((name) => form.isName(name))).toEqual([
    false,
    false,
    true,
    false,
  ]);
});

it('a responder has an HTTP address without credentials', () => {
  for (const address of ['a', 'ftp://a.example', 'http://b@a.example', 'http://:c@a.example'])
    expect(responderAt(address)).toBeUndefined();
  expect(responderAt('http://a.example')?.host).toBe('a.example');
});

it('an answer that came over TLS cannot name an address without TLS', () => {
  expect(addressNamedBy('https://a.example', 'http://127.0.0.1')).toBeUndefined();
  expect(addressNamedBy('http://127.0.0.1', 'http://127.0.0.1')).toBeDefined();
  expect(addressNamedBy('https://a.example', 'https://b.example')).toBeDefined();
});

it('only an error with a code of the JOSE library counts as its error', () => {
  const code = 'ERR_JWT_EXPIRED';
  const withCode = (value: unknown) => Object.assign(new Error('Failed'), { code: value });
  expect(isJoseError(withCode(code))).toBe(true);
  for (const other of [undefined, { code }, new Error(code), withCode([code]), withCode('EIO')])
    expect(isJoseError(other)).toBe(false);
});

describe('an account in a directory is closed', () => {
  const nowMs = Date.UTC(2030, 0, 1);
  const closed = (attributes: object) => isClosed({ dn: 'cn=ana', ...attributes }, nowMs);

  it('if it is disabled or locked', () => {
    expect(closed({ userAccountControl: '512' })).toBe(false);
    expect(closed({ userAccountControl: '514' })).toBe(true);
    expect(closed({ nsAccountLock: 'TRUE' })).toBe(true);
  });

  it('from the moment at which it expires', () => {
    const ticks = (ms: number) => String(BigInt(ms - Date.UTC(1601, 0, 1)) * 10_000n);
    expect(closed({ accountExpires: ticks(nowMs) })).toBe(true);
    expect(closed({ accountExpires: ticks(nowMs + 1) })).toBe(false);
  });
});

describe('a caller from AWS', () => {
  const session = 'arn:aws:sts::123456789012:assumed-role/web/one';
  const id = 'AROA'.padEnd(21, 'X');

  it('is a role or a user, with a unique id', () => {
    expect(callerFrom(session, 'short')).toBeUndefined();
    expect(callerFrom('arn:aws:sts::123456789012:federated-user/ana', id)).toBeUndefined();
  });

  it('is looked up in IAM only if a pattern of its account depends on its path', () => {
    const caller = callerFrom(session, id);
    const needs = (pattern: string) =>
      caller && needsPath({ patterns: [pattern], ids: {} }, caller);
    expect(needs('arn:aws:iam::123456789012:role/team/*')).toBe(true);
    expect(needs('arn:aws:iam::123456789012:role/team/web')).toBe(false);
    expect(needs('arn:aws:iam::210987654321:role/team/*')).toBe(false);
  });

  it('may leave its headers empty, but not send something else', () => {
    expect([null, ''].map(sentHeaders)).toEqual(['', '']);
    expect(() => sentHeaders(7)).toThrow('must be a JSON object');
  });
});
