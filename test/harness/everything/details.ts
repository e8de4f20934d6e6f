import assert from 'node:assert/strict';
import { base64, LONG, mount, type Thing } from './thing.ts';
import type { Json } from './vault-api.ts';

const PLAIN = base64('card 4111');
const CONTEXT = base64('tenant 7');
const TOKENS = {
  token_policies: ['reader'],
  token_ttl: 60,
  token_max_ttl: 120,
  token_explicit_max_ttl: 180,
  token_num_uses: 3,
  token_no_default_policy: true,
  token_bound_cidrs: ['10.0.0.0/8'],
  token_type: 'service',
};

/** Settings whose values differ from the defaults, by their path. */
const settingsWith = (certificate: string): Readonly<Record<string, object>> => ({
  'auth/people/users/strict': { ...TOKENS, password: 'unused' },
  'auth/approle/role/strict': {
    ...TOKENS,
    secret_id_bound_cidrs: ['10.1.0.0/16'],
    secret_id_num_uses: 2,
    secret_id_ttl: 900,
  },
  'auth/jwt/role/strict': {
    ...TOKENS,
    role_type: 'jwt',
    user_claim: '/who/name',
    user_claim_json_pointer: true,
    bound_subject: 'job',
    bound_audiences: ['a', 'b'],
    bound_claims_type: 'glob',
    bound_claims: { ref: ['main', 'v*'] },
    claim_mappings: { ref: 'branch' },
    clock_skew_leeway: 5,
    expiration_leeway: 7,
    not_before_leeway: 9,
  },
  'auth/cert/config': { disable_binding: true, enable_identity_alias_metadata: true },
  'auth/cert/certs/strict': {
    ...TOKENS,
    certificate,
    display_name: 'Strict',
    allowed_common_names: ['*.example.com'],
    allowed_email_sans: ['a@example.com'],
    allowed_uri_sans: ['spiffe://example/*'],
    allowed_organizational_units: ['ops'],
    required_extensions: ['1.2.3.4:yes'],
    allowed_metadata_extensions: ['1.2.3.4'],
    ocsp_enabled: true,
    ocsp_query_all_servers: true,
  },
  'auth/kubernetes/role/strict': {
    ...TOKENS,
    bound_service_account_names: ['a'],
    bound_service_account_namespace_selector: '{"matchLabels":{"team":"a"}}',
    alias_name_source: 'serviceaccount_name',
  },
  'auth/ldap/users/cy': { groups: 'staff', policies: ['reader'] },
  'pki/roles/strict': {
    allowed_domains: ['a.example.com', '*.b.example.com'],
    allow_glob_domains: true,
    allow_bare_domains: true,
    allow_wildcard_certificates: false,
    allowed_ip_sans_cidr: ['10.1.0.0/20', 'fd00::/9'],
    allowed_uri_sans: ['spiffe://example/*'],
    allowed_user_ids: ['u*'],
    client_flag: false,
    key_type: 'rsa',
    key_bits: 3072,
    key_usage: ['DigitalSignature'],
    ext_key_usage: ['CodeSigning'],
    ou: ['ops'],
    organization: ['Example'],
    policy_identifiers: ['1.2.3.4'],
    ttl: 600,
    max_ttl: 1200,
    not_before_duration: 10,
    no_store: true,
  },
  'pki/config/cluster': { path: 'https://vault.example/v1/pki', aia_path: 'http://ca.example' },
  'pki/config/crl': { expiry: '48h', auto_rebuild: true, ocsp_expiry: '1h' },
  'pki/config/auto-tidy': { tidy_cert_store: true, safety_buffer: 7200, interval_duration: 3600 },
  'pki/config/acme': {
    allowed_roles: ['web'],
    default_directory_policy: 'role:web',
    eab_policy: 'always-required',
  },
  'ssh/roles/hosts': {
    key_type: 'ca',
    allow_host_certificates: true,
    allowed_domains: 'example.com',
    allow_subdomains: true,
    allowed_critical_options: 'source-address',
    allowed_user_key_lengths: { rsa: [3072, 4096] },
    algorithm_signer: 'rsa-sha2-512',
    max_ttl: 7200,
    not_before_duration: 10,
  },
  'ssh/roles/once': {
    key_type: 'otp',
    default_user: 'ops',
    cidr_list: '10.0.0.0/8',
    exclude_cidr_list: '10.9.0.0/16',
    port: 2222,
  },
  'ssh/config/zeroaddress': { roles: ['once'] },
  'transit/config/keys': { disable_upsert: true },
});

/** Restrictions and rarer forms of what `engines` and `logins` have created, by the name of their check. */
export const details: Readonly<Record<string, Thing>> = {
  'older versions of keys': {
    async fill(vault) {
      await vault.write('transit/keys/aged', { derived: true });
      const texts: string[] = [];
      for (let version = 1; version <= 4; version++) {
        const request = { plaintext: PLAIN, context: CONTEXT };
        texts.push((await vault.write('transit/encrypt/aged', request)).ciphertext);
        await vault.write('transit/keys/aged/rotate');
      }
      const oldest = { min_decryption_version: 4, min_encryption_version: 4 };
      await vault.write('transit/keys/aged/config', oldest);
      await vault.write('transit/keys/aged/trim', { min_available_version: 2 });
      const { hmac } = await vault.write('transit/hmac/aged', { input: PLAIN });
      return { archived: texts[1], hmac };
    },
    async use(vault, { archived, hmac }) {
      const decrypt = () =>
        vault.send('POST transit/decrypt/aged', { ciphertext: archived, context: CONTEXT });
      assert.equal((await decrypt()).status, 400);
      await vault.write('transit/keys/aged/config', { min_decryption_version: 2 });
      const { body }: Json = await decrypt();
      await vault.write('transit/keys/aged/config', { min_decryption_version: 4 });
      assert.equal(body.data.plaintext, PLAIN);
      assert.equal((await vault.write('transit/hmac/aged', { input: PLAIN })).hmac, hmac);
    },
  },
  'an intermediate authority': {
    async fill(vault) {
      const name = { common_name: 'Example Issuing', key_type: 'ec' };
      const { csr } = await vault.write('pki/intermediate/generate/internal', name);
      const { certificate } = await vault.write('pki/root/sign-intermediate', {
        csr,
        ttl: '400000h',
      });
      const { imported_issuers } = await vault.write('pki/intermediate/set-signed', {
        certificate,
      });
      await vault.write(`pki/issuer/${imported_issuers[0]}`, {
        issuer_name: 'retired',
        usage: 'read-only,crl-signing',
        leaf_not_after_behavior: 'truncate',
        ocsp_servers: ['http://ca.example/ocsp'],
      });
      return { id: imported_issuers[0] };
    },
    async use(vault, { id }) {
      const issuer = await vault.read('pki/issuer/retired');
      assert.deepEqual(
        [
          issuer.issuer_id,
          issuer.ca_chain.length,
          issuer.leaf_not_after_behavior,
          issuer.ocsp_servers,
        ],
        [id, 2, 'truncate', ['http://ca.example/ocsp']],
      );
      const request = { common_name: 'n.example.com' };
      assert.ok((await vault.send('POST pki/issuer/retired/issue/web', request)).status >= 400);
    },
  },
  'limits of secret ids': {
    async fill(vault) {
      await vault.write('auth/approle/role/batch', { role_id: 'batch-jobs' });
      const make = (settings: object) => vault.write('auth/approle/role/batch/secret-id', settings);
      const counted = await make({ num_uses: 9, ttl: LONG });
      await vault.login('approle/login', { role_id: 'batch-jobs', secret_id: counted.secret_id });
      const remote = await make({ cidr_list: ['10.0.0.0/8'] });
      return { counted: counted.secret_id, remote: remote.secret_id };
    },
    async use(vault, { counted, remote }) {
      const found = await vault.write('auth/approle/role/batch/secret-id/lookup', {
        secret_id: counted,
      });
      assert.equal(found.secret_id_num_uses, 8);
      assert.ok(Date.parse(found.expiration_time) > Date.now());
      const login = { role_id: 'batch-jobs', secret_id: remote };
      assert.equal((await vault.as('').send('POST auth/approle/login', login)).status, 400);
    },
  },
  'a disabled person': {
    async fill(vault) {
      await vault.write('auth/people/users/gone', { password: 'left last year' });
      const { entity_id } = await vault.login('people/login/gone', { password: 'left last year' });
      await vault.write(`identity/entity/id/${entity_id}`, { disabled: true });
    },
    async use(vault) {
      const login = await vault
        .as('')
        .send('POST auth/people/login/gone', { password: 'left last year' });
      assert.ok(login.status >= 400);
    },
  },
  'a second factor that a parent namespace demands': {
    async fill(vault) {
      const shop = vault.in('shop');
      await shop.write('sys/namespaces/us');
      const us = shop.in('us');
      await mount(us, 'auth/robots', 'approle');
      await us.write('auth/robots/role/a', { role_id: 'a' });
      const { secret_id } = await us.write('auth/robots/role/a/secret-id');
      // An enforcement can only name the type of a method in its own namespace.
      await mount(shop, 'auth/robots', 'approle');
      const { method_id } = await shop.write('identity/mfa/method/totp', { issuer: 'Shop' });
      const rule = { mfa_method_ids: [method_id], auth_method_types: ['approle'] };
      await shop.write('identity/mfa/login-enforcement/robots', rule);
      return { role_id: 'a', secret_id };
    },
    async use(vault, login) {
      const { client_token, mfa_requirement } = await vault
        .in('shop/us')
        .login('robots/login', login);
      assert.equal(client_token, '');
      assert.ok(mfa_requirement.mfa_request_id);
    },
  },
  'restrictions of roles': {
    async fill(vault) {
      const { certificate } = await vault.read('pki/cert/ca');
      const held: Json = {};
      for (const [path, settings] of Object.entries(settingsWith(certificate))) {
        await vault.write(path, settings);
        const shown = Object.entries(await vault.read(path));
        held[path] = Object.fromEntries(shown.filter(([name]) => name in settings));
      }
      return held;
    },
    async use(vault, held) {
      const found: Json = {};
      for (const [path, settings] of Object.entries<Json>(held)) {
        const shown = Object.entries(await vault.read(path));
        found[path] = Object.fromEntries(shown.filter(([name]) => name in settings));
      }
      assert.deepEqual(found, held);
    },
  },
};
