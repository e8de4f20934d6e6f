import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { noAltNames } from '../../../../src/formats/x509/alt-names.ts';
import { allowNames } from '../../../../src/plugins/engines/pki/allowed-names.ts';
import {
  type Role,
  roleDefaults,
  roleFields,
} from '../../../../src/plugins/engines/pki/role-fields.ts';
import { changedFields } from '../../../../src/vault/index.ts';
import '../../../harness/seeded-properties.ts';

const requester = { displayName: 'userpass-ann', identity: undefined };

function roleOf(given: Partial<Role>): Role {
  return { ...changedFields(roleFields, {}, undefined, roleDefaults), requireCn: false, ...given };
}

/** The names in a certificate for these host names or addresses; undefined for a refusal. */
function allowed(role: Partial<Role>, ...names: readonly string[]) {
  const isEmail = (name: string) => name.includes('@');
  const altNames = {
    ...noAltNames,
    dns: names.filter((name) => !isEmail(name)),
    emails: names.filter(isEmail),
  };
  try {
    const wanted = { commonName: '', isCommonNameAlt: false, altNames };
    const found = allowNames(roleOf(role), wanted, requester).altNames;
    return [...found.dns, ...found.emails, ...found.ips];
  } catch {
    return undefined;
  }
}

const below = { allowedDomains: ['example.com'], allowSubdomains: true } as const;

describe('host names', () => {
  it.each<readonly [string, Partial<Role>, string, boolean]>([
    ['below a domain', below, 'a.b.example.com', true],
    ['the domain itself', below, 'example.com', false],
    ['the domain itself', { ...below, allowBareDomains: true }, 'example.com', true],
    ['a name that ends alike', below, 'badexample.com', false],
    ['a wildcard', below, '*.example.com', true],
    ['a wildcard of half a label', below, 'a*.example.com', true],
    ['a wildcard', { ...below, allowWildcardCertificates: false }, '*.example.com', false],
    [
      'a wildcard above the domain',
      { ...below, allowedDomains: ['a.example.com'] },
      '*.example.com',
      false,
    ],
    ['two wildcards', below, '*.*.example.com', false],
    ['a wildcard further right', below, 'a.*.example.com', false],
    ['a trailing dot', below, 'a.example.com.', false],
    ['an empty label', below, 'a..example.com', false],
    [
      'a pattern',
      { allowedDomains: ['ftp*.example.com'], allowGlobDomains: true },
      'ftp1.example.com',
      true,
    ],
    [
      'a pattern that is no pattern',
      { allowedDomains: ['ftp*.example.com'] },
      'ftp1.example.com',
      false,
    ],
    [
      'a pattern in another alphabet',
      { allowedDomains: ['＊.example'], allowGlobDomains: true },
      'a.example',
      false,
    ],
    ['localhost', below, 'localhost', true],
    ['localhost', { ...below, allowLocalhost: false }, 'localhost', false],
    ['any name', { allowAnyName: true }, 'a.example.org', true],
    ['the name of the token', { allowTokenDisplayname: true }, 'userpass-ann', true],
    ['an e-mail below the domain', below, 'ann@mail.example.com', true],
    ['an e-mail elsewhere', below, 'a.example.com@example.org', false],
    ['an e-mail with two hosts', below, 'ann@example.org@a.example.com', false],
  ])('%s with %o: %s is allowed: %s', (_, role, name, isAllowed) => {
    expect(allowed(role, name) !== undefined).toBe(isAllowed);
  });

  it('are converted to lower case and to ASCII', () => {
    expect(allowed(below, 'WWW.Example.COM', 'bücher.example.com')).toEqual([
      'www.example.com',
      'xn--bcher-kva.example.com',
    ]);
  });

  it('that are addresses have to be allowed as addresses', () => {
    const role = { allowAnyName: true, allowedIpSansCidr: ['10.0.0.0/8'] };
    expect(allowed(role, '10.1.2.3')).toEqual(['10.1.2.3']);
    expect(allowed(role, '192.0.2.1')).toBeUndefined();
    expect(allowed({ allowAnyName: true }, '127.1')).toBeUndefined();
  });
});

/** Texts that attackers try in any part of a name. */
// biome-ignore format: a few in each line
const pieces = fc.constantFrom(
  'example.com', '.example.com', 'EXAMPLE.com', 'evil.org', 'a', '.', '..', '*', '@', '-', '%', ' ',
  '。', '．', 'ｅ', 'ß', '\u200d', '\u00ad', '\u0000', '\n', ',', '/', '\\', ':', '#', '?', '1', '0x7f',
  'xn--', 'example.com.', 'example.com\u0000.evil.org', '𝐞xample', '[::1]', '::ffff:',
);
const names = fc.array(pieces, { minLength: 1, maxLength: 6 }).map((parts) => parts.join(''));

it('no spelling of a name leads out of the domains of a role', () => {
  fc.assert(
    fc.property(names, fc.boolean(), fc.boolean(), (name, enforceHostnames, allowGlobDomains) => {
      const role = { ...below, allowIpSans: false, allowLocalhost: false };
      for (const one of allowed({ ...role, enforceHostnames, allowGlobDomains }, name) ?? []) {
        expect(one).toMatch(/^(?:[\w.*+%#?/-]+@)?[a-z0-9*-]+(?:\.[a-z0-9-]+)*\.example\.com$/);
      }
    }),
    { numRuns: 3000 },
  );
});

it('a common name that is also an alternative name is held to the same rules', () => {
  const role = roleOf({ ...below, cnValidations: ['disabled'], allowLocalhost: false });
  const namesFor = (commonName: string) => {
    try {
      const wanted = { commonName, isCommonNameAlt: true, altNames: noAltNames };
      const { dns, emails } = allowNames(role, wanted, requester).altNames;
      return [...dns, ...emails];
    } catch {
      return [];
    }
  };
  fc.assert(
    fc.property(names, (commonName) => {
      for (const one of namesFor(commonName)) expect(one).toMatch(/[@.a-z0-9*-]+\.example\.com$/);
    }),
    { numRuns: 2000 },
  );
});

describe('a domain with a template', () => {
  const facts = { id: '1', name: 'shop', aliases: [], groups: [], policies: [], mergedIds: [] };
  const allowedFor = (team: string, name: string) => {
    const identity = { ...facts, metadata: { team } };
    const wanted = { commonName: name, isCommonNameAlt: true, altNames: noAltNames };
    const role = roleOf({
      allowedDomains: ['{{identity.entity.metadata.team}}.example.com'],
      allowedDomainsTemplate: true,
      allowBareDomains: true,
      allowGlobDomains: true,
    });
    try {
      return allowNames(role, wanted, { displayName: '', identity }).altNames.dns;
    } catch {
      return undefined;
    }
  };

  it("is filled with the requester's identity", () => {
    expect(allowedFor('a', 'a.example.com')).toEqual(['a.example.com']);
    expect(allowedFor('a', 'b.example.com')).toBeUndefined();
  });

  it('is never treated as a pattern, whatever fills it', () => {
    expect(allowedFor('*', 'b.example.com')).toBeUndefined();
  });
});

describe('URIs', () => {
  const uris = (allowedUriSans: readonly string[], uri: string) => {
    const altNames = { ...noAltNames, uris: [uri] };
    const wanted = { commonName: '', isCommonNameAlt: false, altNames };
    try {
      return allowNames(roleOf({ allowedUriSans }), wanted, requester).altNames.uris;
    } catch {
      return undefined;
    }
  };

  it.each([
    ['spiffe://example.com/ns/a/sa/b', true],
    ['spiffe://example.com/ns/a/../../admin', false],
    ['spiffe://example.com/ns/%2e%2e/admin', false],
    ['spiffe://example.org/ns/a', false],
    ['spiffe://example.com/ns/a\nb', false],
  ])('%s is allowed below a pattern: %s', (uri, isAllowed) => {
    expect(uris(['spiffe://example.com/ns/*'], uri) !== undefined).toBe(isAllowed);
  });

  it.each([
    ['https://*.example.com', 'https://a.example.com', true],
    ['https://*.example.com', 'https://evil.org/?.example.com', false],
    ['https://*.example.com', 'https://evil.org#.example.com', false],
    ['https://*.example.com/*', 'https://evil.org/.example.com/', false],
    ['https://*.example.com/*', 'https://a.example.com/b/c', true],
    ['*.example.com', 'https://evil.org/.example.com', false],
    ['*.example.com', 'https://a.example.com', true],
    ['https://*/api', 'https://a.example.com/v1/api', true],
    ['*', 'https://a.example.com/b', true],
    ['urn:example:*', 'urn:example:a/b', true],
  ])('the pattern %s allows %s: %s', (pattern, uri, isAllowed) => {
    expect(uris([pattern], uri) !== undefined).toBe(isAllowed);
  });

  it('with a user before their host match no pattern for the host', () => {
    expect(uris(['https://example.com*'], 'https://example.com@evil.org/')).toBeUndefined();
  });
});
