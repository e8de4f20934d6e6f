import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { otpKeyOfText } from '../../../src/formats/base32/index.ts';
import { codeOfStep } from '../../../src/lib/index.ts';
import { base64, LONG, mount, type Thing } from './thing.ts';
import type { Json, VaultApi } from './vault-api.ts';

const PLAIN = base64('card 4111');
const CONTEXT = base64('tenant 7');
const SEED = 'GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ';
export const SSH_USER =
  'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl user';

/** The present one-time code of a key in base32. */
export function presentCode(seed: string, algorithm: 'SHA1' | 'SHA256' = 'SHA1'): string {
  const key = otpKeyOfText(seed) ?? new Uint8Array();
  const form = { algorithm, digits: 6, periodMs: 30_000 } as const;
  return codeOfStep(key, Math.floor(Date.now() / form.periodMs), form);
}

/** Secrets engines, by the name of their check. */
export const engines: Readonly<Record<string, Thing>> = {
  'versions of secrets': {
    async fill(vault) {
      await mount(vault, 'apps', 'kv', { options: { version: '2' }, description: 'Our apps' });
      // Some servers prepare a new mount in the background, and refuse requests until then.
      while ((await vault.send('POST apps/config', { max_versions: 7 })).status === 400);
      for (const n of [1, 2, 3, 4]) await vault.write('apps/data/team/db', { data: { n } });
      await vault.write('apps/destroy/team/db', { versions: [1] });
      await vault.write('apps/delete/team/db', { versions: [2] });
      await vault.write('apps/metadata/team/db', { custom_metadata: { owner: 'ana' } });
      await vault.write('apps/data/top', { data: { text: 'größe ✓', list: [1, { a: null }] } });
    },
    async use(vault) {
      assert.deepEqual((await vault.read('apps/data/team/db')).data, { n: 4 });
      assert.deepEqual((await vault.read('apps/data/team/db?version=3')).data, { n: 3 });
      assert.equal((await vault.read('apps/data/top')).data.text, 'größe ✓');
      assert.equal((await vault.read('apps/config')).max_versions, 7);
      const { versions, custom_metadata } = await vault.read('apps/metadata/team/db');
      assert.deepEqual(custom_metadata, { owner: 'ana' });
      assert.equal(versions[1].destroyed, true);
      assert.equal((await vault.send('GET apps/data/team/db?version=2')).status, 404);
    },
  },
  'a deleted version': {
    fill: () => Promise.resolve({}),
    async use(vault) {
      await vault.write('apps/undelete/team/db', { versions: [2] });
      const { data } = await vault.read('apps/data/team/db?version=2');
      await vault.write('apps/delete/team/db', { versions: [2] });
      assert.deepEqual(data, { n: 2 });
    },
  },
  'secrets without versions': {
    async fill(vault) {
      await mount(vault, 'plain', 'kv', { options: { version: '1' } });
      await vault.write('plain/a/b', { old: 'value' });
      await vault.write('plain/config', { is: 'a secret' });
    },
    async use(vault) {
      assert.deepEqual(await vault.read('plain/a/b'), { old: 'value' });
      assert.deepEqual(await vault.read('plain/config'), { is: 'a secret' });
    },
  },
  'transit ciphertexts': {
    async fill(vault) {
      await mount(vault, 'transit', 'transit');
      const held: Json = {};
      for (const type of ['aes256-gcm96', 'chacha20-poly1305', 'xchacha20-poly1305', 'rsa-2048']) {
        const created = await vault.send(`POST transit/keys/${type}`, { type });
        // HashiCorp Vault has no XChaCha.
        if (created.status === 400 && type.startsWith('x')) continue;
        held[type] = await vault.write(`transit/encrypt/${type}`, { plaintext: PLAIN });
        await vault.write(`transit/keys/${type}/rotate`);
      }
      await vault.write('transit/keys/same', { derived: true, convergent_encryption: true });
      const same = { plaintext: PLAIN, context: CONTEXT };
      return { held, same: (await vault.write('transit/encrypt/same', same)).ciphertext };
    },
    async use(vault, { held, same }) {
      for (const [type, { ciphertext }] of Object.entries<Json>(held)) {
        const { plaintext } = await vault.write(`transit/decrypt/${type}`, { ciphertext });
        assert.equal(plaintext, PLAIN);
        const { latest_version, exportable } = await vault.read(`transit/keys/${type}`);
        assert.deepEqual([latest_version, exportable], [2, false]);
      }
      const again = { plaintext: PLAIN, context: CONTEXT };
      assert.equal((await vault.write('transit/encrypt/same', again)).ciphertext, same);
    },
  },
  'transit signatures': {
    async fill(vault) {
      const held: Json = {};
      for (const type of ['ed25519', 'ecdsa-p256', 'hmac']) {
        const size = type === 'hmac' ? { key_size: 32 } : {};
        await vault.write(`transit/keys/${type}`, { type, ...size });
        const action = type === 'hmac' ? 'hmac' : 'sign';
        const { signature, hmac } = await vault.write(`transit/${action}/${type}`, {
          input: PLAIN,
        });
        held[type] = { signature, hmac };
      }
      return held;
    },
    async use(vault, held) {
      for (const [type, proof] of Object.entries<Json>(held)) {
        const { valid } = await vault.write(`transit/verify/${type}`, { input: PLAIN, ...proof });
        assert.equal(valid, true);
      }
    },
  },
  'a certificate authority': {
    async fill(vault) {
      await mount(vault, 'pki', 'pki');
      const root = await vault.write('pki/root/generate/internal', {
        common_name: 'Example Root',
        issuer_name: 'root-1',
        key_name: 'root-key',
        key_type: 'ec',
        ttl: LONG,
      });
      await vault.write('pki/config/urls', { crl_distribution_points: ['http://ca.example/crl'] });
      await vault.write('pki/roles/web', {
        allowed_domains: ['example.com'],
        allow_subdomains: true,
        allow_localhost: false,
        issuer_ref: root.issuer_id,
        key_type: 'ec',
        ttl: '1h',
      });
      return { root: root.certificate, id: root.issuer_id };
    },
    async use(vault, { root, id }) {
      const { certificate } = await vault.write('pki/issue/web', { common_name: 'n.example.com' });
      assert.ok(new X509Certificate(certificate).verify(new X509Certificate(root).publicKey));
      assert.equal((await vault.read('pki/issuer/root-1')).issuer_id, id);
      assert.equal(
        (await vault.send('POST pki/issue/web', { common_name: 'localhost' })).status,
        400,
      );
    },
  },
  'certificates and their revocation list': {
    async fill(vault) {
      const issue = (common_name: string) =>
        vault.write('pki/issue/web', { common_name, ttl: '400000h' });
      const [valid, revoked] = [await issue('a.example.com'), await issue('b.example.com')];
      await vault.write('pki/revoke', { serial_number: revoked.serial_number });
      for (let n = 0; n < 20; n++) await vault.read('pki/crl/rotate');
      return {
        valid: { serial: valid.serial_number, certificate: valid.certificate },
        revoked: revoked.serial_number,
        number: crlNumber(await crlOf(vault)),
      };
    },
    async use(vault, { valid, revoked, number }) {
      const stored = await vault.read(`pki/cert/${valid.serial}`);
      assert.equal(stored.certificate.trim(), valid.certificate.trim());
      assert.ok((await vault.read(`pki/cert/${revoked}`)).revocation_time > 0);
      await vault.read('pki/crl/rotate');
      const crl = await crlOf(vault);
      assert.ok(crl.includes(Buffer.from(revoked.replaceAll(':', ''), 'hex')));
      assert.ok(crlNumber(crl) > number);
    },
  },
  'an SSH authority': {
    async fill(vault) {
      await mount(vault, 'ssh', 'ssh');
      const { public_key } = await vault.write('ssh/config/ca', { key_type: 'ed25519' });
      await vault.write('ssh/roles/ops', {
        key_type: 'ca',
        allow_user_certificates: true,
        allowed_users: 'ops',
        default_user: 'ops',
        default_extensions: { 'permit-pty': '' },
        ttl: '30m',
      });
      return { publicKey: public_key };
    },
    async use(vault, { publicKey }) {
      const { signed_key } = await vault.write('ssh/sign/ops', { public_key: SSH_USER });
      const blobOf = (line: string) => Buffer.from(line.split(/\s/)[1] ?? '', 'base64');
      assert.ok(blobOf(signed_key).includes(blobOf(publicKey)));
    },
  },
  'one-time codes': {
    async fill(vault) {
      await mount(vault, 'totp', 'totp');
      await vault.write('totp/keys/bank', { key: SEED, algorithm: 'SHA256', issuer: 'Bank' });
    },
    async use(vault) {
      const before = presentCode(SEED, 'SHA256');
      const { code } = await vault.read('totp/code/bank');
      assert.ok([before, presentCode(SEED, 'SHA256')].includes(code));
    },
  },
  'a database connection': {
    needsDatabase: true,
    async fill(vault, { address, username, password }) {
      await mount(vault, 'database', 'database');
      await vault.write('database/config/main', {
        plugin_name: 'postgresql-database-plugin',
        connection_url: `postgresql://{{username}}:{{password}}@${address}/postgres?sslmode=disable`,
        allowed_roles: ['*'],
        username,
        password,
      });
      await vault.write('database/roles/app', {
        db_name: 'main',
        creation_statements: [
          `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`,
        ],
        revocation_statements: ['DROP ROLE IF EXISTS "{{name}}"'],
        default_ttl: '400000h',
      });
    },
    async use(vault, _, database) {
      const { lease_id, data } = await vault.ask('GET database/creds/app');
      assert.ok(await database.accepts(data));
      await vault.write('sys/leases/revoke', { lease_id, sync: true });
      assert.ok(!(await database.accepts(data)));
    },
  },
  'a static role': {
    needsDatabase: true,
    async fill(vault, database) {
      await database.query(`CREATE ROLE reports LOGIN PASSWORD 'first'`);
      const role = { db_name: 'main', username: 'reports', rotation_period: LONG };
      await vault.write('database/static-roles/reports', role);
      const { username, password } = await vault.read('database/static-creds/reports');
      return { username, password };
    },
    async use(vault, login, database) {
      assert.equal((await vault.read('database/static-creds/reports')).password, login.password);
      assert.ok(await database.accepts(login));
    },
  },
  'a lease': {
    needsDatabase: true,
    async fill(vault) {
      const { lease_id, data } = await vault.ask('GET database/creds/app');
      return { id: lease_id, login: data };
    },
    async use(vault, { id, login }, database) {
      const renewal = { lease_id: id, increment: 400_001 * 3600 };
      const renewed = await vault.ask('POST sys/leases/renew', renewal);
      assert.ok(renewed.lease_duration > 0);
      assert.ok(await database.accepts(login));
    },
  },
  'settings of engines for other servers': {
    async fill(vault) {
      await mount(vault, 'rabbitmq', 'rabbitmq');
      await vault.write('rabbitmq/config/connection', {
        connection_uri: 'https://rabbit.example:15671',
        username: 'vault',
        password: 'rabbit password',
        verify_connection: false,
      });
      await vault.write('rabbitmq/config/lease', { ttl: 600, max_ttl: 3600 });
      const vhosts = JSON.stringify({ '/': { configure: '', write: '.*', read: '.*' } });
      await vault.write('rabbitmq/roles/worker', { tags: 'monitoring', vhosts });
      await mount(vault, 'directory', 'ldap');
      await vault.write('directory/config', {
        url: 'ldaps://ldap.example',
        binddn: 'cn=vault,dc=example',
        bindpass: 'directory password',
      });
      const ldif = 'dn: cn={{.Username}},dc=example\nchangetype: delete\n';
      await vault.write('directory/role/temp', {
        creation_ldif: 'dn: cn={{.Username}},dc=example\nobjectClass: person\nsn: temp\n',
        deletion_ldif: ldif,
        default_ttl: 600,
      });
      await mount(vault, 'cluster', 'kubernetes');
      await vault.write('cluster/config', {
        kubernetes_host: 'https://kubernetes.example',
        kubernetes_ca_cert: (await vault.read('pki/cert/ca')).certificate,
        service_account_jwt: 'a.b.c',
        disable_local_ca_jwt: true,
      });
      await vault.write('cluster/roles/ci', {
        allowed_kubernetes_namespaces: ['ci'],
        service_account_name: 'runner',
        token_default_ttl: 900,
      });
    },
    async use(vault) {
      assert.equal((await vault.read('rabbitmq/roles/worker')).vhosts['/'].write, '.*');
      assert.equal((await vault.read('rabbitmq/config/lease')).ttl, 600);
      assert.equal((await vault.read('directory/config')).binddn, 'cn=vault,dc=example');
      assert.equal((await vault.read('directory/role/temp')).default_ttl, 600);
      assert.equal((await vault.read('cluster/roles/ci')).token_default_ttl, 900);
    },
  },
};

async function crlOf(vault: VaultApi): Promise<Buffer> {
  return (await vault.send('GET pki/crl')).bytes;
}

/** Reads the extension 2.5.29.20 of a revocation list (RFC 5280 5.2.3). */
function crlNumber(crl: Buffer): number {
  const at = crl.indexOf(Buffer.from('0603551d1404', 'hex')) + 8;
  return crl.readUIntBE(at + 1, crl.readUInt8(at));
}
