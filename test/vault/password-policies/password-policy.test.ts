import { describe, expect, it } from 'vitest';
import { SeededRandom } from '../../../src/lib/index.ts';
import {
  generatePassword,
  parsePasswordPolicy,
} from '../../../src/vault/password-policies/password-policy.ts';
import { startHttpVault } from '../../api/http/http-vault.ts';

const text = `
length = 20
rule "charset" { charset = "abcdefghij" min-chars = 1 }
rule "charset" {
  charset = "0123456789"
  min-chars = 3
}
rule "charset" { charset = "é!" min-chars = 1 }`;

describe('a password policy', () => {
  it('generates passwords that meet it, all different', () => {
    const random = new SeededRandom(3);
    const policy = parsePasswordPolicy(text);
    const made = Array.from({ length: 200 }, () => generatePassword(policy, random));
    expect(new Set(made).size).toBe(200);
    for (const password of made) {
      expect(Array.from(password)).toHaveLength(20);
      expect(password).toMatch(/^(?=.*[a-j])(?=(?:.*\d){3})(?=.*[é!])[a-j\dé!]+$/u);
    }
  });

  it('generates a password that random attempts would hardly find, with the rare characters anywhere', () => {
    const letters = Array.from({ length: 900 }, (_, at) => String.fromCodePoint(0x4e00 + at)).join(
      '',
    );
    const policy = parsePasswordPolicy(`length = 30
      rule "charset" { charset = "${letters}" }
      rule "charset" { charset = "0123456789" min-chars = 10 }`);
    const random = new SeededRandom(7);
    const places = new Set<number>();
    for (let made = 0; made < 50; made++) {
      const characters = Array.from(generatePassword(policy, random));
      const digits = characters.flatMap((one, at) => (/\d/.test(one) ? [at] : []));
      expect(characters).toHaveLength(30);
      expect(digits.length).toBeGreaterThanOrEqual(10);
      for (const at of digits) places.add(at);
    }
    expect(places.size).toBe(30);
  });

  it('may be written as JSON', () => {
    const json = { length: 8, rule: [{ charset: { charset: 'ab', 'min-chars': 0 } }] };
    const policy = parsePasswordPolicy(JSON.stringify(json));
    expect(generatePassword(policy, new SeededRandom(1))).toMatch(/^[ab]{8}$/);
  });

  it.each([
    ['', 'its length must be from 4 to 100'],
    ['length = 3', 'its length must be from'],
    ['length = 20', '1 to 16 charset rules'],
    ['length = 4\nrule "charset" { charset = "a" min-chars = 5 }', 'more characters than'],
    ['length = 4\nrule "charset" { charset = "a\\n" }', 'printable characters'],
    ['length = 4\nrule "words" { }', 'the only kind of rule'],
    ['length = "x"', 'its length is not a whole number'],
    ['length =', 'Invalid password policy'],
  ])('is refused with what is wrong: %s', (odd, why) => {
    expect(() => parsePasswordPolicy(odd)).toThrow(why);
  });
});

it('a password policy is also accepted in base64, as some clients send it', async () => {
  await using http = await startHttpVault();
  const path = '/v1/sys/policies/password/encoded';
  const policy = 'length = 8\nrule "charset" { charset = "ab" }';
  await http.ask(`PUT ${path}`, { policy: Buffer.from(policy).toString('base64') });
  expect((await http.ask(`GET ${path}`)).json.data.policy).toBe(policy);
  expect((await http.ask(`GET ${path}/generate`)).json.data.password).toMatch(/^[ab]{8}$/);
});
