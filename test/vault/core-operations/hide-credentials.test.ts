import { expect, it } from 'vitest';
import { hideCredentials } from '../../../src/vault/core-operations/approvals/hide-credentials.ts';

const shown = (address: string) => hideCredentials(address, () => 'DIGEST');

it.each([
  'postgresql://ana:SECRET@db.example:5432/shop?sslmode=require',
  'postgresql://db.example/shop?user=ana&password=SECRET&host=other.example',
  'postgresql://ana:SECRET@db.example/shop?sslpassword=SECRET',
  'host=db.example password = SECRET user=ana@shop',
  'ana:SECRET@tcp(db.example:3306)/shop',
  'redis://:SECRET@db.example',
  'https://SECRET@hooks.example/rotate',
  'https://hooks.example/rotate?api_key=SECRET&id=7',
])('approvers read all of %s but the secret', (address) => {
  expect(shown(address)).toBe(address.replaceAll('SECRET', 'DIGEST'));
  const encoded = address.replaceAll('SECRET', 'a%40b=c!');
  expect(shown(encoded)).toBe(shown(address));
});

it.each([
  'postgresql://{{username}}:{{password}}@db.example/shop',
  '{{username}}:{{password}}@tcp(db.example:3306)/',
  'host=db.example password={{password}}',
  'ldaps://a.example:636,ldaps://b.example:636',
  '',
])('"%s" has nothing to hide', (address) => {
  expect(shown(address)).toBe(address);
});

it.each([
  'postgresql://ana:first@second@db.example/shop',
  'ana:first/second@tcp(db.example)/',
  "host=db.example password='first second'",
  'https://real.example:443/@harmless.example',
  'https://real.example\\@harmless.example',
  'https://real.example#@harmless.example',
])('%s could be misread, and is hidden as a whole', (address) => {
  expect(shown(address)).toBe('DIGEST');
});
