import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { cert, jwt } from '../../../src/plugins/auth/index.ts';
import { certificateReader } from '../../../src/server/cluster/certificates/index.ts';
import { type CertificateOptions, issue } from '../../harness/certificates.ts';
import { startTlsVault, type TlsVault } from '../../harness/tls-vault.ts';
import { x509 } from '../../harness/x509.ts';

const ID = 'spiffe://shop.example/web';
let tls: TlsVault;

beforeAll(async () => {
  tls = await startTlsVault([cert(certificateReader), jwt('jwt')]);
  for (const type of ['cert', 'jwt']) await tls.ask(`POST sys/auth/${type}`, { type });
});
afterAll(() => tls[Symbol.asyncDispose]());

const make = (options: CertificateOptions) => issue(options, tls.vault.clock.nowMs);

/** The alias that a login gets, or the status of its refusal. */
async function aliasOf(login: ReturnType<TlsVault['ask']>): Promise<string | number> {
  const { status, json } = await login;
  if (status !== 200) return status;
  const id: string = json.auth.entity_id;
  return id && (await tls.ask(`GET identity/entity/id/${id}`)).json.data.aliases[0].name;
}

async function aliasOfCertificate(options: CertificateOptions) {
  return await aliasOf(
    tls.ask('POST auth/cert/login', {}, { token: '', shown: await make(options) }),
  );
}

it("a JWT-SVID logs in, but only with the bundle's keys for tokens", async () => {
  const { publicKey, privateKey } = await generateKeyPair('ES256');
  const key = await exportJWK(publicKey);
  const keys = ['x509-svid', 'jwt-svid'].map((use) => ({ ...key, use, kid: use }));
  const bundle = JSON.stringify({ keys, spiffe_sequence: 1 });
  const server = createServer((_, response) => response.end(bundle));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  await tls.ask('POST auth/jwt/config', { jwks_url: `http://127.0.0.1:${port}` });
  await tls.ask('POST auth/jwt/role/web', {
    role_type: 'jwt',
    user_claim: 'sub',
    bound_audiences: 'vault',
  });
  const login = async (header: object, sub = ID) => {
    const exp = Math.floor(tls.vault.clock.nowMs / 1000) + 300;
    const svid = await new SignJWT({ sub, aud: ['vault'], exp })
      .setProtectedHeader({ alg: 'ES256', kid: 'jwt-svid', ...header })
      .sign(privateKey);
    return await aliasOf(tls.ask('POST auth/jwt/login', { role: 'web', jwt: svid }, { token: '' }));
  };
  for (const header of [{}, { typ: 'JWT' }, { typ: 'JOSE' }]) expect(await login(header)).toBe(ID);
  expect(await login({ kid: 'x509-svid' })).toBe(400);
  expect(await login({ typ: 'JOSE' }, 'ana')).toBe(400);
});

it('an X.509-SVID without a common name has its ID as the alias', async () => {
  const by = await make({ name: 'O=SPIFFE', isCa: true, uris: ['spiffe://shop.example'] });
  await tls.ask('POST auth/cert/certs/web', { certificate: by.certificate, allowed_uri_sans: ID });
  const login = (name: string, ...uris: string[]) => aliasOfCertificate({ name, uris, by });
  expect(await login('C=US, O=SPIRE', ID)).toBe(ID);
  expect(await login('', ID)).toBe(ID);
  expect(await login('CN=web', ID)).toBe('web');
  expect(await login(`CN=${ID}-admin`, ID)).toBe(ID);
  expect(await login('O=SPIRE', `${ID}-admin`, ID)).toBe('');
  expect(await login('O=SPIRE', `${ID}-admin`)).toBe(400);
  const { certificate } = await make({ name: '', uris: [ID], by });
  expect((await tls.ask('POST auth/cert/certs/pinned', { certificate })).status).toBe(204);
});

it("a CA that is limited to its trust domain cannot put another one's ID into a common name", async () => {
  const permitted = Buffer.concat([
    Buffer.from('3012a010300e860c', 'hex'),
    Buffer.from('bank.example'),
  ]);
  const extensions = [new x509.Extension('2.5.29.30', true, permitted)];
  const by = await make({ name: 'O=Bank', isCa: true, extensions });
  await tls.ask('POST auth/cert/certs/bank', { certificate: by.certificate });
  const uris = ['spiffe://bank.example/web'];
  expect(await aliasOfCertificate({ name: 'O=SPIRE', uris, by })).toBe(uris[0]);
  expect(await aliasOfCertificate({ name: `CN=${ID}`, uris, by })).toBe(400);
});
