import { execFileSync } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import * as keyPairs from '../../../../src/formats/key-pairs/index.ts';
import { sshEngine } from '../../../../src/plugins/engines/ssh/ssh-engine.ts';
import { managedKeys, noHsms } from '../../../../src/vault/index.ts';
import { type HttpVault, startHttpVault } from '../../../api/http/http-vault.ts';

vi.mock(import('../../../../src/formats/key-pairs/index.ts'), { spy: true });

/** A key that was only created for this test. */
const KEY =
  'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIO1S6g5Bib7vT8eoFnvTl3dZSjOQL/GkH1nkRcDS9++a someone';

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault([sshEngine(managedKeys(noHsms))]);
  await http.ask('POST /v1/sys/mounts/ssh', { type: 'ssh' });
  await http.ask('POST /v1/ssh/config/ca', { key_type: 'ed25519' });
});
afterAll(() => http[Symbol.asyncDispose]());

/** The content of a certificate, as `ssh-keygen` prints it. */
function read(certificate: string): string {
  return execFileSync('ssh-keygen', ['-L', '-f', '-'], { input: certificate, encoding: 'utf8' });
}

const role = (name: string, fields: object) =>
  http.ask(`POST /v1/ssh/roles/${name}`, {
    key_type: 'ca',
    allow_user_certificates: true,
    ...fields,
  });

describe('a certificate', () => {
  it('is for the users that a role allows', async () => {
    await role('dev', { allowed_users: 'alice,bob', default_user: 'alice', ttl: '10m' });
    const { json } = await http.ask('POST /v1/ssh/sign/dev', { public_key: KEY });
    const shown = read(json.data.signed_key);
    expect(shown).toMatch(/Principals:\s+alice\s+Critical/);
    expect(shown).toContain('user certificate');
    const both = await http.ask('POST /v1/ssh/sign/dev', {
      public_key: KEY,
      valid_principals: 'bob, alice',
    });
    expect(read(both.json.data.signed_key)).toMatch(/Principals:\s+alice\s+bob\s+Critical/);
    const other = await http.ask('POST /v1/ssh/sign/dev', {
      public_key: KEY,
      valid_principals: 'alice,root',
    });
    expect(other.status).toBe(400);
    expect(other.json.errors[0]).toBe('The role does not allow root in valid_principals');
  });
});

it('a certificate has as many principals as OpenSSH accepts, and no more', async () => {
  await role('crowd', { allowed_users: '*', ttl: '10m' });
  const sign = (count: number) =>
    http.ask('POST /v1/ssh/sign/crowd', {
      public_key: KEY,
      valid_principals: Array.from({ length: count }, (_, number) => `user${number}`).join(),
    });
  expect(read((await sign(256)).json.data.signed_key)).toContain('user255');
  expect((await sign(257)).json.errors[0]).toContain('OpenSSH accepts 256');
});

describe("a role's constraint", () => {
  it('stays in a certificate, whatever critical options a request sets', async () => {
    await role('bound', {
      default_user: 'alice',
      default_critical_options: { 'force-command': '/bin/date' },
      allowed_critical_options: 'source-address',
    });
    const sign = (critical_options: object) =>
      http.ask('POST /v1/ssh/sign/bound', { public_key: KEY, critical_options });
    const signed = await sign({ 'source-address': '192.0.2.1' });
    const shown = read(signed.json.data.signed_key);
    expect(shown).toMatch(/force-command \/bin\/date\s+source-address 192.0.2.1/);
    const refused = await sign({ 'force-command': '/bin/sh' });
    expect(refused.json.errors[0]).toBe(
      'The role does not allow these critical options: force-command',
    );
  });

  it('can be repeated or added to, but only changed if the role names it', async () => {
    const fields = {
      default_user: 'alice',
      default_critical_options: { 'force-command': '/bin/date' },
    };
    await role('open', fields);
    const sign = (critical_options: object) =>
      http.ask('POST /v1/ssh/sign/open', { public_key: KEY, critical_options });
    const shown = async (options: object) => read((await sign(options)).json.data.signed_key);
    for (const options of [{ 'source-address': '192.0.2.1' }, fields.default_critical_options])
      expect(await shown(options)).toContain('force-command /bin/date');
    for (const command of ['/bin/true', ''])
      expect((await sign({ 'force-command': command })).status).toBe(400);
    await role('open', { ...fields, allowed_critical_options: 'force-command' });
    expect(await shown({ 'force-command': '' })).toContain('force-command');
    expect(await shown({ 'force-command': '/bin/true' })).toContain('force-command /bin/true');
  });

  it.each([
    [{ key_id: 'mine' }, 'The role does not let requests set key_id'],
    [{ extensions: { 'permit-pty': '' } }, 'The role does not allow these extensions: permit-pty'],
    [{ ttl: '2h' }, 'The role allows a ttl of 3600 seconds at most'],
    [{ cert_type: 'host' }, 'The role does not allow host certificates'],
    [{ public_key: 'AAAA' }, 'public_key is not an SSH key'],
  ])('refuses %j', async (fields, why) => {
    await role('strict', { default_user: 'alice', max_ttl: '1h' });
    const { status, json } = await http.ask('POST /v1/ssh/sign/strict', {
      public_key: KEY,
      ...fields,
    });
    expect({ status, why: json.errors[0] }).toEqual({
      status: 400,
      why: expect.stringContaining(why),
    });
  });

  it('limits the type and length of keys', async () => {
    const sign = () => http.ask('POST /v1/ssh/sign/keys', { public_key: KEY });
    await role('keys', { default_user: 'alice', allowed_user_key_lengths: { rsa: [2048, 4096] } });
    expect((await sign()).json.errors[0]).toContain('the role allows no keys of type ed25519');
    expect((await http.ask('GET /v1/ssh/roles/keys')).json.data.allowed_user_key_lengths).toEqual({
      rsa: [2048, 4096],
    });
    await role('keys', { default_user: 'alice', allowed_user_key_lengths: { ed25519: 0 } });
    expect((await sign()).status).toBe(200);
  });
});

describe('an invalid request', () => {
  it('is refused before a key is created for it', async () => {
    await role('strict', { default_user: 'alice', allowed_user_key_lengths: { rsa: 2048 } });
    const { newKeyPair } = vi.mocked(keyPairs);
    newKeyPair.mockClear();
    for (const fields of [{ valid_principals: 'root' }, { key_id: 'mine' }, { key_bits: 3072 }])
      expect((await http.ask('POST /v1/ssh/issue/strict', fields)).status).toBe(400);
    await role('nowhere', { default_user: 'alice', issuer_ref: 'unknown' });
    expect((await http.ask('POST /v1/ssh/issue/nowhere')).status).toBe(400);
    expect(newKeyPair).not.toHaveBeenCalled();
  });

  it.each(['constructor', 'toString', '__proto__'])(
    'is refused if its key type is a property of every object: %s',
    async (type) => {
      await role('any', { default_user: 'alice' });
      const blob = Buffer.concat([Buffer.from([0, 0, 0, type.length]), Buffer.from(type)]);
      const public_key = `ssh-rsa ${blob.toString('base64')}`;
      expect((await http.ask('POST /v1/ssh/sign/any', { public_key })).status).toBe(400);
      expect((await http.ask('POST /v1/ssh/issue/any', { key_type: type })).status).toBe(400);
    },
  );
});

it('a certificate that would be backdated to before 1970 is valid from the start of time', async () => {
  await role('old', { default_user: 'alice', not_before_duration: '900000h' });
  const { json } = await http.ask('POST /v1/ssh/sign/old', { public_key: KEY });
  expect(read(json.data.signed_key)).toMatch(/Valid: before /);
});

it('a certificate lasts as long as its role says, even if that is forever', async () => {
  await role('long', { default_user: 'alice', ttl: '2500000000h', max_ttl: '2500000000h' });
  const { status } = await http.ask('POST /v1/ssh/sign/long', { public_key: KEY });
  expect(status).toBe(200);
});

describe('an authority', () => {
  const authority = async () => (await http.ask('GET /v1/ssh/public_key')).text.trim();

  it('imports a key once, and refuses a public key that does not match', async () => {
    const made = await http.ask('POST /v1/ssh/issue/dev', { key_type: 'ed25519' });
    const { private_key } = made.json.data;
    await http.ask('DELETE /v1/ssh/config/ca');
    const put = (fields: object) => http.ask('POST /v1/ssh/config/ca', { private_key, ...fields });
    const first = await put({});
    expect(await authority()).toBe(first.json.data.public_key.trim());
    expect((await put({})).json.data.issuer_id).toBe(first.json.data.issuer_id);
    expect((await put({ public_key: KEY })).status).toBe(400);
  });

  it('shows its public key as it was sent, because Terraform replaces what differs', async () => {
    const { json } = await http.ask('POST /v1/ssh/issue/dev', { key_type: 'ed25519' });
    const { private_key } = json.data;
    await http.ask('DELETE /v1/ssh/config/ca');
    const plain = await http.ask('POST /v1/ssh/config/ca', { private_key });
    const public_key = `${plain.json.data.public_key.trim()} Bank CA`;
    const put = (key: string) =>
      http.ask('POST /v1/ssh/config/ca', { private_key, public_key: key });
    expect((await put(public_key)).json.data.issuer_id).toBe(plain.json.data.issuer_id);
    expect((await http.ask('GET /v1/ssh/config/ca')).json.data.public_key).toBe(public_key);
    expect((await http.ask('GET /v1/ssh/public_key')).text).toBe(`${public_key}\n`);
    expect((await put(`${public_key}\n${KEY}`)).json.errors[0]).toContain('a single line');
  });

  it('signs with the issuer that a role names', async () => {
    const own = await http.ask('POST /v1/ssh/issuers/import/own', { key_type: 'ec' });
    await role('other', { default_user: 'alice', issuer_ref: 'own' });
    const signed = await http.ask('POST /v1/ssh/sign/other', { public_key: KEY });
    expect(signed.json.data.issuer_id).toBe(own.json.data.issuer_id);
    expect(read(signed.json.data.signed_key)).toContain('Signing CA: ECDSA');
    await http.ask('DELETE /v1/ssh/issuer/own');
    expect((await http.ask('POST /v1/ssh/sign/other', { public_key: KEY })).status).toBe(400);
  });
});

describe('a rule about an issuer by one of its names', () => {
  let names: readonly string[];
  beforeAll(async () => {
    const made = await http.ask('POST /v1/ssh/issuers/import/prod', {
      key_type: 'ed25519',
      set_default: true,
    });
    names = ['prod', made.json.data.issuer_id, 'default'];
  });

  /** Headers with a token that may do everything with issuers, except at one path. */
  async function withoutRightAt(name: string) {
    const policy = `path "ssh/issuer/*" { capabilities = ["read", "update", "delete"] }
      path "ssh/issuer/${name}" { capabilities = ["deny"] }`;
    await http.ask('PUT /v1/sys/policies/acl/one', { policy });
    const { json } = await http.ask('POST /v1/auth/token/create', { policies: ['one'] });
    return { 'x-vault-token': json.auth.client_token };
  }

  it('denies it under all of its names', async () => {
    for (const ruled of names) {
      const headers = await withoutRightAt(ruled);
      for (const name of names)
        for (const verb of ['GET', 'POST', 'DELETE']) {
          const line = `${verb} /v1/ssh/issuer/${name}`;
          const { status } = await http.ask(line, { issuer_name: 'other' }, headers);
          expect([ruled, line, status]).toEqual([ruled, line, 403]);
        }
    }
    expect((await http.ask('GET /v1/ssh/issuer/default')).json.data.issuer_name).toBe('prod');
  });

  it('does not apply to other issuers', async () => {
    await http.ask('POST /v1/ssh/issuers/import/test', { key_type: 'ed25519' });
    const headers = await withoutRightAt('prod');
    const rename = { issuer_name: 'tests' };
    expect((await http.ask('POST /v1/ssh/issuer/test', rename, headers)).status).toBe(200);
    expect((await http.ask('DELETE /v1/ssh/issuer/tests', undefined, headers)).status).toBe(204);
  });
});

describe('a one-time password', () => {
  it('is good for one login', async () => {
    await http.ask('POST /v1/ssh/roles/otp', {
      key_type: 'otp',
      default_user: 'ubuntu',
      cidr_list: '10.0.0.0/8',
    });
    const made = await http.ask('POST /v1/ssh/creds/otp', { ip: '10.1.2.3' });
    expect(made.json).toMatchObject({
      renewable: false,
      data: { key_type: 'otp', username: 'ubuntu', ip: '10.1.2.3', port: 22 },
    });
    const nobody = { 'x-vault-token': '' };
    const first = await http.ask('PUT /v1/ssh/verify', { otp: made.json.data.key }, nobody);
    expect(first.json.data).toEqual({ username: 'ubuntu', ip: '10.1.2.3', role_name: 'otp' });
    const second = await http.ask('PUT /v1/ssh/verify', { otp: made.json.data.key }, nobody);
    expect(second.status).toBe(400);
    expect(second.json.errors[0]).toContain('it was used already');
  });

  it('is accepted for only one of two servers that verify it at the same time', async () => {
    const { json } = await http.ask('POST /v1/ssh/creds/otp', { ip: '10.1.2.3' });
    const payload = { mount: 'ssh', otp: json.data.key };
    const { vault } = http;
    const asked = [
      vault.call('ssh.verifyPassword', payload),
      vault.callOther('ssh.verifyPassword', payload),
    ];
    const told = await Promise.allSettled(asked);
    expect(told.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
  });

  it('ends with its lease, and is only for hosts of its role', async () => {
    const { json } = await http.ask('POST /v1/ssh/creds/otp', { ip: '10.1.2.3' });
    const verify = () => http.ask('PUT /v1/ssh/verify', { otp: json.data.key });
    await http.ask('PUT /v1/sys/leases/revoke', { lease_id: json.lease_id, sync: true });
    expect((await verify()).status).toBe(400);
    expect((await http.ask('POST /v1/ssh/creds/otp', { ip: '11.1.2.3' })).status).toBe(400);
    expect(
      (await http.ask('POST /v1/ssh/creds/otp', { ip: '10.1.2.3', username: 'root' })).status,
    ).toBe(400);
    const later = await http.ask('POST /v1/ssh/creds/otp', { ip: '10.1.2.3' });
    http.vault.clock.nowMs += later.json.lease_duration * 1000;
    expect((await http.ask('PUT /v1/ssh/verify', { otp: later.json.data.key })).status).toBe(400);
  });
});
