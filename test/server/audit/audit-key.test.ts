import { beforeAll, expect, it } from 'vitest';
import { loadSodium } from '../../../src/barrier/index.ts';
import { AuditKey } from '../../../src/server/audit/audit-key.ts';
import { barrierOf } from '../../barrier/fixture.ts';

beforeAll(loadSodium);

it('the hash of a name is that of its text on every call, and changes with the key', () => {
  using key = new AuditKey();
  using first = barrierOf(1);
  using second = barrierOf(2);
  const hashes = [first, second, first, undefined].map((barrier) => {
    key.use(barrier);
    const asked = [key.hashOf('team/db', true), key.hashOf('team/db', true), key.hashOf('team/db')];
    expect(new Set(asked).size).toBe(1);
    return asked[0];
  });
  expect(hashes[2]).toBe(hashes[0]);
  expect(new Set(hashes).size).toBe(3);
});
