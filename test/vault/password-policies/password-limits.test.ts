import { expect, it } from 'vitest';
import { parsePasswordPolicy } from '../../../src/vault/password-policies/password-policy.ts';
import { startHttpVault } from '../../api/http/http-vault.ts';

const rule = (charset = 'ab', min = 0) =>
  `rule "charset" { charset = ${JSON.stringify(charset)}\nmin-chars = ${min} }\n`;
const policy = (length: number, rules = rule()) => `length = ${length}\n${rules}`;
const characters = (length: number) =>
  String.fromCodePoint(...Array.from({ length }, (_, at) => 0x4e00 + at));

it.each([
  ['shortest length', policy(4), policy(3)],
  ['longest length', policy(100), policy(101)],
  ['fewest rules', policy(8), policy(8, '')],
  ['most rules', policy(8, rule().repeat(16)), policy(8, rule().repeat(17))],
  ['most required characters', policy(8, rule('ab', 8)), policy(8, rule('ab', 9))],
  ['fewest required characters', policy(8, rule('ab', 0)), policy(8, rule('ab', -1))],
  ['smallest charset', policy(8, rule('a')), policy(8, rule(''))],
  ['largest charset', policy(8, rule(characters(1000))), policy(8, rule(characters(1001)))],
])('a password policy has a limit on its %s', (_, within, beyond) => {
  expect(() => parsePasswordPolicy(within)).not.toThrow();
  expect(() => parsePasswordPolicy(beyond)).toThrow('Invalid password policy');
});

it.each([
  [policy(8, rule('a\tb')), 'printable characters'],
  [policy(8, rule('ab', 1.5)), 'not a whole number'],
  ['{"length":8,"rule":null}', 'has no settings'],
  ['{"length":8,"rule":"charset"}', 'has no settings'],
  ['{"length":8,"rule":{"charset":null}}', 'has no settings'],
  ['{"length":8,"rule":{"charset":"ab"}}', 'has no settings'],
])('the password policy %j is refused', (text, message) => {
  expect(() => parsePasswordPolicy(text)).toThrow(message);
});

it('a password policy is accepted as text and in base64', async () => {
  await using http = await startHttpVault();
  const path = '/v1/sys/policies/password/short';
  for (const sent of [policy(8), Buffer.from(policy(8)).toString('base64')]) {
    expect((await http.ask(`POST ${path}`, { policy: sent })).status).toBe(204);
    expect((await http.ask(`GET ${path}`)).json.data.policy).toBe(policy(8));
  }
  for (const sent of [null, 7])
    expect((await http.ask(`POST ${path}`, { policy: sent })).status).toBe(400);
});
