// Signed tokens, as identity providers and CI systems write them.
import { generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import fc from 'fast-check';
import { usually } from '../../logins/login-mount.ts';
import type { Body } from '../../search/index.ts';

export interface Token {
  claims: Body;
  /** Seconds from now. */
  times: { exp?: number; nbf?: number; iat?: number };
  signer: keyof Signers;
  header: Body;
}

/** A case is plain JSON, so a number that JavaScript would alter is a text that starts with "#". */
export function exactJson(value: unknown): string {
  return JSON.stringify(value).replace(/"#(-?\d[\d.e]*)"/g, '$1');
}

/** Each family has values that a careless reader would take for the same. */
const families: readonly (readonly unknown[])[] = [
  ['ana', 'Ana', 'ana ', 'аna', 'ana*', 'anabel'],
  ['ana@bank.example', 'Ana@Bank.example', 'ana+x@bank.example', 'ana@bank.example.org'],
  ['Zoë', 'Zoe\u0308', 'ZOË', '张伟', 'İpek', 'ipek', 'Straße', 'STRASSE'],
  ['repo:shop/web:ref:refs/heads/main', 'repo:shop/web:pull_request', 'repo:shop/web-2:ref:a,b'],
  ['spiffe://shop.example/web', 'spiffe://shop.example/web/a', 'auth0|5f7c8ec7', 'CORP\\ana'],
  ['#7310000000000000101', '#7310000000000000102', '7310000000000000101', '7310000000000000102'],
  [7, '7', '07', 7.5, '#7.0', -7, 0, '#9007199254740993', '#9007199254740992'],
  [true, 'true', false, 'false', 'True', 1, '', null],
  [['ops', 'dev'], ['ops'], 'ops', 'ops,dev', [], [['ops']], ['ops', 7], [true], { id: 'ops' }],
];

export const GROUPS = ['ops', 'Temps, outside', '/shop/admins', 'Bär', '7'];
const groups = fc.oneof(
  { arbitrary: fc.subarray([...GROUPS, 'other']), weight: 8 },
  fc.constantFrom<unknown>('ops', 'ops,Bär', ['OPS'], [' ops'], ['ops', ''], ['ops', 'ops'], ''),
  fc.constantFrom<unknown>([7], 7, [{ name: 'ops' }], { ops: true }, [['ops']], [null], null),
);

/** The names by which a role finds the claim `value` of `claimsWith`, and some that lead nowhere. */
export const claimNames = fc.oneof(
  { arbitrary: fc.constantFrom('id', '/id', '/org/id', 'https://shop.example/id'), weight: 8 },
  fc.constantFrom('/https:~1~1shop.example~1id', '/a~0b', '/list/0', 'org.id', 'email', 'sub'),
  fc.constantFrom('/list/1', '/list/00', '/list/length', '/org', 'ID', 'none', '/', '/slash'),
);

function claimsWith(value: unknown): Body {
  const names = ['id', 'https://shop.example/id', 'a~b', '/slash'];
  const plain = Object.fromEntries(names.map((name) => [name, value]));
  return { ...plain, org: { id: value }, list: [value] };
}

/** Leeways are multiples of 30 seconds, so these times are as near to a limit as a slow machine allows. */
const offset = fc.integer({ min: -14, max: 13 }).map((step) => step * 30 + 15);
const times = fc.oneof(
  { arbitrary: fc.constant({ iat: -15, exp: 3600 }), weight: 8 },
  offset.map((exp) => ({ iat: -3600, exp })),
  offset.map((nbf) => ({ iat: -15, nbf, exp: 3600 })),
  fc.record({ exp: offset, nbf: offset, iat: offset }, { requiredKeys: [] }),
);

const rarely = (name: string, ...values: readonly unknown[]) =>
  usually<Body>({}, ...values.map((value) => ({ [name]: value })));

/** Values that look alike, and tokens that carry one of them in each place where a role may look. */
export function tokensOfFamily(): fc.Arbitrary<{
  values: fc.Arbitrary<unknown>;
  tokens: fc.Arbitrary<Token>;
}> {
  return fc.constantFrom(...families).map((family) => {
    const values = fc.oneof(fc.constantFrom(...family.slice(0, 2)), fc.constantFrom(...family));
    const claims = fc
      .tuple(
        values.map(claimsWith),
        groups.map((groups) => ({ groups, realm: { roles: groups } })),
        rarely('aud', ['vault', 'other'], ['other'], 'Vault', 'vault/', 'vault,other', [], 7),
        rarely('iss', 'https://idp.example/', 'https://IDP.example', 'https://other.example'),
        rarely('sub', 'Ana', 'bob', '', 7),
        usually('', 'aud', 'iss', 'sub', 'groups', 'id'),
      )
      .map(([ids, groups, aud, iss, sub, missing]) => {
        const usual = {
          iss: 'https://idp.example',
          aud: 'vault',
          sub: 'ana',
          email: 'a@b.example',
        };
        const all = Object.entries({ ...usual, ...ids, ...groups, ...aud, ...iss, ...sub });
        return Object.fromEntries(all.filter(([name]) => name !== missing));
      });
    const signer = usually<keyof Signers>('ES256', 'RS256', 'PS256', 'EdDSA', 'stranger');
    const header = usually<Body>(
      { typ: 'JWT' },
      {},
      { typ: 'at+jwt' },
      { typ: 'jwt' },
      { typ: 'JOSE' },
      { typ: 'logout+jwt' },
      { kid: 'unknown' },
      { kid: '' },
    );
    return { values, tokens: fc.record({ claims, times, signer, header }) };
  });
}

export type Signers = ReturnType<typeof newSigners>;

/** The keys of the issuer, and one of a stranger. */
export function newSigners() {
  const curve = () => generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 });
  return {
    ES256: { ...curve(), alg: 'ES256', kid: 'ec' },
    RS256: { ...rsa, alg: 'RS256', kid: 'rsa' },
    PS256: { ...rsa, alg: 'PS256', kid: 'rsa' },
    EdDSA: { ...generateKeyPairSync('ed25519'), alg: 'EdDSA', kid: 'ed' },
    stranger: { ...curve(), alg: 'ES256', kid: 'ec' },
  };
}

export function signToken({ claims, times, signer, header }: Token, signers: Signers): string {
  const { privateKey, alg, kid } = signers[signer];
  const now = Math.round(Date.now() / 1000);
  const dates = Object.entries(times).map(([name, offset]) => [name, now + offset]);
  const signed = [
    { alg, kid, ...header },
    { ...claims, ...Object.fromEntries(dates) },
  ]
    .map((part) => Buffer.from(exactJson(part)).toString('base64url'))
    .join('.');
  return `${signed}.${signature(alg, privateKey, signed).toString('base64url')}`;
}

function signature(alg: string, key: KeyObject, text: string): Buffer {
  const pss = alg === 'PS256' ? { padding: 6, saltLength: 32 } : {};
  const hash = alg === 'EdDSA' ? null : 'sha256';
  return sign(hash, Buffer.from(text), { key, dsaEncoding: 'ieee-p1363', ...pss });
}
