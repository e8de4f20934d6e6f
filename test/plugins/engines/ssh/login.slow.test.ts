import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sshEngine } from '../../../../src/plugins/engines/ssh/ssh-engine.ts';
import { managedKeys, noHsms } from '../../../../src/vault/index.ts';
import { type HttpVault, startHttpVault } from '../../../api/http/http-vault.ts';
import { hasSshServer, loginName, SshLogin } from '../../../harness/ssh-login.ts';

describe.skipIf(!hasSshServer)('ssh and sshd', () => {
  let http: HttpVault;
  let login: SshLogin;
  let userKey: string;
  const sign = async (role: string, fields: object) => {
    const { status, json } = await http.ask(`POST /v1/ssh/sign/${role}`, fields);
    expect({ status, json }).toMatchObject({ status: 200 });
    return json.data.signed_key as string;
  };
  const trust = () => [`TrustedUserCAKeys ${login.folder}/ca.pub`];

  beforeAll(async () => {
    http = await startHttpVault([sshEngine(managedKeys(noHsms))]);
    // These programs use the machine's clock.
    http.vault.clock.nowMs = Date.now();
    await http.ask('POST /v1/sys/mounts/ssh', { type: 'ssh' });
    await http.ask('POST /v1/ssh/config/ca', { key_type: 'ec', key_bits: 384 });
    await http.ask('POST /v1/ssh/roles/user', {
      key_type: 'ca',
      allow_user_certificates: true,
      allowed_users: `${loginName},other`,
      default_extensions: { 'permit-pty': '' },
    });
    await http.ask('POST /v1/ssh/roles/host', {
      key_type: 'ca',
      allow_host_certificates: true,
      allowed_domains: 'example.com',
      allow_subdomains: true,
    });
    login = new SshLogin();
    userKey = login.newKey('user');
    const hostKey = login.newKey('host');
    const { text: authority } = await http.ask('GET /v1/ssh/public_key', undefined, {
      'x-vault-token': '',
    });
    login.write('ca.pub', authority);
    login.write('known_hosts', `@cert-authority *.example.com ${authority}`);
    const certificate = await sign('host', {
      public_key: hostKey,
      cert_type: 'host',
      valid_principals: 'db.example.com',
    });
    login.write('host-cert.pub', certificate);
  });
  afterAll(async () => {
    login[Symbol.dispose]();
    await http[Symbol.asyncDispose]();
  });

  it('accept the user that a certificate names, on a host whose certificate is trusted', async () => {
    login.write(
      'user-cert.pub',
      await sign('user', { public_key: userKey, valid_principals: loginName }),
    );
    const host = [`HostCertificate ${login.folder}/host-cert.pub`];
    const done = login.attempt('db.example.com', [...trust(), ...host], []);
    expect(done).toMatchObject({ isLetIn: true });
    const elsewhere = login.attempt('web.example.com', [...trust(), ...host], []);
    expect(elsewhere).toMatchObject({
      isLetIn: false,
      said: expect.stringContaining('Host key verification failed'),
    });
    expect(login.attempt('db.example.com', trust(), []).isLetIn).toBe(false);
  });

  it('refuse somebody whose certificate names another user', async () => {
    login.write(
      'user-cert.pub',
      await sign('user', { public_key: userKey, valid_principals: 'other' }),
    );
    const host = [`HostCertificate ${login.folder}/host-cert.pub`];
    const refused = login.attempt('db.example.com', [...trust(), ...host], []);
    expect(refused.isLetIn).toBe(false);
    expect(refused.said).toContain('name is not a listed principal');
  });
});
