import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { cert } from '../../../src/plugins/auth/index.ts';
import { certificateReader } from '../../../src/server/cluster/certificates/index.ts';
import { type CertificateOptions, type Issued, issue } from '../../harness/certificates.ts';
import { hasOpenssl } from '../../harness/openssl.ts';
import { type Responder, startResponder } from '../../harness/responder.ts';
import { startTlsVault, type TlsVault } from '../../harness/tls-vault.ts';
import { x509 } from '../../harness/x509.ts';

const OCSP_SIGNING = '1.3.6.1.5.5.7.3.9';

/**
 * One vault with the default settings, and one that may query responders on this machine if a certificate
 * names them.
 */
let tls: TlsVault;
let near: TlsVault;
let ca: Issued;
let company: Responder;
let other: Responder;
let web: Issued;
const make = (wish: Partial<CertificateOptions> = {}) =>
  issue({ name: 'CN=web', by: ca, ...wish }, Date.now());
const naming = (url: string) => [new x509.AuthorityInfoAccessExtension({ ocsp: url })];
const role = async (body: object, at = tls) => {
  const settings = { certificate: ca.certificate, ocsp_enabled: true, ...body };
  await at.ask('DELETE auth/cert/certs/asked');
  return await at.ask('POST auth/cert/certs/asked', settings);
};
const statusOf = async (shown: Issued, at = tls) =>
  (await at.ask('POST auth/cert/login', { name: 'asked' }, { token: '', shown })).status;

beforeAll(async () => {
  tls = await startTlsVault([cert(certificateReader)]);
  near = await startTlsVault([cert(certificateReader, { allowsLoopback: true })]);
  for (const one of [tls, near]) {
    // The responder uses the machine's clock.
    one.vault.clock.nowMs = Date.now();
    await one.ask('POST sys/auth/cert', { type: 'cert' });
  }
  ca = await issue({ name: 'CN=Company CA', isCa: true }, Date.now());
  [company, other, web] = await Promise.all([startResponder(ca), startResponder(ca), make()]);
});
afterAll(async () => {
  for (const one of [tls, near, company, other]) await one[Symbol.asyncDispose]();
});
beforeEach(async () => {
  for (const one of [company, other]) {
    one.disturb(undefined);
    await one.know(new Map([[web, 'good']]));
  }
});

describe.runIf(hasOpenssl)('a role that checks revocation with OCSP', () => {
  it('accepts certificates that its responder calls good, and refuses revoked and unknown ones', async () => {
    await role({ ocsp_servers_override: company.url });
    expect(await statusOf(web)).toBe(200);
    await company.know(new Map([[web, 'revoked']]));
    expect(await statusOf(web)).toBe(400);
    await company.know(new Map());
    expect(await statusOf(web)).toBe(400);
  });

  it('checks again before a token is renewed', async () => {
    await role({ ocsp_servers_override: company.url });
    const asked = { name: 'asked' };
    const login = await tls.ask('POST auth/cert/login', asked, { token: '', shown: web });
    const by = { token: login.json.auth.client_token as string, shown: web };
    expect((await tls.ask('POST auth/token/renew-self', {}, by)).status).toBe(200);
    await company.know(new Map([[web, 'revoked']]));
    expect((await tls.ask('POST auth/token/renew-self', {}, by)).status).toBe(400);
  });

  it('refuses logins without an answer unless it fails open, and always refuses a revoked certificate', async () => {
    const strict = { ocsp_servers_override: company.url };
    for (const answer of [{ status: 500 }, { status: 302, location: other.url }]) {
      company.disturb(answer);
      const before = other.asked;
      await role(strict);
      expect(await statusOf(web)).toBe(400);
      await role({ ...strict, ocsp_fail_open: true });
      expect(await statusOf(web)).toBe(200);
      // Answers can't send the vault to another address.
      expect(other.asked).toBe(before);
    }
    company.disturb(undefined);
    for (const state of ['revoked', undefined] as const) {
      await company.know(new Map(state === undefined ? [] : [[web, state]]));
      expect(await statusOf(web)).toBe(400);
    }
  });

  it('tries the next responder if one is silent, or queries all, which must then agree', async () => {
    const both = { ocsp_servers_override: [company.url, other.url] };
    await role(both);
    company.disturb({ status: 503 });
    expect(await statusOf(web)).toBe(200);
    company.disturb(undefined);
    await other.know(new Map([[web, 'revoked']]));
    expect(await statusOf(web)).toBe(200);
    await role({ ...both, ocsp_query_all_servers: true });
    expect(await statusOf(web)).toBe(400);
    await other.know(new Map([[web, 'good']]));
    expect(await statusOf(web)).toBe(200);
  });

  it('trusts only the authority and its delegated signers', async () => {
    const strangers = await issue({ name: ca.x509.subject, isCa: true }, Date.now());
    const [forSigning, forClients] = [
      await make({ name: 'CN=signer', usages: [OCSP_SIGNING] }),
      await make({ name: 'CN=client' }),
    ];
    const answers: number[] = [];
    for (const signer of [strangers, forClients, forSigning]) {
      await using responder = await startResponder(ca, signer);
      await responder.know(new Map([[web, 'good']]));
      await role({ ocsp_servers_override: responder.url });
      answers.push(await statusOf(web));
      await role({
        ocsp_servers_override: responder.url,
        ocsp_ca_certificates: strangers.certificate,
      });
      answers.push(await statusOf(web));
    }
    expect(answers).toEqual([400, 200, 400, 400, 200, 200]);
  });

  it('queries the responder that the certificate names, if an authority of the role has signed it', async () => {
    const mine = await make({ extensions: naming(company.url) });
    await company.know(new Map([[mine, 'good']]));
    await role({}, near);
    expect([await statusOf(mine, near), await statusOf(web, near)]).toEqual([200, 400]);
    const stranger = await issue({ name: 'CN=web', extensions: naming(company.url) }, Date.now());
    const before = company.asked;
    expect(await statusOf(stranger, near)).toBe(400);
    await role({ ocsp_enabled: false }, near);
    expect(await statusOf(mine, near)).toBe(200);
    expect(company.asked).toBe(before);
  });

  it('never queries its own machine because a certificate says so', async () => {
    const { port } = new URL(company.url);
    await role({});
    const before = company.asked;
    for (const host of ['127.0.0.1', 'localhost', '[::ffff:127.0.0.1]', '0.0.0.0', '0x7f.1']) {
      const sent = await make({ extensions: naming(`http://${host}:${port}`) });
      await company.know(new Map([[sent, 'good']]));
      expect(await statusOf(sent)).toBe(400);
    }
    expect(company.asked).toBe(before);
  });

  it('refuses an invalid responder address when it is written', async () => {
    const pinned = { certificate: web.certificate };
    expect((await role(pinned)).status).toBe(400);
    expect((await role({ ocsp_servers_override: company.url.replace('http', 'ftp') })).status).toBe(
      400,
    );
    const inBase64 = Buffer.from(ca.certificate).toString('base64');
    const known = { ocsp_ca_certificates: inBase64, ocsp_servers_override: company.url };
    expect((await role({ ...pinned, ...known })).status).toBe(204);
    expect(await statusOf(web)).toBe(200);
    await company.know(new Map([[web, 'revoked']]));
    expect(await statusOf(web)).toBe(400);
    const { data } = (await tls.ask('GET auth/cert/certs/asked')).json;
    expect(data).toMatchObject({
      ocsp_enabled: true,
      ocsp_servers_override: [company.url],
      ocsp_fail_open: false,
    });
  });

  it('refuses an answer that is too old or has expired', async () => {
    await role({ ocsp_servers_override: company.url, ocsp_this_update_max_age: '10m' });
    expect(await statusOf(web)).toBe(200);
    // This must be the last test that uses the clock, because a vault's time never goes back.
    tls.vault.clock.nowMs += 20 * 60_000;
    expect(await statusOf(web)).toBe(400);
    await role({ ocsp_servers_override: company.url });
    expect(await statusOf(web)).toBe(200);
    tls.vault.clock.nowMs += 50 * 60_000;
    expect(await statusOf(web)).toBe(400);
  });
});
