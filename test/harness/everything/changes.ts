import { base64, mount } from './thing.ts';
import type { Json, VaultApi } from './vault-api.ts';

/**
 * Changes a filled OpenBao as a working day would, and adds what Strongroom does not support. A second snapshot then
 * shows what a later import changes and reports.
 * @returns what its clients hold in addition.
 */
export async function changeEverything(vault: VaultApi, held: Json): Promise<Json> {
  await vault.write('auth/people/users/ana/password', { password: 'a new password' });
  await vault.ask('DELETE auth/approle/role/strict');
  await vault.write('auth/approle/role/strict', { token_ttl: 30 });
  const { secret_id } = held['a secret id'];
  await vault.write('auth/approle/role/web/secret-id/destroy', { secret_id });
  const next = await vault.write('auth/approle/role/web/secret-id');

  await vault.write('transit/keys/aes256-gcm96/rotate');
  const encrypted = await vault.write('transit/encrypt/aes256-gcm96', { plaintext: base64('new') });
  await vault.ask('DELETE transit/keys/ed25519/soft-delete');

  const client = await vault.write('pki/issue/web', {
    common_name: 'c.example.com',
    ttl: '400000h',
  });
  const other = await vault.write('pki/issue/web', {
    common_name: 'd.example.com',
    ttl: '400000h',
  });
  await vault.write('pki/revoke', { serial_number: client.serial_number });
  await vault.read('pki/crl/rotate');
  await vault.write('auth/cert/certs/all', { certificate: client.issuing_ca });
  await vault.write('auth/cert/crls/ours', { crl: (await vault.read('pki/cert/crl')).certificate });
  const pairOf = ({ certificate, private_key, serial_number }: Json) => ({
    certificate,
    private_key,
    serial_number,
  });

  const { entity } = held['identities with their ids'];
  await vault.write('identity/group/name/team', { member_entity_ids: [] });
  await vault.write(`identity/entity/id/${entity}`, { name: 'ana-old' });
  const namesake = await vault.write('identity/entity', { name: 'ana' });

  await vault.write('auth/people/users/pinned', {
    password: 'pinned',
    token_strictly_bind_ip: true,
  });
  await mount(vault, 'auth/guests', 'userpass');
  await vault.write('auth/guests/users/di', { password: 'guest' });
  const duo = { secret_key: 's', integration_key: 'i', api_hostname: 'duo.example' };
  await vault.write('identity/mfa/login-enforcement/guests', {
    mfa_method_ids: [(await vault.write('identity/mfa/method/duo', duo)).method_id],
    auth_method_accessors: [(await vault.read('sys/auth'))['guests/'].accessor],
  });
  return {
    secretId: next.secret_id,
    ciphertext: encrypted.ciphertext,
    revoked: pairOf(client),
    valid: pairOf(other),
    namesake: namesake.id,
  };
}
