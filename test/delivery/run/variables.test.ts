import { describe, expect, it } from 'vitest';
import { environmentWith } from '../../../src/delivery/run/index.ts';
import { variablesOf } from '../../../src/delivery/run/variables.ts';
import { parseFieldLocation, parseSecretFields } from '../../../src/delivery/run/wanted.ts';

const whole = (text: string, more = {}) => {
  const place = parseSecretFields(text) ?? { mount: '', path: '' };
  return { ...place, prefix: '', isUpperCase: false, ...more };
};
const field = (text: string) => parseFieldLocation(text) ?? { mount: '', path: '', field: '' };
const db = { user: 'app', 'pass-word': 'secret', port: 5432, tags: ['a'], none: null };
const known = new Map<string, Readonly<Record<string, unknown>>>([['secret/db', db]]);

describe('the variables of a program', () => {
  it('are the fields of a secret, under names that shells accept', () => {
    const secrets = [whole('secret/db', { prefix: 'DB_', isUpperCase: true })];
    expect(variablesOf({ secrets, variables: {} }, known).values).toEqual({
      DB_USER: 'app',
      DB_PASS_WORD: 'secret',
      DB_PORT: '5432',
      DB_TAGS: '["a"]',
      DB_NONE: '',
    });
  });

  it('have one field of a secret if it is named with "#"', () => {
    const secrets = [whole('secret/db#port', { prefix: 'DB_' })];
    expect(variablesOf({ secrets, variables: {} }, known).values).toEqual({ DB_port: '5432' });
    const missing = { secrets: [whole('secret/db#prot')], variables: {} };
    expect(() => variablesOf(missing, known)).toThrow('it has user, pass-word, port');
  });

  it('come from the last secret that has them, and single fields take precedence', () => {
    const two = new Map([...known, ['secret/own', { user: 'me', port: 1 }]]);
    const secrets = [whole('secret/db'), whole('secret/own')];
    const variables = { port: field('secret/db#port') };
    const { values } = variablesOf({ secrets, variables }, two);
    expect(values).toMatchObject({ user: 'me', port: '5432' });
  });

  it('exclude those that change which code a program runs, unless they are named explicitly', () => {
    const fields = {
      PATH: '/tmp',
      LD_PRELOAD: 'x',
      NODE_OPTIONS: 'y',
      GIT_SSH_COMMAND: 'z',
      A: '1',
    };
    const risky = new Map([['secret/x', fields]]);
    const secrets = [whole('secret/x')];
    expect(variablesOf({ secrets, variables: {} }, risky)).toEqual({
      values: { A: '1' },
      refused: ['PATH', 'LD_PRELOAD', 'NODE_OPTIONS', 'GIT_SSH_COMMAND'],
    });
    const named = variablesOf({ secrets, variables: { PATH: field('secret/x#PATH') } }, risky);
    expect(named.values).toEqual({ A: '1', PATH: '/tmp' });
    expect(named.refused).not.toContain('PATH');
  });

  it.each([
    ['a zero byte', 'canary\0', 'it contains a zero byte'],
    ['too many bytes', 'canary'.repeat(30_000), 'it has 180004 bytes'],
  ])('cannot have %s, which is reported without the value', (_, value, why) => {
    const unfit = new Map([['secret/x', { v: value }]]);
    const tell = () => variablesOf({ secrets: [], variables: { V1: field('secret/x#v') } }, unfit);
    expect(tell).toThrow(why);
    expect(tell).toThrow('Cannot pass the field "v" of secret/x');
    expect(tell).not.toThrow('canary');
  });

  it('name a missing field, and two fields that would collide', () => {
    const missing = () =>
      variablesOf({ secrets: [], variables: { V: field('secret/db#pasword') } }, known);
    expect(missing).toThrow('"pasword" in secret/db: it has user, pass-word, port, tags, none');
    const same = new Map([['secret/x', { 'a-b': '1', a_b: '2' }]]);
    expect(() => variablesOf({ secrets: [whole('secret/x')], variables: {} }, same)).toThrow(
      '"a-b" and "a_b" would both be a_b',
    );
  });

  it('are overridden by a later secret only if its field has the same name', () => {
    const valuesOf = (first: string, second: string) => {
      const fields = new Map([
        ['secret/a', { [first]: '1' }],
        ['secret/b', { [second]: '2' }],
      ]);
      const secrets = [whole('secret/a'), whole('secret/b')];
      return Object.entries(variablesOf({ secrets, variables: {} }, fields).values);
    };
    expect(valuesOf('a-b', 'a-b')).toEqual([['a_b', '2']]);
    expect(valuesOf('__proto__', '__proto__')).toEqual([['__proto__', '2']]);
    expect(() => valuesOf('пароль', 'сервер')).toThrow(
      'secret/a and secret/b into variables: "пароль" and "сервер" would both be ______',
    );
    expect(() => valuesOf('1a', '_1a')).toThrow('would both be _1a');
  });

  it('are added to the existing environment, without its credentials for the vault', () => {
    const own = { PATH: '/bin', A: 'own', STRONGROOM_TOKEN: 't', JWT: 'j', VAULT_ID_TOKEN: 'i' };
    const usual = { onlySecrets: false, keepsOwn: false, hidden: ['JWT'], tokens: [] };
    expect(environmentWith({ A: '1' }, own, usual)).toEqual({ PATH: '/bin', A: '1' });
    expect(environmentWith({ A: '1' }, own, { ...usual, keepsOwn: true })).toMatchObject({
      A: 'own',
    });
    const only = environmentWith({ B: '1' }, own, { ...usual, onlySecrets: true });
    expect(only).toEqual({ PATH: '/bin', B: '1' });
    const development = { STRONGROOM_TOKEN: 'root', VAULT_TOKEN: 'root', DB_USER: 'root' };
    expect(environmentWith({}, development, usual)).toEqual({ DB_USER: 'root' });
    const passed = environmentWith({}, development, { ...usual, passedToken: 'root' });
    expect(passed).toHaveProperty('VAULT_TOKEN');
  });
});
