import { describe, expect, it } from 'vitest';
import {
  readAddress as readStored,
  withPlainTls,
} from '../../../../../src/plugins/engines/database/mysql/address.ts';
import { mysql } from '../../../../../src/plugins/engines/database/mysql/mysql.ts';
import { supportsTwoPasswords } from '../../../../../src/plugins/engines/database/mysql/server-version.ts';
import { detailsOf } from '../details.ts';

const withoutPassword = (text: string) => mysql.read(detailsOf(text)).details.connectionUrl;
const readAddress = (text: string) => ({
  ...readStored(withPlainTls(text)),
  login: mysql.read(detailsOf(text)).login,
});
const one = (host: string, port = 3306) => [{ host, port }];

describe('an address of MySQL', () => {
  it.each([
    [
      '{{username}}:{{password}}@tcp(db.example:3307)/',
      { hosts: one('db.example', 3307), login: {} },
    ],
    [
      '{{ username }}:{{ password }}@tcp(db.example)/app',
      { hosts: one('db.example'), database: 'app' },
    ],
    ['root:p@ss/w:rd@tcp(db)/', { login: { username: 'root', password: 'p@ss/w:rd' } }],
    ['tcp([::1]:3306)/?tls=true', { hosts: one('::1'), tls: 'true', login: {} }],
    ['u@/', { hosts: one('127.0.0.1'), login: { username: 'u' }, tls: 'preferred' }],
    ['tcp(a)/?tls=0', { tls: 'false' }],
    ['tcp(localhost)/?tls=false&tls=1', { tls: 'true' }],
    ['tcp(a)/?tls=Skip-Verify', { tls: 'skip-verify' }],
    ['tcp(a)/?tls=', { tls: 'true', isTlsImplied: true }],
    ['tcp(a:1,b)/', { hosts: [...one('a', 1), ...one('b')] }],
    ['u@unix(/run/mysqld/mysqld.sock)/app', { hosts: [{ socketPath: '/run/mysqld/mysqld.sock' }] }],
    [
      'tcp(a)/a%2Fb?parseTime=true&time_zone=%27UTC%27',
      { database: 'a/b', session: { time_zone: "'UTC'" } },
    ],
  ])('%s is read as by Go', (text, expected) => {
    expect(readAddress(text)).toMatchObject(expected);
  });

  it.each([
    '',
    'db.example',
    'mysql://u:secret@db/',
    'u:secret@tcp(a:0)/',
    'u:secret@tcp(a))/',
    'tcp(a)/?tls=own',
  ])('%j is refused without being quoted', (text) => {
    expect(() => readAddress(text)).toThrow(/^(?!.*secret).*(?:connection_url|tls)/);
  });

  it('is shown without its password', () => {
    expect(withoutPassword('root:p@ss/w:rd@tcp(db)/app')).toBe('root:*****@tcp(db)/app');
    const usual = '{{username}}:{{password}}@tcp(db)/';
    expect(withoutPassword(usual)).toBe(usual);
  });
});

it.each([
  ['8.0.36', true],
  ['8.0.14-cluster', true],
  ['9.1.0', true],
  ['8.4.3', true],
  ['8.0.13', false],
  ['5.7.44-log', false],
  ['10.11.6-MariaDB-0+deb12u1', false],
  ['odd', false],
])('%s lets an account have two passwords: %s', (version, expected) => {
  expect(supportsTwoPasswords(version)).toBe(expected);
});
