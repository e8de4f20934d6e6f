import { describe, expect, it } from 'vitest';
import { readBundle } from '../../../src/plugins/auth/cert/certificate.ts';
import { chainTo } from '../../../src/plugins/auth/cert/chain.ts';
import { certificateReader } from '../../../src/server/cluster/certificates/index.ts';
import { type CertificateOptions, type Issued, issue } from '../../harness/certificates.ts';
import { x509 } from '../../harness/x509.ts';

const NOW_MS = Date.UTC(2030, 0, 1);
const read = async (...pems: readonly string[]) => readBundle(certificateReader, pems.join('\n'));

/** @param by signs the client's certificate, and is sent with it. */
async function isLetInBy(root: Issued, by: Issued, wish: CertificateOptions): Promise<boolean> {
  const web = await issue({ ...wish, by }, NOW_MS);
  const [client, ...others] = await read(web.certificate, by.certificate);
  if (client === undefined) throw new Error('There is no certificate');
  return chainTo(await read(root.certificate), client, others, NOW_MS) !== undefined;
}

it('an authority that a client sends is trusted by all its bytes, not by its name and serial number', async () => {
  const ca = await issue({ name: 'CN=Company CA', serial: '0c', isCa: true }, NOW_MS);
  const like = await issue({ name: 'CN=Company CA', serial: '0c', isCa: true }, NOW_MS);
  expect(await isLetInBy(ca, ca, { name: 'CN=web' })).toBe(true);
  expect(await isLetInBy(ca, like, { name: 'CN=web' })).toBe(false);
});

it('the signature of a trusted authority is not checked, but all others are', async () => {
  const root = await issue({ name: 'CN=Old Root', isCa: true, hash: 'SHA-1' }, NOW_MS);
  const strong = await issue({ name: 'CN=Teams', isCa: true, by: root }, NOW_MS);
  const weak = await issue({ name: 'CN=Teams', isCa: true, by: root, hash: 'SHA-1' }, NOW_MS);
  expect(await isLetInBy(root, strong, { name: 'CN=web' })).toBe(true);
  expect(await isLetInBy(root, weak, { name: 'CN=web' })).toBe(false);
  expect(await isLetInBy(root, strong, { name: 'CN=web', hash: 'SHA-1' })).toBe(false);
});

describe('an authority with name constraints', () => {
  const name = (type: x509.GeneralNameType, value: string) => new x509.GeneralName(type, value);
  const bytes = (one: x509.GeneralName) => Buffer.from(one.rawData);
  const der = (tag: number, ...parts: readonly Buffer[]) => {
    const value = Buffer.concat(parts);
    return Buffer.concat([Buffer.from([tag, 0x81, value.length]), value]);
  };
  const network = der(0x87, Buffer.from([10, 1, 0, 0, 255, 255, 0, 0]));
  /** Critical, as RFC 5280 requires. */
  const constraints = (permitted: readonly Buffer[], excluded: readonly Buffer[]) => {
    const trees = (tag: number, bases: readonly Buffer[]) =>
      bases.length === 0 ? [] : [der(tag, ...bases.map((base) => der(0x30, base)))];
    const value = der(0x30, ...trees(0xa0, permitted), ...trees(0xa1, excluded));
    return new x509.Extension('2.5.29.30', true, value);
  };
  const bound = async (permitted: readonly Buffer[], excluded: readonly Buffer[] = []) =>
    issue(
      { name: 'CN=Shop CA', isCa: true, extensions: [constraints(permitted, excluded)] },
      NOW_MS,
    );

  it.each<[string, Partial<CertificateOptions>, boolean]>([
    ['the domain itself', { dns: ['shop.example'] }, true],
    ['a permitted subdomain', { dns: ['web.SHOP.example'] }, true],
    ['one name too many', { dns: ['web.shop.example', 'bank.example'] }, false],
    ['a name that ends alike', { dns: ['workshop.example'] }, false],
    ['an excluded name', { dns: ['secret.shop.example'] }, false],
    ['a common name that is a host name', { name: 'CN=bank.example' }, false],
    ['a common name of no host', { name: 'CN=web' }, true],
    ['a mailbox there', { emails: ['ana@shop.example'] }, true],
    ['a mailbox elsewhere', { emails: ['ana@mail.shop.example'] }, false],
    ['an address of the network', { ips: ['10.1.7.7'] }, true],
    ['another address', { ips: ['10.2.7.7'] }, false],
    ['a URI of the host', { uris: ['spiffe://shop.example/web'] }, true],
    ['a URI of another', { uris: ['spiffe://a.shop.example/web'] }, false],
  ])('accepts or refuses names: %s', async (_, wish, isRight) => {
    const permitted = [
      bytes(name('dns', 'shop.example')),
      bytes(name('email', 'shop.example')),
      bytes(name('url', 'shop.example')),
      network,
    ];
    const ca = await bound(permitted, [bytes(name('dns', 'secret.shop.example'))]);
    expect(await isLetInBy(ca, ca, { name: 'CN=web', ...wish })).toBe(isRight);
  });

  it('also applies them through an intermediate, and to directory names', async () => {
    const ca = await bound([bytes(name('dn', 'C=DE, O=Shop'))]);
    const below = await issue({ name: 'C=DE, O=Shop, CN=Teams', isCa: true, by: ca }, NOW_MS);
    expect(await isLetInBy(ca, below, { name: 'C=DE, O=SHOP, CN=web' })).toBe(true);
    expect(await isLetInBy(ca, below, { name: 'C=DE, O=Bank, CN=web' })).toBe(false);
  });
});

it('a certificate is valid from its start time until just before its end time', async () => {
  const ca = await issue({ name: 'CN=Company CA', isCa: true }, NOW_MS);
  const web = await issue({ name: 'CN=web', by: ca }, NOW_MS);
  const [client, root] = await read(web.certificate, ca.certificate);
  if (client === undefined || root === undefined) throw new Error('There is no certificate');
  const brief = { ...client, notBeforeMs: NOW_MS, notAfterMs: NOW_MS + 2 };
  const validAt = (ms: number) => chainTo([root], brief, [], NOW_MS + ms) !== undefined;
  expect([-1, 0, 1, 2].map(validAt)).toEqual([false, true, true, false]);
});

it('a bundle has 1 to 32 certificates', async () => {
  const { certificate } = await issue({ name: 'CN=Company CA', isCa: true }, NOW_MS);
  const bundleOf = (length: number) => read(...Array.from({ length }, () => certificate));
  expect(await bundleOf(32)).toHaveLength(32);
  for (const length of [0, 33]) await expect(bundleOf(length)).rejects.toThrow('1 to 32');
});

it('a chain has at most eight certificates below the trusted one', async () => {
  const root = await issue({ name: 'CN=Root', isCa: true }, NOW_MS);
  const authorities = [root];
  for (let at = 1; at <= 8; at++)
    authorities.push(
      await issue({ name: `CN=CA ${at}`, isCa: true, by: authorities.at(-1) ?? root }, NOW_MS),
    );
  const isLetInBelow = async (depth: number) => {
    const web = await issue({ name: 'CN=web', by: authorities[depth] ?? root }, NOW_MS);
    const [client, ...others] = await read(
      web.certificate,
      ...authorities.slice(1).map((one) => one.certificate),
    );
    return (
      client !== undefined &&
      chainTo(await read(root.certificate), client, others, NOW_MS) !== undefined
    );
  };
  expect([await isLetInBelow(7), await isLetInBelow(8)]).toEqual([true, false]);
});
