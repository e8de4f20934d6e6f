import { expect, test } from 'vitest';
import { otherOrigins } from '../../../src/api/http/console/other-nodes.ts';

/** @param host as the browser sends it. */
function origins(own: string, others: readonly string[], host: string): readonly string[] {
  const request = { headers: new Map([['host', [host]]]) } as never;
  return otherOrigins({ scheme: 'https', own, others }, request);
}

test("links to nodes with the same host name keep the browser's name, where its cookie is valid", () => {
  const others = ['127.0.0.1:8210', 'b.example:8200'];
  expect(origins('127.0.0.1:8200', others, 'localhost:8200')).toEqual([
    'https://localhost:8210',
    'https://b.example:8200',
  ]);
  expect(origins('[::1]:8200', ['[::1]:8210'], 'vault.example')).toEqual([
    'https://vault.example:8210',
  ]);
});

test('no address or host name can add a rule to the content policy of the page', () => {
  const others = ['a.example:8200;script-src', 'a.example:1 b', '"><script>:1', 'c.example'];
  expect(origins('a.example:8200', others, 'a.example')).toEqual([]);
  expect(origins('a.example:8200', ['a.example:8210'], "x;script-src 'unsafe-inline'")).toEqual([]);
});
