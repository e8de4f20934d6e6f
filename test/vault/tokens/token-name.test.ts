import { readFileSync } from 'node:fs';
import fc from 'fast-check';
import { RE2JS } from 're2js';
import { expect, it } from 'vitest';
import { hasTokenCheck, SeededRandom } from '../../../src/lib/index.ts';
import { ROOT_NAMESPACE } from '../../../src/vault/index.ts';
import { namespaceOfToken, newToken } from '../../../src/vault/tokens/token-name.ts';

const forms = fc.constantFrom('srt' as const, 'hvs' as const);
const namespaces = fc.oneof(
  fc.constant(ROOT_NAMESPACE),
  fc.uint8Array({ minLength: 16, maxLength: 16 }),
) as fc.Arbitrary<typeof ROOT_NAMESPACE>;
const tokens = fc
  .tuple(fc.nat(), namespaces, forms)
  .map(([seed, namespace, form]) => newToken(new SeededRandom(seed), namespace, form));

it('every new token has a checksum, which one changed letter breaks', () => {
  fc.assert(
    fc.property(
      tokens,
      fc.nat({ max: 22 }),
      fc.constantFrom('a', 'b', 'c', 'X', 'Y', 'Z', '0', '1', '9'),
      (token, at, letter) => {
        expect(hasTokenCheck(token)).toBe(true);
        const changed = token.slice(0, 4 + at) + letter + token.slice(5 + at);
        expect(hasTokenCheck(changed)).toBe(changed === token);
      },
    ),
  );
});

it('tokens with a checksum keep their earlier form, so that older nodes and clients accept them', () => {
  // The pattern for tokens in the first release.
  const former = /^(?:srt\.[\w-]{43}|hvs\.[A-Za-z0-9]{24})(?:\.([\w-]{22}))?$/;
  for (const token of fc.sample(tokens, 100)) expect(token).toMatch(former);
  const old = `srt.${'A'.repeat(43)}`;
  expect([hasTokenCheck(old), namespaceOfToken(old)]).toEqual([false, ROOT_NAMESPACE]);
});

it("the manual's rule for other scanners finds tokens in a text", () => {
  const [, rule = ''] =
    /regex = '''(.+srt.+)'''/.exec(readFileSync('docs/guides/access/tokens.md', 'utf8')) ?? [];
  const expression = RE2JS.compile(rule);
  fc.assert(
    fc.property(tokens, (token) => {
      const matcher = expression.matcher(`STRONGROOM_TOKEN="${token}"\n`);
      expect([matcher.find(), matcher.group(1)]).toEqual([true, token]);
    }),
  );
  expect(expression.matcher('srt.short, hvs.too-short and my.srt.file').find()).toBe(false);
});
