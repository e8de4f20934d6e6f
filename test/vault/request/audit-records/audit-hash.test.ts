import { createHmac } from 'node:crypto';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { atOnce, SecretBytes, SeededRandom } from '../../../../src/lib/index.ts';
import type { MessageSpec } from '../../../../src/vault/index.ts';
import {
  type AuditHasher,
  formatLongFields,
  hashedJson,
} from '../../../../src/vault/request/audit-records/audit-hash.ts';

const key = SecretBytes.take(new SeededRandom(1).bytes(32));
const hashed = (value: string | Uint8Array) =>
  `hmac-sha256:${createHmac('sha256', key.reveal()).update(value).digest('hex')}`;
const hash: AuditHasher = hashed;
const about = '';

const spec = {
  path: { type: 'string', about },
  version: { type: 'uint32', about },
  force: { type: 'bool', about },
  data: { type: 'map', sensitive: true, about },
  token: { type: 'string', sensitive: true, about },
  ttl: { type: 'uint64', sensitive: true, about },
  labels: { type: 'map', about },
  blob: { type: 'bytes', about },
  policies: { type: { list: 'string' }, about },
  shares: { type: { list: 'bytes' }, sensitive: true, about },
  auth: {
    type: {
      message: {
        accessor: { type: 'string', sensitive: true, about },
        name: { type: 'string', about },
      },
    },
    about,
  },
} as const satisfies MessageSpec;

describe('hashes of the audit log', () => {
  test('replace declared texts, and values that the request already has are left out', () => {
    const answer = {
      sealed: { type: 'string', isHashed: true, about },
      opened: { type: 'string', sensitive: true, unaudited: true, about },
    } as const satisfies MessageSpec;
    expect(hashedJson(answer, { sealed: 'abcd', opened: 'secret' }, hash)).toBe(
      `{"sealed":"${hashed('abcd')}"}`,
    );
  });

  test('replace a field that is too long for a record', () => {
    const policies = Array.from({ length: 10_000 }, (_, at) => `policy-${at}-of-a-long-list`);
    const told = JSON.parse(hashedJson(spec, { path: 'a', policies, version: 3 }, hash)) as object;
    expect(told).toEqual({ path: 'a', policies: hashed(JSON.stringify(policies)), version: 3 });
  });

  test('ignore the properties that every object has', () => {
    const payload = { constructor: 'a', toString: 'b', version: 3, ['__proto__']: 'c' };
    expect(hashedJson(spec, payload, hash)).toBe('{"version":3}');
    expect(hashedJson(spec, { valueOf: 'a' }, hash)).toBe('{}');
  });

  test('leave numbers as JSON has them', () => {
    const version = fc.oneof(fc.double(), fc.integer(), fc.constantFrom(1e21, 1e-7, 2 ** 53));
    fc.assert(
      fc.property(version, (number) => {
        const told = hashedJson(spec, { version: number }, hash);
        expect(told).toBe(number === 0 ? '{}' : JSON.stringify({ version: number }));
      }),
    );
  });

  test('cover each sensitive value, while names and other values stay readable and defaults are left out', () => {
    const told = hashedJson(
      spec,
      {
        path: 'app/db',
        version: 3,
        force: false,
        data: { username: 'root', password: 's3cr3t' },
        token: 'hvs.abc',
        ttl: 60,
        labels: { team: 'a' },
        blob: new Uint8Array([104, 105]),
        policies: ['default', 'admin'],
        shares: [new Uint8Array([97])],
        auth: { accessor: 'acc', name: 'ops' },
      },
      hash,
    );
    expect(JSON.parse(told)).toEqual({
      path: 'app/db',
      version: 3,
      data: { username: hashed('root'), password: hashed('s3cr3t') },
      token: hashed('hvs.abc'),
      ttl: hashed('60'),
      labels: { team: 'a' },
      blob: hashed('hi'),
      policies: ['default', 'admin'],
      shares: [hashed('a')],
      auth: { accessor: hashed('acc'), name: 'ops' },
    });
  });

  test('cover values of the wrong type, and undeclared fields are left out', () => {
    const payload = {
      surprise: 'SECRET',
      path: { hidden: 'SECRET' },
      version: 'SECRET',
      labels: { a: { b: 'SECRET' } },
      policies: 'SECRET',
      auth: ['SECRET'],
      constructor: 'SECRET',
    };
    const text = hashedJson(spec, payload, hash);
    expect(text).not.toContain('SECRET');
    expect(Object.keys(JSON.parse(text) as object)).not.toContain('surprise');
  });

  test('give valid JSON for any text and numbers, and keep them unchanged', () => {
    fc.assert(
      fc.property(
        fc.string({ unit: 'binary', minLength: 1 }),
        fc.dictionary(fc.string(), fc.string()),
        fc.array(fc.string({ unit: 'binary' }), { minLength: 1 }),
        fc.double(),
        (path, labels, policies, version) => {
          const told = hashedJson(spec, { path, labels, policies, version }, hash);
          const shown = version === 0 ? {} : { version };
          const expected = JSON.stringify({ path, labels, policies, ...shown });
          expect(JSON.parse(told)).toEqual(JSON.parse(expected));
          expect(told).not.toContain('\n');
        },
      ),
    );
  });

  test('never leave a sensitive value in a record', () => {
    const secret = fc.string({ minLength: 6, maxLength: 20 }).map((text) => `<${text}>`);
    fc.assert(
      fc.property(secret, (value) => {
        const payload = {
          data: { a: value, b: value },
          token: value,
          shares: [value, { deep: [value] }],
          auth: { accessor: value, unknown: value },
        };
        const told = hashedJson(spec, payload, hash);
        expect(told).not.toContain(JSON.stringify(value).slice(1, -1));
      }),
    );
  });
});

test('long fields that were formatted beforehand are recorded exactly as without that', () => {
  const list = Array.from({ length: 600 }, (_, at) => `item ${at}`);
  const text = 'x'.repeat(200_000);
  const shares = list.map((item) => Buffer.from(item));
  const payloads = [
    { policies: list, shares },
    { token: text, path: text },
    { path: list, data: list },
  ];
  for (const payload of payloads) {
    const formatted = atOnce(formatLongFields(spec, payload, hash, () => expect.fail()));
    expect([...formatted.keys()].sort()).toEqual(Object.keys(payload).sort());
    expect(hashedJson(spec, payload, hash, undefined, formatted)).toBe(
      hashedJson(spec, payload, hash),
    );
  }
});
