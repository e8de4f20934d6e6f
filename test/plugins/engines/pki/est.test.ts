import { execFile } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { cert, userpass } from '../../../../src/plugins/auth/index.ts';
import { pkiEngine } from '../../../../src/plugins/engines/index.ts';
import { certificateReader } from '../../../../src/server/cluster/certificates/index.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';
import { startTlsVault, type TlsVault } from '../../../harness/tls-vault.ts';

const run = promisify(execFile);
const ENROL = 'path "pki/enroll/sensor" { capabilities = ["update"] }';

let vault: TlsVault;
let folder: string;
const file = (name: string) => join(folder, name);

beforeAll(async () => {
  vault = await startTlsVault([pkiEngine(), cert(certificateReader), userpass()]);
  const { ask } = vault;
  await ask('POST sys/mounts/pki', { type: 'pki' });
  const { json } = await ask('POST pki/root/generate/internal', {
    common_name: 'Sensors',
    ttl: '8760h',
  });
  await ask('POST pki/roles/sensor', {
    allow_any_name: true,
    enforce_hostnames: false,
    key_type: 'any',
    ttl: '24h',
  });
  await ask('POST sys/policy/sensor', { policy: ENROL });
  await ask('POST sys/auth/cert', { type: 'cert' });
  await ask('POST auth/cert/certs/sensor', {
    certificate: json.data.certificate,
    token_policies: 'sensor',
    token_type: 'batch',
  });
});
afterAll(() => vault[Symbol.asyncDispose]());
beforeEach(() => {
  folder = temporaryFolder();
  writeFileSync(file('ca.pem'), vault.identity.ca);
});

/** Sends a request by curl, as the reference describes it. @returns the status, and the certificates in PEM. */
async function est(what: string, ...options: readonly string[]) {
  // A leading "/" replaces the label.
  const path = what.startsWith('/') ? what : `/sensor/${what}`;
  const url = `https://${vault.address}/.well-known/est${path}`;
  const out = file('answer');
  const { stdout } = await run('curl', [
    '--silent',
    '--noproxy',
    '*',
    '--cacert',
    file('ca.pem'),
    '--output',
    out,
    '--write-out',
    '%{http_code} %{content_type}',
    ...options,
    url,
  ]);
  if (!stdout.startsWith('200')) {
    return { status: stdout.slice(0, 3), pem: existsSync(out) ? readFileSync(out, 'utf8') : '' };
  }
  expect(stdout).toBe('200 application/pkcs7-mime; smime-type=certs-only');
  writeFileSync(file('answer.der'), Buffer.from(readFileSync(out, 'utf8'), 'base64'));
  const printed = await run('openssl', [
    'pkcs7',
    '-inform',
    'DER',
    '-in',
    file('answer.der'),
    '-print_certs',
  ]);
  return { status: '200', pem: printed.stdout };
}

/** A key and a request for it, as curl's options. */
async function requestFor(name: string, key: string) {
  await run('openssl', [
    'req',
    '-new',
    '-newkey',
    'ec',
    '-pkeyopt',
    'ec_paramgen_curve:P-256',
    '-nodes',
    '-subj',
    `/CN=${name}`,
    '-keyout',
    file(`${key}.key`),
    '-outform',
    'DER',
    '-out',
    file(`${key}.csr`),
  ]);
  // In lines, as many devices send it.
  const lines = readFileSync(file(`${key}.csr`))
    .toString('base64')
    .replace(/.{64}/g, '$&\n');
  writeFileSync(file(`${key}.b64`), lines);
  return [
    '--header',
    'Content-Type: application/pkcs10',
    '--data-binary',
    `@${file(`${key}.b64`)}`,
  ];
}

/** A code with which one device gets its first certificate. */
async function codeFor(device: string): Promise<string> {
  const { json } = await vault.ask('POST auth/token/create', {
    policies: ['sensor'],
    num_uses: 1,
    ttl: '1h',
    meta: { device },
  });
  return json.auth.client_token;
}

async function enrolled(device: string): Promise<readonly string[]> {
  const sent = await requestFor(device, device);
  const { status, pem } = await est(
    'simpleenroll',
    '--user',
    `${device}:${await codeFor(device)}`,
    ...sent,
  );
  expect({ status, pem }).toMatchObject({ status: '200', pem: expect.stringContaining(device) });
  writeFileSync(file(`${device}.pem`), pem);
  return ['--cert', file(`${device}.pem`), '--key', file(`${device}.key`)];
}

/** A certificate of another CA that the vault trusts, as curl's options. */
async function manufactured(device: string): Promise<readonly string[]> {
  const { ask } = vault;
  await ask('POST sys/mounts/factory', { type: 'pki' });
  const root = { common_name: 'Factory', key_type: 'ec', ttl: '48h' };
  const { certificate } = (await ask('POST factory/root/generate/internal', root)).json.data;
  await ask('POST auth/cert/certs/factory', { certificate, token_policies: 'sensor' });
  await ask('POST factory/roles/any', { allow_any_name: true, key_type: 'ec', ttl: '24h' });
  const { data } = (await ask('POST factory/issue/any', { common_name: device })).json;
  writeFileSync(file('factory.pem'), `${data.certificate}\n${data.private_key}\n`);
  return ['--cert', file('factory.pem')];
}

describe('a device', () => {
  it('gets the CA certificates without a login', async () => {
    const { pem } = await est('cacerts');
    expect(pem).toContain('CN = Sensors');
    expect((await est('csrattrs')).status).toBe('204');
  });

  it('gets one certificate with a code, and only for its own name', async () => {
    const code = await codeFor('one');
    const other = await requestFor('two', 'two');
    expect(
      (await est('simpleenroll', '--user', `two:${await codeFor('one')}`, ...other)).status,
    ).toBe('400');
    const own = await requestFor('one', 'one');
    expect((await est('simpleenroll', ...own)).status).toBe('401');
    expect((await est('simpleenroll', '--user', `one:${code}`, ...own)).status).toBe('200');
    expect((await est('simpleenroll', '--user', `one:${code}`, ...own)).status).toBe('403');
  });

  it('renews its certificate with it, for a new key, until it is lost', async () => {
    const shown = await enrolled('three');
    const again = await requestFor('three', 'new');
    expect((await est('simplereenroll', ...shown, ...again)).pem).toContain('CN = three');
    const foreign = await requestFor('four', 'four');
    expect((await est('simplereenroll', ...shown, ...foreign)).status).toBe('400');

    const { json } = await vault.ask('POST pki/revoke-device', { name: 'three' });
    expect(json.data.serial_numbers).toHaveLength(2);
    expect((await est('simplereenroll', ...shown, ...again)).status).toBe('401');
    const others = await enrolled('five');
    expect(
      (await est('simplereenroll', ...others, ...(await requestFor('five', 'new')))).status,
    ).toBe('200');
  });

  it("enrolls with its manufacturer's certificate, and once it is lost only with a new code", async () => {
    const made = await manufactured('six');
    const sent = await requestFor('six', 'six');
    expect((await est('simpleenroll', ...made, ...sent)).pem).toContain('CN = six');
    const foreign = await requestFor('seven', 'seven');
    expect((await est('simpleenroll', ...made, ...foreign)).pem).toContain('its own name');

    const unused = ['--user', `six:${await codeFor('six')}`];
    await vault.ask('POST pki/revoke-device', { name: 'six' });
    for (const proof of [made, unused])
      expect(await est('simpleenroll', ...proof, ...sent)).toEqual({
        status: '400',
        pem: expect.stringContaining('revoked as lost'),
      });

    vault.vault.clock.advance(1);
    const found = await enrolled('six');
    const again = await requestFor('six', 'new');
    expect((await est('simplereenroll', ...found, ...again)).status).toBe('200');
    // A device that replaces the lost one does not let that one in again.
    expect((await est('simpleenroll', ...made, ...again)).status).toBe('400');
  });
});

describe('a code', () => {
  it('is not used up by a refused request', async () => {
    const code = ['--user', `:${await codeFor('eight')}`];
    const own = await requestFor('eight', 'eight');
    expect(
      (await est('simpleenroll', ...code, ...(await requestFor('eihgt', 'typo')))).status,
    ).toBe('400');
    expect((await est('/sensro/simpleenroll', ...code, ...own)).status).toBe('403');
    expect((await est('simpleenroll', ...code, ...own)).status).toBe('200');
  });

  it.each([false, true])(
    'gets one certificate from requests at the same time (no_store: %s)',
    async (no_store) => {
      const role = { allow_any_name: true, key_type: 'any', ttl: '24h', no_store };
      await vault.ask('POST pki/roles/racing', role);
      await vault.ask('POST sys/policy/racing', { policy: ENROL.replace('sensor', 'racing') });
      const { token } = await vault.vault.call('token.create', {
        policies: ['racing'],
        numUses: 1,
      });
      await requestFor('nine', 'nine');
      const csr = `-----BEGIN CERTIFICATE REQUEST-----\n${readFileSync(file('nine.b64'), 'utf8').trim()}\n-----END CERTIFICATE REQUEST-----`;
      const enroll = () =>
        vault.vault.codeOf('pki.enroll', { mount: 'pki', role: 'racing', csr }, { token });
      const codes = await Promise.all([enroll(), enroll(), enroll()]);
      expect(codes.toSorted()).toEqual(['auth.permission-denied', 'auth.permission-denied', 'ok']);
    },
  );
});

describe('revoking a device', () => {
  it('fails if no certificate has the name', async () => {
    const { status, json } = await vault.ask('POST pki/revoke-device', { name: 'mistyped' });
    expect([status, json.errors[0]]).toEqual([
      404,
      expect.stringContaining('No certificate was revoked'),
    ]);
  });

  it('ignores letter case', async () => {
    await enrolled('Ten');
    const unused = ['--user', `:${await codeFor('Ten')}`];
    const { json } = await vault.ask('POST pki/revoke-device', { name: 'TEN' });
    expect(json.data.serial_numbers).toHaveLength(1);
    expect(
      (await est('simpleenroll', ...unused, ...(await requestFor('Ten', 'new')))).pem,
    ).toContain('revoked as lost');
  });
});

describe('the settings of EST', () => {
  const configure = async (body: object, mount = 'pki') =>
    (await vault.ask(`POST ${mount}/config/est`, body)).status;
  const enroll = async (path: string, login?: string) =>
    (
      await est(
        `${path}/simpleenroll`,
        '--user',
        login ?? `:${await codeFor('a')}`,
        ...(await requestFor('a', 'a')),
      )
    ).status;

  it('decide about URLs without a label, and about further labels', async () => {
    expect((await est('/cacerts')).pem).toContain('CN = Sensors');
    expect(await enroll('')).toBe('400');
    const config = {
      default_mount: true,
      default_path_policy: 'role:sensor',
      label_to_path_policy: { hall: 'role:sensor' },
    };
    expect(await configure(config)).toBe(200);
    expect((await vault.ask('GET pki/config/est')).json.data).toMatchObject({
      ...config,
      enabled: true,
    });
    expect([await enroll(''), await enroll('/hall')]).toEqual(['200', '200']);
    await configure({ default_mount: false });
    expect((await est('/cacerts')).status).toBe('404');
  });

  it('let one mount claim a label, and refuse what they cannot obey', async () => {
    await vault.ask('POST sys/mounts/second', { type: 'pki' });
    await vault.ask('POST second/root/generate/internal', {
      common_name: 'Second',
      key_type: 'ec',
    });
    await vault.ask('POST second/roles/any', {});
    await configure({ label_to_path_policy: { hall: 'role:sensor' } });
    for (const refused of [
      { label_to_path_policy: { hall: 'role:any' } },
      { label_to_path_policy: { yard: 'sign-verbatim' } },
      { label_to_path_policy: { yard: 'role:missing' } },
      { default_mount: true },
      { authenticators: { cert: { accessor: 'missing' } } },
      { enable_sentinel_parsing: true },
    ])
      expect([refused, await configure(refused, 'second')]).toEqual([refused, 400]);
    await configure({ label_to_path_policy: { yard: 'role:any' } }, 'second');
    expect((await est('/yard/cacerts')).pem).toContain('CN = Second');
  });

  it('name the only auth methods of devices', async () => {
    const shown = await enrolled('eleven');
    await vault.ask('POST sys/auth/people', { type: 'userpass' });
    await vault.ask('POST auth/people/users/fitter', {
      password: 'right',
      token_policies: 'sensor',
    });
    const accessorOf = async (path: string) =>
      (await vault.ask(`GET sys/auth/${path}`)).json.data.accessor;
    const renew = async () =>
      (await est('simplereenroll', ...shown, ...(await requestFor('eleven', 'new')))).status;
    await configure({ authenticators: { userpass: { accessor: await accessorOf('people') } } });
    expect([
      await enroll('/sensor', 'fitter:right'),
      await enroll('/sensor', 'fitter:wrong'),
    ]).toEqual(['200', '401']);
    expect([await enroll('/sensor'), await renew()]).toEqual(['200', '401']);
    for (const [cert_role, status] of [
      ['other', '401'],
      ['sensor', '200'],
    ]) {
      await configure({
        authenticators: { cert: { accessor: await accessorOf('cert'), cert_role } },
      });
      expect(await renew()).toBe(status);
    }
  });

  it('can disable it', async () => {
    await configure({ enabled: false });
    expect([
      (await est('cacerts')).status,
      await enroll('/sensor'),
      await enroll('/pki:sensor'),
    ]).toEqual(['404', '404', '404']);
    await configure({ enabled: true });
  });
});
