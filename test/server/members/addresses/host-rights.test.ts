import { createPrivateKey, X509Certificate } from 'node:crypto';
import { expect, test } from 'vitest';
import { freePorts } from '../../../../src/cli/local-cluster/index.ts';
import {
  createCertificateRequest,
  keyFingerprintOf,
  openAddressProof,
} from '../../../../src/server/cluster/certificates/index.ts';
import {
  type HostNetwork,
  hostsWithoutRight,
  systemNetwork,
} from '../../../../src/server/members/addresses/host-rights.ts';
import { testIdentity } from '../../../harness/tls.ts';

const names: Readonly<Record<string, readonly string[]>> = {
  'own.example': ['10.0.0.9'],
  'nat.example': ['192.0.2.1'],
  'first.example': ['10.0.0.1'],
};
const shown = new X509Certificate((await testIdentity(['x.example:1'])).certificate);
/** The node that asks answers at `nat.example:82`. At other addresses, somebody else does, or nobody. */
const network: HostNetwork = {
  addressesOf: async (host) => names[host] ?? [],
  chainAt: async (address) => (address === 'nat.example:82' ? [shown] : []),
};
const asker = (addresses: readonly string[], granted: readonly string[] = []) => ({
  addresses,
  from: '10.0.0.9',
  granted,
  isOwn: ([own]: readonly X509Certificate[]) => own === shown,
});
const others = new Set(['first.example', '10.0.0.1']);

test.each([
  ['loopback', ['localhost:1', '127.0.0.1:2', '[::1]:3']],
  ['the address that it asks from', ['10.0.0.9:1']],
  ['a name that leads there', ['own.example:1']],
  ['a name behind which it answers, as by a forwarded port', ['nat.example:81', 'nat.example:82']],
])('a node has a right to %s', async (_, addresses) => {
  expect(await hostsWithoutRight(asker(addresses), others, network)).toEqual([]);
});

test.each([
  ["another member's name", 'first.example'],
  ["another member's address", '10.0.0.1'],
  ['an address that it does not ask from', '10.0.0.7'],
  ['a name that leads nowhere', 'nobody.example'],
])('a node has no right to %s, unless it was granted', async (_, host) => {
  const addresses = [`${host}:1`, 'own.example:2'];
  expect(await hostsWithoutRight(asker(addresses), others, network)).toEqual([host]);
  expect(await hostsWithoutRight(asker(addresses, [host]), others, network)).toEqual([]);
});

test("a port of its own on another member's host gives no right to that host", async () => {
  const taken = new Set(['nat.example']);
  expect(await hostsWithoutRight(asker(['nat.example:82']), taken, network)).toEqual([
    'nat.example',
  ]);
});

test('a joining node proves at its addresses that it has the key of its request', async () => {
  const { privateKeyPem } = await createCertificateRequest({ name: 'n' });
  const [port = 0, free = 0] = await freePorts(2);
  {
    using _standIn = await openAddressProof(privateKeyPem, [
      { address: `127.0.0.1:${port}`, purpose: 'a test' },
    ]);
    const [own] = await systemNetwork.chainAt(`127.0.0.1:${port}`);
    expect(own && keyFingerprintOf(own)).toMatch(/^[0-9a-f]{64}$/);
    expect(own?.checkPrivateKey(createPrivateKey(privateKeyPem))).toBe(true);
    expect(await systemNetwork.chainAt(`127.0.0.1:${free}`)).toEqual([]);
  }
  expect(await systemNetwork.chainAt(`127.0.0.1:${port}`)).toEqual([]);
});
