import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { hasLoopbackNetwork, LoopbackNetwork } from '../../harness/loopback-network.ts';
import { addressCases } from '../../harness/settings/address-cases.ts';
import { allKinds } from '../../harness/settings/every-setting.ts';
import type { Tried } from '../../harness/settings/try-addresses.ts';

const PROGRAM = fileURLToPath(new URL('../../harness/settings/try-addresses.ts', import.meta.url));
const LIKE_ADDRESS =
  /(?:url|uri|host|hostname|endpoint|server|resolver|addr|address|addresse|proxy)s?(?:Override)?$/i;
/** The node never connects to these. */
const NOT_CONTACTED = [
  'broker.putService hosts',
  'cluster.putRateQuota address',
  'jwt.putRole allowedRedirectUris',
  'kmip.putConfig listenAddrs',
  'kmip.putConfig serverHostnames',
  'kmip.putListener address',
  'kmip.putListener serverHostnames',
  'oidc.putRole allowedRedirectUris',
  'pki.putIssuer ocspServers',
  'pki.putRole streetAddress',
  'pki.putUrls ocspServers',
  'provider.putClient redirectUris',
  'rabbitmq.putRole vhosts',
  'sync.putDestination allowedIpv4Addresses',
  'sync.putDestination allowedIpv6Addresses',
];

const fields = allKinds.flatMap(({ put }) =>
  Object.entries(put.request).map(([name, field]) => ({ ...field, id: `${put.name} ${name}` })),
);

it('each field that looks like an address is declared as one, or is never contacted', () => {
  const undeclared = fields.filter(
    ({ id, type, address }) => address === undefined && type !== 'bool' && LIKE_ADDRESS.test(id),
  );
  expect(undeclared.map(({ id }) => id).sort()).toEqual(NOT_CONTACTED);
});

it('each declared address has a case', () => {
  const declared = fields.filter(({ address }) => address !== undefined).map(({ id }) => id);
  const covered = addressCases.map(({ operation, field }) => `${operation} ${field}`);
  expect(new Set(covered)).toEqual(new Set(declared));
});

it.runIf(hasLoopbackNetwork())(
  'no setting opens a socket to a forbidden address, however it is spelled',
  async () => {
    await using network = await LoopbackNetwork.start();
    const { status, stdout, stderr } = await network.run(process.execPath, [PROGRAM]);
    expect({ status, stderr: status === 0 ? '' : stderr }).toEqual({ status: 0, stderr: '' });
    const all = stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Tried);
    expect(all).toHaveLength(addressCases.flatMap(({ forms }) => forms).length);
    for (const { name, opened, underProfile } of all) {
      expect.soft(opened, name).toEqual({
        root: expect.arrayContaining(['127.0.0.2']),
        tenant: [],
        'operator under a profile': [],
      });
      // A write resolves no names.
      expect
        .soft(underProfile, name)
        .toBe(name.includes('mongodb+srv') ? 'ok' : 'namespace.over-limit');
    }
  },
  600_000,
);
