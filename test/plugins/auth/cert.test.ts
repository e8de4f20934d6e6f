import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  X509Certificate,
} from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { Agent, request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { cert } from '../../../src/plugins/auth/index.ts';
import { pkiEngine } from '../../../src/plugins/engines/index.ts';
import { certificateReader } from '../../../src/server/cluster/certificates/index.ts';
import { warningOf } from '../../api/http/http-vault.ts';
import { type CertificateOptions, type Issued, issue, revoke } from '../../harness/certificates.ts';
import { forgetExactAliases } from '../../harness/change-stored.ts';
import { outageTokenLife } from '../../harness/outage.ts';
import { startTlsVault, type TlsVault } from '../../harness/tls-vault.ts';
import { x509 } from '../../harness/x509.ts';

let tls: TlsVault;
let nowMs: number;
let ca: Issued;
let certificatesRead = 0;
const make = (wish: Partial<CertificateOptions>) =>
  issue({ name: 'CN=web', by: ca, ...wish }, nowMs);
const role = (name: string, body: object) => tls.ask(`POST auth/cert/certs/${name}`, body);
const login = (shown: Pick<Issued, 'certificate' | 'privateKey'> | undefined, name?: string) =>
  tls.ask('POST auth/cert/login', { name }, { token: '', ...(shown ? { shown } : {}) });
const isLetIn = async (wish: Partial<CertificateOptions>, name = 'all') =>
  (await login(await make(wish), name)).status === 200;

beforeAll(async () => {
  const counting: typeof certificateReader = {
    ...certificateReader,
    certificate(der) {
      certificatesRead++;
      return certificateReader.certificate(der);
    },
  };
  tls = await startTlsVault([cert(counting)]);
  nowMs = tls.vault.clock.nowMs;
  await tls.ask('POST sys/auth/cert', { type: 'cert' });
  ca = await issue({ name: 'CN=Company CA', isCa: true }, nowMs);
  await role('all', { certificate: ca.certificate, token_policies: 'team' });
});
afterAll(() => tls[Symbol.asyncDispose]());

describe('a login by certificate', () => {
  it('issues a token for a certificate that an authority has signed, with its details as metadata', async () => {
    const { json } = await login(await make({ name: 'CN=web, OU=shop', serial: '0a0b' }));
    expect(json.auth).toMatchObject({
      policies: ['default', 'team'],
      metadata: { cert_name: 'all', common_name: 'web', serial_number: '2571' },
    });
    const entity = async () =>
      (await tls.ask(`GET identity/entity/id/${json.auth.entity_id}`)).json.data.aliases[0];
    expect((await entity()).metadata).toBeNull();
    const settings = { enable_identity_alias_metadata: true, disable_binding: false };
    await tls.ask('POST auth/cert/config', settings);
    expect((await tls.ask('GET auth/cert/config')).json.data).toEqual(settings);
    await login(await make({ name: 'CN=web, OU=shop', serial: '0a0c' }));
    expect((await entity()).metadata).toMatchObject({ common_name: 'web' });
    const told = (await tls.ask('GET auth/cert/certs/ALL')).json.data;
    expect(told).toMatchObject({ certificate: ca.certificate, allowed_names: [] });
    await role('plain', { certificate: ca.certificate, display_name: '' });
    expect((await tls.ask('GET auth/cert/certs/plain')).json.data.display_name).toBe('plain');
    await tls.ask('DELETE auth/cert/certs/plain');
  });

  it.each([
    (user: string) => `DC=test, DC=corp, CN=Users, CN=${user}`,
    (user: string) => `CN=${user}, CN=Users, DC=corp, DC=test`,
  ])('tells apart the users in a container of Active Directory, in either order', async (name) => {
    const enter = async (user: string) => (await login(await make({ name: name(user) }))).json.auth;
    const ana = await enter('ana');
    const bob = await enter('bob');
    expect([ana.metadata.common_name, bob.metadata.common_name]).toEqual(['ana', 'bob']);
    expect(ana.entity_id).not.toBe(bob.entity_id);
  });

  it('does not free the users of a container from the restrictions of an entity that they shared', async () => {
    const shared = (await login(await make({ name: 'CN=Temps' }))).json.auth.entity_id;
    await forgetExactAliases(tls.vault, shared);
    expect(await isLetIn({ name: 'CN=Temps, CN=cy' })).toBe(true);
    expect(await isLetIn({ name: 'CN=Temps' })).toBe(false);
    await tls.ask(`POST identity/entity/id/${shared}`, { policies: 'no-payroll' });
    expect(await isLetIn({ name: 'CN=Temps, CN=di' })).toBe(false);
    await tls.ask(`DELETE identity/entity/id/${shared}`);
    expect(await isLetIn({ name: 'CN=Temps, CN=di' })).toBe(true);
  });

  it('gives policies the names in the certificate only if the method is set to', async () => {
    const { accessor } = (await tls.ask('GET sys/auth/cert')).json.data;
    const path = `secret/data/{{identity.entity.aliases.${accessor}.metadata.common_name}}`;
    const policy = `path "${path}" { capabilities = ["create", "update"] }`;
    await tls.ask('POST sys/policies/acl/by-name', { policy });
    await role('named', { certificate: ca.certificate, token_policies: 'by-name' });
    const statuses = [];
    for (const enabled of [false, true]) {
      await tls.ask('POST auth/cert/config', { enable_identity_alias_metadata: enabled });
      const { json } = await login(await make({ name: 'CN=named' }), 'named');
      const token = String(json.auth.client_token);
      statuses.push((await tls.ask('POST secret/data/named', { data: {} }, { token })).status);
    }
    expect(statuses).toEqual([403, 200]);
    await tls.ask('DELETE auth/cert/certs/named');
  });

  it('is refused without a certificate, with an unknown one, and for a missing role', async () => {
    const own = await issue({ name: 'CN=web' }, nowMs);
    const answers = [await login(undefined), await login(own), await login(await make({}), 'none')];
    expect(answers.map(({ status }) => status)).not.toContain(200);
    expect(new Set(answers.map(({ json }) => JSON.stringify(json))).size).toBe(1);
  });

  it('parses the certificates of all roles once, not for each unknown client', async () => {
    const authorities = await Promise.all(
      Array.from({ length: 20 }, (_, at) => issue({ name: `CN=CA ${at}`, isCa: true }, nowMs)),
    );
    for (const [at, { certificate }] of authorities.entries())
      await role(`of-${at}`, { certificate });
    const own = await issue({ name: 'CN=web' }, nowMs);
    await login(own);
    certificatesRead = 0;
    for (let tried = 0; tried < 3; tried++) await login(own);
    // Each login only reads the certificate that the client has shown.
    expect(certificatesRead).toBe(3);
    const [first] = authorities;
    expect((await login(await make({ by: first ?? ca }))).json.auth.metadata.cert_name).toBe(
      'of-0',
    );
    for (const at of authorities.keys()) await tls.ask(`DELETE auth/cert/certs/of-${at}`);
  });

  it('is refused to an authority of the same name and serial number', async () => {
    const like = { name: ca.x509.subject, serial: ca.x509.serialNumber, isCa: true };
    const false_ = await issue(like, nowMs);
    expect(await isLetIn({ by: false_ })).toBe(false);
  });

  it('follows a chain that the client sends, as far as each may sign the next', async () => {
    const middle = await make({ name: 'CN=Middle', isCa: true, pathLength: 0 });
    const web = await make({ by: middle });
    expect((await login(web, 'all')).status).toBe(400);
    const whole = { ...web, certificate: web.certificate + middle.certificate };
    expect((await login(whole, 'all')).status).toBe(200);
    const low = await make({ name: 'CN=Low', isCa: true, by: middle });
    const below = await make({ by: low });
    const sent = below.certificate + low.certificate + middle.certificate;
    expect((await login({ ...below, certificate: sent }, 'all')).status).toBe(400);
    const noCa = await make({ name: 'CN=Nobody' });
    const forged = await make({ by: noCa });
    const bundle = forged.certificate + noCa.certificate;
    expect((await login({ ...forged, certificate: bundle }, 'all')).status).toBe(400);
  });

  it('finds its chain among several certificates of one CA', async () => {
    const middle = await make({ name: 'CN=Middle', isCa: true });
    const same = { name: 'CN=Middle', isCa: true, keys: middle.keys };
    const crossed = await make({
      ...same,
      by: await issue({ name: 'CN=Other', isCa: true }, nowMs),
    });
    const web = await make({ by: middle });
    const certificate = web.certificate + crossed.certificate + middle.certificate;
    expect((await login({ ...web, certificate }, 'all')).status).toBe(200);
  });

  it('knows the whole chain of a client that resumes its TLS session', async () => {
    const middle = await make({ name: 'CN=Middle', isCa: true });
    const web = await make({ by: middle });
    const { ca: trusted } = tls.identity;
    const cert = web.certificate + middle.certificate;
    const agent = new Agent({ ca: trusted, cert, key: web.privateKey });
    const enter = async () => {
      const asked = request(`https://${tls.address}/v1/auth/cert/login`, { method: 'PUT', agent });
      asked.end('{"name":"all"}');
      const [answer] = await once(asked, 'response');
      await text(answer);
      return [answer.statusCode, (answer.socket as TLSSocket).isSessionReused()];
    };
    expect(await enter()).toEqual([200, false]);
    expect(await enter()).toEqual([200, true]);
    agent.destroy();
  });

  it('checks the validity period, the key usage and critical extensions', async () => {
    expect(await isLetIn({ untilMs: nowMs - 1000 })).toBe(false);
    expect(await isLetIn({ fromMs: nowMs + 60_000 })).toBe(false);
    expect(await isLetIn({ usages: ['1.3.6.1.5.5.7.3.1'] })).toBe(false);
    expect(await isLetIn({ usages: [] })).toBe(true);
    const extensions = [new x509.Extension('1.2.3.4', true, new Uint8Array([5, 0]))];
    expect(await isLetIn({ extensions })).toBe(false);
  });

  it('accepts a single certificate by all its bytes, and no similar one', async () => {
    const mine = await issue({ name: 'CN=robot', serial: '77' }, nowMs);
    await role('one', { certificate: mine.certificate });
    expect((await login(mine, 'one')).status).toBe(200);
    const like = await issue({ name: 'CN=robot', serial: '77' }, nowMs);
    const sameKey = await issue(
      { name: 'CN=robot', serial: '77', keys: mine.keys, dns: ['a'] },
      nowMs,
    );
    expect((await login(like, 'one')).status).toBe(400);
    expect((await login(sameKey, 'one')).status).toBe(400);
  });

  it.each([
    ['allowed_names', 'web*', { name: 'CN=web-1' }, { name: 'CN=db-1' }],
    ['allowed_names', 'WEB.example', { dns: ['WEB.example'] }, { name: 'CN=web.example' }],
    ['allowed_common_names', 'web', { name: 'CN=web' }, { name: 'CN=x', dns: ['web'] }],
    ['allowed_dns_sans', '*.Shop.example', { dns: ['a.shop.example'] }, { dns: ['shop.example'] }],
    ['allowed_email_sans', '*@shop.example', { emails: ['a@shop.example'] }, { emails: ['a@b'] }],
    ['allowed_uri_sans', 'spiffe://a/*', { uris: ['spiffe://a/b'] }, { uris: ['spiffe://ab'] }],
    ['allowed_organizations', 'shop', { name: 'CN=a, O=shop' }, { name: 'CN=a, OU=shop' }],
    ['allowed_organizational_units', 'shop', { name: 'CN=a, OU=shop' }, { name: 'CN=shop' }],
  ] as const)('is bound by %s', async (field, pattern, good, bad) => {
    await role(field, { certificate: ca.certificate, [field]: pattern });
    expect(await isLetIn(good, field)).toBe(true);
    expect(await isLetIn(bad, field)).toBe(false);
  });

  it('is bound by extensions, and can copy them into metadata', async () => {
    const id = '1.2.3.45';
    const saying = (value: string) =>
      new x509.Extension(id, false, Buffer.from([0x0c, value.length, ...Buffer.from(value)]));
    const bound = { required_extensions: `${id}:team-*`, allowed_metadata_extensions: id };
    await role('extended', { certificate: ca.certificate, ...bound });
    const { json } = await login(await make({ extensions: [saying('team-a')] }), 'extended');
    expect(json.auth.metadata).toMatchObject({ '1-2-3-45': 'team-a' });
    expect(await isLetIn({ extensions: [saying('other')] }, 'extended')).toBe(false);
    expect(await isLetIn({}, 'extended')).toBe(false);
    const holding = (...bytes: readonly number[]) => ({
      extensions: [new x509.Extension(id, false, Buffer.from(bytes))],
    });
    const long = Buffer.from('team-'.padEnd(200, 'a'));
    const wide = Buffer.from('team-a', 'utf16le').swap16();
    expect(await isLetIn(holding(0x0c, 0x81, 200, ...long), 'extended')).toBe(true);
    expect(await isLetIn(holding(0x1e, 12, ...wide), 'extended')).toBe(true);
    expect(await isLetIn(holding(0x30, 0), 'extended')).toBe(false);
    await role('extended', { required_extensions: `${id}:*` });
    expect(await isLetIn(holding(0x30, 0), 'extended')).toBe(true);
    expect(await isLetIn({}, 'extended')).toBe(false);
  });

  it('reaches the leader through a follower', async () => {
    tls.follow();
    try {
      expect((await login(await make({}))).status).toBe(200);
      expect((await login(undefined)).status).toBe(400);
    } finally {
      tls.vault.set.leader = true;
    }
  });
});

describe('a revoked certificate', () => {
  it.each([false, true])('is refused if the role trusts it directly (CA: %s)', async (isCa) => {
    const trusted = await make({ name: 'CN=Direct', isCa });
    const client = isCa ? await make({ by: trusted }) : trusted;
    await role('direct', { certificate: trusted.certificate });
    const statuses = [];
    for (const issuer of [await issue({ name: 'CN=Other', isCa: true }, nowMs), ca]) {
      await tls.ask('POST auth/cert/crls/company', { crl: await revoke(issuer, [trusted], nowMs) });
      statuses.push((await login(client, 'direct')).status);
    }
    await tls.ask('DELETE auth/cert/crls/company');
    await tls.ask('DELETE auth/cert/certs/direct');
    expect(statuses).toEqual([200, 400]);
  });

  it('is refused from the first login on, as is any certificate while the list has expired', async () => {
    const [bad, good] = [await make({}), await make({})];
    const put = (crl: string) => tls.ask('POST auth/cert/crls/company', { crl });
    const { status } = await put('no list');
    expect(status).toBe(400);
    const other = await issue({ name: ca.x509.subject, isCa: true }, nowMs);
    await put(await revoke(other, [good], nowMs));
    expect((await login(good)).status).toBe(200);
    await put(await revoke(ca, [bad], nowMs));
    // A node that has just started reads the lists at its first login.
    const first = (one: Issued) =>
      tls.vault.callOther(
        'cert.login',
        { mount: 'cert', name: 'all' },
        { token: undefined, clientCertificates: [new Uint8Array(one.x509.rawData)] },
      );
    await expect(first(bad)).rejects.toMatchObject({ code: 'auth.wrong-credentials' });
    expect(await first(good)).toHaveProperty('token');
    expect([(await login(bad)).status, (await login(good)).status]).toEqual([400, 200]);
    await put(await revoke(ca, [], nowMs, nowMs - 1));
    expect((await login(good)).status).toBe(400);
    await tls.ask('DELETE auth/cert/crls/company');
    expect((await login(bad)).status).toBe(200);
  });
});

describe('a list of revoked certificates with an address', () => {
  let served = '';
  let status = 200;
  const server = createServer((_, response) => response.writeHead(status).end(served));
  let url = '';
  beforeAll(async () => {
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/company.crl`;
  });
  afterAll(() => void server.close());
  const put = (body: object) => tls.ask('POST auth/cert/crls/fetched', body);

  it('is fetched now and before it expires, and the stored one applies until then', async () => {
    const [first, second] = [await make({}), await make({})];
    served = await revoke(ca, [first], nowMs);
    expect((await put({ url })).status).toBe(204);
    expect((await tls.ask('GET auth/cert/crls/fetched')).json.data).toMatchObject({ url });
    expect([(await login(first)).status, (await login(second)).status]).toEqual([400, 200]);

    const { clock, vault } = tls.vault;
    vault.start();
    const isRead = async (one: Issued, wanted: number) => {
      clock.advance(5_000);
      expect((await login(one)).status).toBe(wanted);
    };
    // The list is valid for an hour, and the next one is requested after half of that.
    served = await revoke(ca, [first, second], nowMs + 60_000, nowMs + 5 * 3_600_000);
    clock.advance(31 * 60_000);
    await expect.poll(() => isRead(second, 400)).toBeUndefined();
  });

  it('is accepted only from an authority of a role, and only in a valid format', async () => {
    const stranger = await issue({ name: ca.x509.subject, isCa: true }, nowMs);
    const lists = [await revoke(stranger, [], nowMs), 'no list', ''];
    for (served of lists) expect((await put({ url })).status).toBe(400);
    // A list that would be taken from an answer without an error.
    served = await revoke(ca, [], nowMs + 120_000, nowMs + 5 * 3_600_000);
    status = 404;
    expect((await put({ url })).status).toBe(400);
    status = 200;
    expect((await put({ url: url.replace('http', 'ftp') })).status).toBe(400);
    expect((await put({ url, crl: await revoke(ca, [], nowMs) })).status).toBe(400);
    expect((await put({})).status).toBe(400);
    await tls.ask('DELETE auth/cert/crls/fetched');
  });
});

describe('a renewal', () => {
  const renew = async (token: string, shown?: Issued) =>
    (await tls.ask('POST auth/token/renew-self', {}, { token, ...(shown ? { shown } : {}) }))
      .status;

  it('requires the same certificate, which must still be accepted', async () => {
    const [mine, other] = [await make({}), await make({})];
    const token = (await login(mine, 'all')).json.auth.client_token as string;
    expect(await renew(token, mine)).toBe(200);
    expect(await renew(token)).toBe(400);
    expect(await renew(token, other)).toBe(400);
    await tls.ask('POST auth/cert/config', { disable_binding: true });
    expect([await renew(token, other), await renew(token)]).toEqual([200, 400]);
    await tls.ask('POST auth/cert/config', { disable_binding: false });
    const crl = await revoke(ca, [mine], nowMs);
    await tls.ask('POST auth/cert/crls/company', { crl });
    expect(await renew(token, mine)).toBe(400);
    await tls.ask('DELETE auth/cert/crls/company');
    await tls.ask('DELETE auth/cert/certs/all');
    expect(await renew(token, mine)).toBe(400);
  });
});

it('a role warns if its certificate cannot accept any login', async () => {
  const ended = await issue({ name: 'CN=Old CA', isCa: true, untilMs: nowMs - 1 }, nowMs);
  const told = await role('ended', { certificate: ended.certificate });
  expect(warningOf(told)).toBe(
    'The certificate "CN=Old CA" cannot be used to log in: it has expired',
  );
  expect((await role('good', { certificate: ca.certificate })).status).toBe(204);
  for (const name of ['ended', 'good']) await tls.ask(`DELETE auth/cert/certs/${name}`);
});

it('a token from an outage ends with a new revocation list, but not with another role', async () => {
  await using own = await startTlsVault([cert(certificateReader)]);
  const shown = await make({});
  const put = (name: string, names: string) =>
    own.ask(`POST auth/cert/certs/${name}`, {
      certificate: ca.certificate,
      allowed_common_names: names,
    });
  await own.ask('POST sys/auth/cert', { type: 'cert' });
  await put('a', 'other');
  await put('web', 'web');
  const enter = () => own.ask('POST auth/cert/login', {}, { token: '', shown });
  expect(await outageTokenLife(own.vault, 'web', enter, () => put('web', 'web,api'))).toEqual([
    true,
    false,
  ]);
  const crl = await revoke(ca, [shown], nowMs);
  const life = await outageTokenLife(
    own.vault,
    'web',
    enter,
    () => put('a', 'third'),
    () => own.ask('POST auth/cert/crls/new', { crl }),
  );
  expect(life).toEqual([true, true, false]);
});

/** A private key with the public key of a certificate, and the secret numbers of another key. */
function forgedKey(certificate: string) {
  const { publicKey } = new X509Certificate(certificate);
  const other =
    publicKey.asymmetricKeyType === 'ec'
      ? generateKeyPairSync('ec', { namedCurve: 'P-256' })
      : generateKeyPairSync('rsa', { modulusLength: 2048 });
  const numbersOf = (key: KeyObject) => {
    const { n = '', x = '', y = '' } = key.export({ format: 'jwk' });
    return Buffer.concat([n, x, y].map((one) => Buffer.from(one, 'base64url')));
  };
  const der = other.privateKey.export({ type: 'pkcs8', format: 'der' });
  numbersOf(publicKey).copy(der, der.indexOf(numbersOf(other.publicKey)));
  const key = createPrivateKey({ key: der, type: 'pkcs8', format: 'der' });
  expect(createPublicKey(key).equals(publicKey)).toBe(true);
  return key.export({ type: 'pkcs8', format: 'pem' });
}

describe('a certificate of a PKI engine', () => {
  let own: TlsVault;
  const post = async (path: string, body: object = {}) =>
    (await own.ask(`POST ${path}`, body)).json?.data;
  const enter = (shown: Pick<Issued, 'certificate' | 'privateKey'>, namespace = '') =>
    own.ask(`POST ${namespace}auth/cert/login`, {}, { token: '', shown });
  /** Mounts a CA that the logins of a namespace trust, and returns a function that issues its certificates. */
  const trust = async (mount: string, namespace = '', home = '', keyType = 'ec') => {
    await post(`${home}sys/mounts/${mount}`, { type: 'pki', seal_wrap: mount === 'wrapped' });
    const { certificate } = await post(`${home}${mount}/root/generate/internal`, {
      common_name: mount,
      key_type: keyType,
    });
    await post(`${home}${mount}/roles/any`, { allow_any_name: true, key_type: keyType, ttl: '1h' });
    await post(`${namespace}auth/cert/certs/${mount}`, { certificate });
    return async () => {
      const leaf = await post(`${home}${mount}/issue/any`, { common_name: 'web' });
      return { ...leaf, privateKey: leaf.private_key };
    };
  };
  beforeAll(async () => {
    own = await startTlsVault([cert(certificateReader), pkiEngine()]);
    await post('sys/auth/cert', { type: 'cert' });
    return () => own[Symbol.asyncDispose]();
  });

  it('neither logs in nor renews its token once it is revoked', async () => {
    const next = await trust('pki');
    const shown = await next();
    const token = (await enter(shown)).json.auth.client_token;
    const renew = async () =>
      (await own.ask('POST auth/token/renew-self', {}, { token, shown })).status;
    expect(await renew()).toBe(200);
    await post('pki/revoke', { serial_number: shown.serial_number });
    expect((await enter(shown)).status).toBe(400);
    expect(await renew()).not.toBe(200);
    expect((await enter(await next())).status).toBe(200);
    await own.ask('DELETE pki/issuer/default');
    expect((await enter(shown)).status).toBe(400);
  });

  it('is refused once its CA is revoked, also in a namespace below', async () => {
    await post('sys/namespaces/team');
    await post('team/sys/auth/cert', { type: 'cert' });
    const shown = await (await trust('shared', 'team/'))();
    expect((await enter(shown, 'team/')).status).toBe(200);
    await post('shared/issuer/default/revoke');
    expect((await enter(shown, 'team/')).status).toBe(400);
  });

  it('is refused once the engine of another namespace has revoked it, also if that is newer than the first login', async () => {
    for (const name of ['issuing', 'using']) await post(`sys/namespaces/${name}`);
    await post('using/sys/auth/cert', { type: 'cert' });
    for (const mount of ['first', 'second']) {
      const shown = await (await trust(mount, 'using/', 'issuing/'))();
      expect((await enter(shown, 'using/')).status).toBe(200);
      await post(`issuing/${mount}/revoke`, { serial_number: shown.serial_number });
      expect((await enter(shown, 'using/')).status).toBe(400);
      await own.ask(`DELETE issuing/${mount}/issuer/default`);
      expect((await enter(shown, 'using/')).status).toBe(400);
      await own.ask(`DELETE issuing/sys/mounts/${mount}`);
      expect((await enter(shown, 'using/')).status).toBe(400);
    }
  });

  it('is refused while the HSM of the engine that has revoked it is away, and others still log in', async () => {
    await post('sys/namespaces/guarded');
    const next = await trust('wrapped', '', 'guarded/');
    const revoked = await next();
    const valid = await next();
    await post('guarded/wrapped/revoke', { serial_number: revoked.serial_number });
    own.vault.set.hsmAway = true;
    const statuses = [(await enter(revoked)).status, (await enter(valid)).status];
    own.vault.set.hsmAway = false;
    expect(statuses).toEqual([503, 200]);
    expect((await enter(revoked)).status).toBe(400);
  });

  it('is refused if it is trusted by itself, and the engine of a namespace below has revoked it', async () => {
    await post('sys/namespaces/below');
    const shown = await (await trust('pinning', '', 'below/'))();
    await post('auth/cert/certs/pinning', { certificate: shown.certificate });
    expect((await enter(shown)).status).toBe(200);
    await post('below/pinning/revoke', { serial_number: shown.serial_number });
    expect((await enter(shown)).status).toBe(400);
  });

  it.each(['ec', 'rsa'] as const)(
    'cannot be revoked by a tenant who lacks the %s key of its CA',
    async (type) => {
      const shown = await (await trust(`victim-${type}`, '', '', type))();
      const tenant = `tenant-${type}`;
      await post(`sys/namespaces/${tenant}`);
      await post(`${tenant}/sys/mounts/pki`, { type: 'pki' });
      const imported = await own.ask(`POST ${tenant}/pki/issuers/import/cert`, {
        pem_bundle: shown.issuing_ca,
      });
      const forged = { pem_bundle: forgedKey(shown.issuing_ca) };
      expect((await own.ask(`POST ${tenant}/pki/keys/import`, forged)).status).toBe(400);
      await post(`${tenant}/pki/revoke`, { certificate: shown.certificate });
      await post(`${tenant}/pki/issuer/${imported.json.data.imported_issuers[0]}/revoke`);
      const proof = {
        serial_number: shown.serial_number,
        private_key: forgedKey(shown.certificate),
      };
      expect((await own.ask(`POST victim-${type}/revoke-with-key`, proof)).status).toBe(400);
      expect((await enter(shown)).status).toBe(200);
    },
  );

  it("does not take another CA's certificate with its serial number along", async () => {
    const { serial_number } = await (await trust('mine'))();
    await post('mine/revoke', { serial_number });
    await post('auth/cert/certs/company', { certificate: ca.certificate });
    expect((await enter(await make({ serial: serial_number.replaceAll(':', '') }))).status).toBe(
      200,
    );
  });
});
