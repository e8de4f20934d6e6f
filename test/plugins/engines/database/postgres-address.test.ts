import { describe, expect, it } from 'vitest';
import { readAddress as readStored } from '../../../../src/plugins/engines/database/postgresql/address.ts';
import { postgresql } from '../../../../src/plugins/engines/database/postgresql/postgresql.ts';
import { urlToStore } from '../../../../src/plugins/engines/database/postgresql/written-address.ts';
import { detailsOf } from './details.ts';

const read = (text: string) => postgresql.read(detailsOf(text));
const withoutPassword = (text: string) => read(text).details.connectionUrl;
const toStore = (text: string) => urlToStore(read(text).details, 'ana');
const readAddress = (text: string) => ({
  ...readStored(detailsOf(toStore(text))),
  login: read(text).login,
});
const here = { hosts: [{ host: 'db.example', port: 5432 }], database: 'app', sslmode: 'disable' };

describe('the address of a PostgreSQL', () => {
  it.each([
    ['postgresql://{{username}}:{{password}}@db.example:5432/app?sslmode=disable'],
    ['postgres://{{username}}:{{password}}@db.example/app?sslmode=disable'],
    [
      'host=db.example port=5432 user={{username}} password={{password}} dbname=app sslmode=disable',
    ],
    ["host = 'db.example' dbname='app' sslmode=disable user='{{username}}'"],
  ])('is understood as %s', (text) => {
    expect(readAddress(text)).toMatchObject({ ...here, login: {} });
  });

  it.each([
    ['postgresql://db.example/app', 'verify-full'],
    ['postgresql://localhost,db.example/app', 'verify-full'],
    ['postgresql://db.example/app?sslmode=prefer', 'prefer'],
    ['postgresql://db.example/app?sslmode=', 'verify-full'],
    ['postgresql://localhost/app?host=db.example', 'verify-full'],
    ['postgresql://localhost/app?sslrootcert=system', 'verify-full'],
    ['postgresql://127.0.0.1/app', 'prefer'],
    ['host=/run/postgresql', 'prefer'],
  ])('%s has the sslmode %s', (text, sslmode) => {
    expect(readAddress(text).sslmode).toBe(sslmode);
  });

  it.each([
    ['postgresql://a/app?port=1', 'postgresql://a:1/app', { hosts: [{ host: 'a', port: 5432 }] }],
    ['postgresql://a/app?dbname=b', 'postgresql://a:5432/b', { database: 'app' }],
    ['postgresql://a/app?options=b+c', 'postgresql://a:5432/app?options=b%20c', { options: 'b+c' }],
    ['host=a', 'host=a dbname=ana port=5432', { database: 'postgres' }],
  ])(
    '%s is stored as %s, and keeps its meaning if an earlier release has stored it',
    (text, stored, earlier) => {
      expect(toStore(text)).toBe(stored);
      expect(readStored(detailsOf(text))).toMatchObject(earlier);
    },
  );

  it('may have several hosts, and addresses with colons', () => {
    const { hosts } = readAddress('postgresql://{{username}}:{{password}}@a:1,b,[::1]:3/app');
    expect(hosts).toEqual([
      { host: 'a', port: 1 },
      { host: 'b', port: 1 },
      { host: '::1', port: 3 },
    ]);
  });

  it('yields the login that it contains, and is shown without its password', () => {
    const text = 'postgresql://ana:p%40ss/w@rd@db.example/app';
    expect(readAddress('postgresql://ana:p%40ss@db.example/app').login).toEqual({
      username: 'ana',
      password: 'p@ss',
    });
    expect(withoutPassword('postgresql://ana:p%40ss@db.example/app')).toBe(
      'postgresql://ana:*****@db.example/app',
    );
    expect(withoutPassword("host=a password=it's")).toBe('host=a password=*****');
    expect(withoutPassword(text)).not.toContain('p%40ss');
    expect(withoutPassword('postgresql://{{username}}:{{password}}@a/b')).toContain('{{password}}');
  });

  it.each([
    ['', 'missing'],
    ['postgresql://a:b%zz@c/d', 'unescaped "%"'],
    ['host=a sslmode=maybe', 'sslmode must be one of'],
    ['postgresql://a/b?sslrootcert=/etc/ca.pem', 'put the PEM contents'],
    ["host=a password='it''s'", 'connection_url must look like'],
    ['postgresql://ana:1/b@c/d', 'host is unclear'],
    ['nonsense', 'connection_url must look like'],
    ['host=a port=99999', 'port'],
  ])('is refused as %j, without being quoted', (text, why) => {
    expect(() => readAddress(text)).toThrow(why);
  });
});
