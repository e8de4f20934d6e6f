import assert from 'node:assert/strict';
import { exportSPKI, generateKeyPair, SignJWT } from 'jose';
import { signedIdentity } from '../../../src/outbound/aws/index.ts';
import { requireReader } from '../everything/logins.ts';
import { mount } from '../everything/thing.ts';
import { type Json, VaultApi } from '../everything/vault-api.ts';
import { MOTO_ACCOUNT } from '../servers/moto.ts';
import { addPeople, awsSettings } from './accounts.ts';
import { type Check, type Checks, requireRefused, type Site } from './check.ts';

const READER = { token_policies: ['reader'], token_ttl: '2h' };

type Login = readonly [path: string, body: object, tls?: object];

/** A method's earlier token is renewed, a right login is the same person, and wrong ones are refused. */
function method(
  setUp: (vault: VaultApi, site: Site) => Promise<readonly [right: Login, ...wrong: Login[]]>,
): Check {
  return {
    async fill(vault, site) {
      const [right, ...wrong] = await setUp(vault, site);
      using http = site.connect(right[2]);
      return { right, wrong, auth: await new VaultApi(http).login(right[0], right[1]) };
    },
    async use(_, { right, wrong, auth }, site) {
      using http = site.connect(right[2]);
      const vault = new VaultApi(http);
      await requireReader(vault, auth.client_token);
      await vault.as(auth.client_token).write('auth/token/renew-self');
      const again = await vault.login(right[0], right[1]);
      assert.deepEqual([again.entity_id, again.policies], [auth.entity_id, auth.policies]);
      for (const [path, body, tls] of wrong) {
        using other = site.connect(tls);
        const client = new VaultApi(other);
        await requireRefused(client.as(''), `POST auth/${path}`, body);
        if (tls)
          await requireRefused(client.as(auth.client_token), 'POST auth/token/renew-self', {});
      }
    },
  };
}

export const logins: Checks = {
  'AppRole logins': method(async (vault) => {
    await mount(vault, 'auth/teams/robots', 'approle', { local: true });
    const right = { role_id: 'Deploy', secret_id: 'chosen by a person' };
    await vault.write('auth/teams/robots/role/Deploy.EU', {
      policies: 'reader',
      period: '3h',
      role_id: 'Deploy',
      local_secret_ids: true,
    });
    await vault.write('auth/teams/robots/role/Deploy.EU/custom-secret-id', {
      secret_id: right.secret_id,
    });
    return [
      ['teams/robots/login', right],
      ['teams/robots/login', { ...right, secret_id: 'x' }],
    ];
  }),
  'a locked-out user': method(async (vault) => {
    await mount(vault, 'auth/userpass', 'userpass');
    await vault.write('sys/auth/userpass/tune', {
      user_lockout_config: { lockout_duration: '5h' },
    });
    for (const name of ['Jo.Doe', 'guessed'])
      await vault.write(`auth/userpass/users/${name}`, { ...READER, password: 'p' });
    for (let n = 0; n < 6; n++)
      await vault.as('').send('POST auth/userpass/login/guessed', { password: 'x' });
    return [
      ['userpass/login/Jo.Doe', { password: 'p' }],
      ['userpass/login/guessed', { password: 'p' }],
    ];
  }),
  'certificate logins': method(async (vault) => {
    const issue = (name: string) =>
      vault.write('pki/issue/web', { common_name: `${name}.example.com`, ttl: '9h' });
    const [right, revoked, other] = [await issue('a'), await issue('a'), await issue('b')];
    await vault.write('pki/revoke', { serial_number: revoked.serial_number });
    await mount(vault, 'auth/machines', 'cert');
    await vault.write('auth/machines/certs/web', {
      ...READER,
      certificate: right.issuing_ca,
      allowed_common_names: 'a.*',
    });
    await vault.read('pki/crl/rotate');
    await vault.write('auth/machines/crls/all', {
      crl: (await vault.read('pki/cert/crl')).certificate,
    });
    const login = ({ certificate, private_key }: Json): Login => [
      'machines/login',
      {},
      { certificate, privateKey: private_key },
    ];
    return [login(right), login(revoked), login(other)];
  }),
  'JWT logins': method(async (vault) => {
    const { publicKey, privateKey } = await generateKeyPair('RS256');
    await mount(vault, 'auth/oidc', 'oidc');
    await vault.write('auth/oidc/config', {
      jwt_validation_pubkeys: await exportSPKI(publicKey),
      default_role: 'ci',
    });
    const role = { ...READER, user_claim: 'sub', bound_audiences: 'vault' };
    await vault.write('auth/oidc/role/ci', {
      ...role,
      role_type: 'jwt',
      bound_claims: { ref: 'main' },
      claim_mappings: { ref: 'branch' },
    });
    await vault.write('auth/oidc/role/people', {
      ...role,
      allowed_redirect_uris: 'http://localhost:8250/oidc/callback',
      oidc_scopes: 'email',
      verbose_oidc_logging: true,
    });
    const login = async (ref: string): Promise<Login> => {
      const signer = new SignJWT({ sub: 'Job', aud: 'vault', ref }).setProtectedHeader({
        alg: 'RS256',
      });
      return [
        'oidc/login',
        { jwt: await signer.setIssuedAt().setExpirationTime('1y').sign(privateKey) },
      ];
    };
    return [await login('main'), await login('fork')];
  }),
  'LDAP logins': method(async (vault, site) => {
    await addPeople(site, 'dee');
    await mount(vault, 'auth/staff', 'ldap');
    await vault.write('auth/staff/config', { ...site.ldap, groupdn: site.ldap.userdn });
    await vault.write('auth/staff/groups/ops', { policies: 'reader' });
    await vault.write('auth/staff/users/dee', { groups: 'ops' });
    return [
      ['staff/login/dee', { password: 'first' }],
      ['staff/login/dee', { password: 'x' }],
    ];
  }),
  'Kubernetes logins': method(async (vault, { reviews, podToken: jwt }) => {
    await mount(vault, 'auth/pods', 'kubernetes');
    await vault.write('auth/pods/config', { ...reviews, disable_local_ca_jwt: true });
    for (const name of ['web', 'other'])
      await vault.write(`auth/pods/role/${name}`, {
        ...READER,
        bound_service_account_names: name,
        bound_service_account_namespaces: 'shop',
        audience: 'vault',
      });
    return [
      ['pods/login', { role: 'web', jwt }],
      ['pods/login', { role: 'other', jwt }],
    ];
  }),
  'GitHub logins': method(async (vault, { github }) => {
    await mount(vault, 'auth/github', 'github');
    await vault.write('auth/github/config', { organization: 'shop', base_url: github });
    await vault.write('auth/github/map/teams/ops', { value: 'reader' });
    return [
      ['github/login', { token: 'of-ana' }],
      ['github/login', { token: 'of-eve' }],
    ];
  }),
  'AWS logins': method(async (vault, site) => {
    await mount(vault, 'auth/aws', 'aws');
    await vault.write('auth/aws/config/client', awsSettings(site));
    for (const name of ['vault', 'reports'])
      await vault.write(`auth/aws/role/${name}`, {
        ...READER,
        bound_iam_principal_arn: `arn:aws:iam::${MOTO_ACCOUNT}:user/${name}`,
      });
    const environment = { AWS_ENDPOINT_URL_STS: site.aws.url };
    const proof = signedIdentity(site.aws.key, { nowMs: Date.now(), environment });
    return [
      ['aws/login', { ...proof, role: 'vault' }],
      ['aws/login', { ...proof, role: 'reports' }],
    ];
  }),
  'logins at a plug-in': method(async (vault) => {
    await mount(vault, 'auth/words', 'words');
    await vault.write('auth/words/people/ana', { word: 'open', policies: ['reader'] });
    return [
      ['words/login/ana', { word: 'open' }],
      ['words/login/ana', { word: 'x' }],
    ];
  }),
};
