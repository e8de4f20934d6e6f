import { describe, expect, it } from 'vitest';
import type { Details } from '../../../../../src/plugins/engines/database/connection-fields.ts';
import { aclRules } from '../../../../../src/plugins/engines/database/redis/acl-rules.ts';
import { readAddress as readStored } from '../../../../../src/plugins/engines/database/redis/address.ts';
import { redis } from '../../../../../src/plugins/engines/database/redis/redis.ts';
import { detailsOf } from '../details.ts';

const details = (given: Partial<Details>) => detailsOf('', given);
const readAddress = (given: Details) => ({ ...readStored(given), login: redis.read(given).login });
const withoutPassword = (text: string) => redis.read(detailsOf(text)).details.connectionUrl;
const a = { host: 'a', port: 6379 };

describe('an address of Redis', () => {
  it.each([
    [{ host: 'a' }, { nodes: [a], isEncrypted: true, login: {} }],
    [{ host: 'localhost' }, { isEncrypted: false }],
    [
      { host: 'a, b:7000,[::1]', port: 6380, tls: true },
      {
        nodes: [
          { host: 'a', port: 6380 },
          { host: 'b', port: 7000 },
          { host: '::1', port: 6380 },
        ],
        isEncrypted: true,
      },
    ],
    [
      { connectionUrl: 'rediss://{{username}}:{{password}}@a,b:1/' },
      {
        nodes: [a, { host: 'b', port: 1 }],
        isEncrypted: true,
        login: {},
      },
    ],
    [{ connectionUrl: 'redis://u:p%40%2Fss@a' }, { login: { username: 'u', password: 'p@/ss' } }],
  ])('%j is read', (given, expected) => {
    expect(readAddress(details(given))).toMatchObject(expected);
  });

  it.each([
    {},
    { host: 'a:b' },
    { host: 'a,' },
    { connectionUrl: 'http://secret@a' },
    { host: 'a', connectionUrl: 'redis://a' },
  ])('%j is refused', (given) => {
    expect(() => readAddress(details(given))).toThrow(/^(?!.*secret)/);
  });

  it('is shown without its password', () => {
    expect(withoutPassword('redis://u:p@a')).toBe('redis://u:*****@a');
    expect(withoutPassword('redis://{{username}}:{{password}}@a')).toContain('{{password}}');
  });
});

describe('rules of a login', () => {
  it('are those of the role, in any notation', () => {
    for (const given of [['["~a", "+get"]'], ['~a +get'], ['~a', '+get'], ['~a\n  +get ']])
      expect(aclRules(given, 'u')).toEqual(['~a', '+get']);
    expect(aclRules([], 'u')).toEqual(['~*', '+@read']);
  });

  it('insert a name literally, and nothing else', () => {
    expect(aclRules(['~{{ name }}:*'], 'a*[b]')).toEqual(['~a\\*\\[b\\]:*']);
    expect(() => aclRules(['~{{password}}'], 'u')).toThrow('is unknown');
    for (const rule of ['nopass', 'RESET', '>secret', '#aa', 'off'])
      expect(() => aclRules([rule], 'u')).toThrow(/^(?!.*secret).*the vault sets the password/);
  });
});
