import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { systemClock } from '../../../../src/lib/index.ts';
import { rfc2136 } from '../../../../src/plugins/engines/acme/dns/rfc2136.ts';
import { type Zone, zones } from '../../../../src/plugins/engines/acme/records.ts';
import { closedEgress } from '../../../../src/vault/egress/egress.ts';
import { ROOT_NAMESPACE } from '../../../../src/vault/records/record-areas.ts';
import { type AcmeVault, startAcmeVault } from './acme-vault.ts';

const own = { provider: 'rfc2136', server: '127.0.0.1:1', tsig_name: 'a', tsig_secret: 'AA==' };
const aws = { provider: 'aws', zone_id: 'Z1', access_key: 'A', secret_key: 'hidden-key' };
const ofNode = { provider: 'aws', zone_id: 'Z1', use_node_identity: true };
const azure = { provider: 'azure', subscription_id: 'a', use_node_identity: true };

let v: AcmeVault;
beforeAll(async () => {
  v = await startAcmeVault({ environment: {} });
});
afterAll(() => v?.[Symbol.asyncDispose]());

it('a new mount has no CA, and orders nothing', async () => {
  expect(await v.ok('GET acme/config')).toMatchObject({ directory_url: '' });
  await expect(v.ok('POST acme/config', { terms_agreed: true })).rejects.toThrow(
    'directory_url must',
  );
  const cert = { domains: 'example.com', secret: 'secret/a' };
  await expect(v.ok('POST acme/certs/a', cert)).rejects.toThrow('No CA is configured');
});

it.each([
  [{ directory_url: 'ftp://127.0.0.1/' }, 'directory_url must'],
  [{ email: 'a@example.com,b@example.com' }, 'email must'],
  [{ ca_cert: 'none' }, 'ca_cert must'],
  [{ eab_kid: 'a' }, 'set together'],
])('a configuration with %o is refused', async (wrong, why) => {
  const config = { directory_url: 'https://127.0.0.1:1/', ...wrong };
  await expect(v.ok('POST acme/config', config)).rejects.toThrow(why);
});

it.each([
  [{}, 'provider must be one of'],
  [{ ...own, tsig_secret: '' }, 'tsig_secret is missing'],
  [{ ...own, tsig_secret: 'a key' }, 'base64'],
  [{ ...own, tsig_name: 'a..b' }, 'tsig_name must'],
  [{ ...own, tsig_algorithm: 'hmac-md5' }, 'tsig_algorithm must'],
  [{ ...own, server: '127.0.0.1:70000' }, 'server must'],
  [{ ...own, nameservers: 'dns://a' }, 'each of nameservers'],
  [{ ...own, zone_id: 'Z1' }, 'zone_id is not a setting of the provider rfc2136'],
  [{ ...own, use_node_identity: true }, 'use_node_identity is not a setting'],
  [{ ...aws, zone_id: '../a' }, 'zone_id must'],
  [{ ...aws, use_node_identity: true }, 'set either access_key or use_node_identity'],
  [{ ...aws, credential_source: 'Environment' }, 'credential_source must'],
  [{ ...aws, endpoint: 'http://127.0.0.1:1/a' }, 'endpoint must'],
  [{ provider: 'google', zone_id: 'a', credentials: '{}' }, 'service account'],
  [{ provider: 'google', zone_id: 'a', use_node_identity: true }, 'project_id must'],
  [{ ...azure, resource_group: '..' }, 'not a name of Azure'],
  [{ ...azure, resource_group: 'a', cloud: 'other' }, 'cloud must'],
])('a zone with %o is refused', async (zone, why) => {
  await expect(v.ok('POST acme/zones/example.com', zone)).rejects.toThrow(why);
});

it('a zone never shows its credentials, and needs them again for another address', async () => {
  await expect(v.ok('POST acme/zones/Example.com', aws)).rejects.toThrow('lower case');
  await v.ok('POST acme/zones/example.com', aws);
  const shown = await v.ok('GET acme/zones/example.com');
  expect(shown.zone_id).toBe('Z1');
  expect(JSON.stringify([shown, v.http.vault.audit])).not.toContain(aws.secret_key);
  const moved = { ...shown, endpoint: 'http://127.0.0.1:1' };
  await expect(v.ok('POST acme/zones/example.com', moved)).rejects.toThrow('access_key is missing');
});

it("only an operator may use the node's identity, and a tenant can't name a cloud's address", async () => {
  const tokenWith = async (more: string) => ({
    'x-vault-token': await v.http.vault.tokenWith(
      `path "acme/*" { capabilities = ["create", "update"${more}] }`,
    ),
  });
  await expect(v.ok('POST acme/zones/example.org', ofNode, await tokenWith(''))).rejects.toThrow(
    '403',
  );
  await v.ok('POST acme/zones/example.org', ofNode, await tokenWith(', "sudo"'));
  await v.ok('POST sys/namespaces/tenant');
  await v.ok('POST tenant/sys/mounts/acme', { type: 'acme' });
  await expect(v.ok('POST tenant/acme/zones/example.org', ofNode)).rejects.toThrow(
    'Only the root namespace',
  );
  await v.ok('PUT tenant/sys/policies/acl/all', {
    policy: 'path "*" { capabilities = ["create"] }',
  });
  const { token } = await v.http.vault.call(
    'token.create',
    { policies: ['all'] },
    { namespace: 'tenant' },
  );
  const zone = { ...aws, endpoint: 'http://127.0.0.1:1' };
  await expect(
    v.ok('POST tenant/acme/zones/example.org', zone, { 'x-vault-token': token }),
  ).rejects.toThrow('only in the root namespace');
});

it.each([
  { server: 'dns.team.example', isOutsideOnly: true },
  { server: '127.0.0.1:1', isOutsideOnly: false },
])(
  "the operator lifts the guard of a tenant's zone only for a local server: $server",
  async ({ server, isOutsideOnly }) => {
    const tenant = `guarded-${isOutsideOnly}`;
    await v.ok(`POST sys/namespaces/${tenant}`);
    await v.ok(`POST ${tenant}/sys/mounts/acme`, { type: 'acme' });
    await v.ok(`POST ${tenant}/acme/zones/example.org`, { ...own, server });
    const read = vi.spyOn(zones, 'require');
    await v.ok(`GET ${tenant}/acme/zones/example.org`);
    expect(read).toHaveLastReturnedWith(expect.objectContaining({ isOutsideOnly }));
  },
);

it('an update of DNS never counts as done without a response that is signed for it', async () => {
  let changed = (message: Buffer) => message;
  const server = createServer((socket) => {
    socket.on('error', () => {}).once('data', (message: Buffer) => socket.end(changed(message)));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const c = {
    name: 'example.com',
    zone: { server: `127.0.0.1:${port}`, tsigName: 'a', tsigSecret: 'AA==' } as Zone,
    clock: systemClock,
    egress: closedEgress.of(ROOT_NAMESPACE),
    environment: {},
    signal: new AbortController().signal,
  };
  const record = { zone: c.name, name: '_acme-challenge.example.com', value: 'a' };
  const damage = fc.array(fc.tuple(fc.nat(150), fc.nat(255)), { maxLength: 3 });
  // The request itself is well formed and has the code for success, so it is a response that only lacks the signature.
  const property = fc.asyncProperty(damage, fc.nat(300), async (bytes, length) => {
    changed = (message) => {
      for (const [at, byte] of bytes) message[at] = byte;
      return message.subarray(0, length);
    };
    await expect(rfc2136.change(c, record, true)).rejects.toMatchObject({
      code: expect.stringMatching(/^account\./),
    });
  });
  await fc.assert(property).finally(() => server.close());
});
