import { spawnSync } from 'node:child_process';
import {
  constants,
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import vaultClient from 'node-vault';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type DevelopmentNode, startDevelopmentNode } from '../harness/development-node.ts';
import { hasHvac, PYTHON } from '../harness/python-modules.ts';

const program = fileURLToPath(new URL('vault-sys.py', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'strongroom-test-'));
let node: DevelopmentNode;
let address: string;
let key: string;

/** Both libraries use it, one after the other. */
beforeAll(async () => {
  const environment = { STRONGROOM_DEV_VAULT_COMPAT: '1' };
  node = await startDevelopmentNode(['dist/cli/main.js'], folder, environment);
  ({ address, unsealKey: key } = node);
});
afterAll(async () => {
  await node[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

test("node-vault's functions for the vault itself get answers in the form that it checks", async () => {
  const vault = vaultClient({ endpoint: `http://${address}`, token: 'root' });
  expect(await vault.initialized()).toEqual({ initialized: true });
  expect(await vault.status()).toMatchObject({ sealed: false, t: 1, n: 1, progress: 0 });
  expect(await vault.health()).toMatchObject({ standby: false });
  // The version is also recorded if the node leads from the start.
  expect((await vault.list('sys/version-history')).data.keys).toHaveLength(1);
  await vault.mount({ mount_point: 'nv', type: 'kv', options: { version: 1 } });
  await vault.remount({ from: 'nv', to: 'nv2' });
  expect(await vault.mounts()).toHaveProperty(['nv2/', 'options', 'version'], '1');
  await vault.unmount({ mount_point: 'nv2' });
  await vault.enableAuth({ mount_point: 'nv', type: 'approle' });
  expect(await vault.auths()).toHaveProperty(['nv/']);
  await vault.disableAuth({ mount_point: 'nv' });
  await vault.addPolicy({ name: 'nv', rules: 'path "a" { policy = "read" }' });
  expect((await vault.policies()).policies).toContain('nv');
  expect((await vault.getPolicy({ name: 'nv' })).rules).toContain('path "a"');
  await vault.removePolicy({ name: 'nv' });
  await vault.rotate();
  await vault.seal();
  expect(await vault.unseal({ key })).toMatchObject({ sealed: false });
});

test('scripts that call vault save and restore the state, and create a root token', () => {
  const vault = (words: string) => {
    const { status, stdout, stderr } = spawnSync(
      process.execPath,
      ['dist/cli/main.js', 'vault', ...words.split(' ')],
      {
        encoding: 'utf8',
        env: { ...process.env, HOME: folder, VAULT_ADDR: `http://${address}`, VAULT_TOKEN: 'root' },
      },
    );
    expect([words.replace(key, 'KEY'), status, stderr]).toEqual([words.replace(key, 'KEY'), 0, '']);
    return stdout.trim();
  };
  const file = join(folder, 'state.snap');
  vault('kv put secret/kept a=1');
  vault(`operator raft snapshot save ${file}`);
  vault('kv put secret/kept a=2');
  vault(`operator raft snapshot restore ${file}`);
  expect(vault('kv get -field=a secret/kept')).toBe('1');
  const device = join(folder, 'device.log');
  vault(`audit enable file file_path=${device} sync=true`);
  expect(vault('audit list -detailed')).toMatch(/file\/.*sync=true/);
  expect(isSyncedByWrite(node.pid, device)).toBe(true);
  vault('audit disable file');
  const otp = vault('operator generate-root -init -field=otp');
  const encoded = vault(`operator generate-root -field=encoded_token ${key}`);
  const token = vault(`operator generate-root -decode=${encoded} -otp=${otp}`);
  expect(vault(`token lookup -field=policies ${token}`)).toContain('root');
});

test('holders of shares can also use the paths of OpenBao, where clients look inside the data', async () => {
  const ask = async (method: string, path: string, body?: object, token = 'root') => {
    const answer = await fetch(`http://${address}/v1/${path}`, {
      method,
      headers: { 'X-Vault-Token': token },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
    return (await answer.text().then((text) => JSON.parse(text || '{}'))).data;
  };
  const root = 'sys/generate-root-token';
  expect(await ask('GET', `${root}/attempt`)).toMatchObject({ started: false, required: 1 });
  const { nonce, otp } = await ask('PUT', `${root}/attempt`, { otp: '', pgp_key: '' });
  const { encoded_token } = await ask('PUT', `${root}/update`, { key, nonce });
  const { token } = await ask('PUT', 'sys/decode-token', { encoded_token, otp });
  expect(await ask('GET', 'auth/token/lookup-self', undefined, token)).toMatchObject({
    policies: ['root'],
  });
  const rotate = 'sys/rotate/root';
  const wanted = { secret_shares: 3, secret_threshold: 2, require_verification: true };
  expect(await ask('POST', `${rotate}/init`, wanted)).toMatchObject({ started: true, t: 2, n: 3 });
  await ask('DELETE', `${rotate}/init`);
  expect(await ask('GET', `${rotate}/init`)).toMatchObject({ started: false, required: 1 });
});

test.runIf(hasHvac())("the library for Python works with the vault's own paths", () => {
  const { status, stdout, stderr } = spawnSync(PYTHON, [program], {
    encoding: 'utf8',
    // Tokens are passed on standard input, where other users of the machine can't read them.
    input: JSON.stringify([`http://${address}`, 'root', key, folder]),
  });
  expect([status, stderr]).toEqual([0, '']);
  expect(JSON.parse(stdout)).toMatchObject({
    initialize: expect.stringContaining('Vault is already initialized'),
    'read_health_status HEAD': 200,
    tune_mount_configuration: 204,
    read_mount_configuration: { default_lease_ttl: 3600, max_lease_ttl: 2764800, description: 'd' },
    list_mounted_secrets_engines: ['cubbyhole/', 'hv2/', 'identity/', 'secret/', 'sys/'],
    read_auth_method_tuning: { max_lease_ttl: 7200, audit_non_hmac_request_keys: ['a'] },
    list_auth_methods: true,
    'read_policy absent': expect.stringContaining('InvalidPath'),
    get_capabilities: { 'secret/a': ['root'], capabilities: ['root'] },
    rotate_encryption_key: 204,
    list_namespaces: ['hv/'],
    read_raft_config: [{ node_id: 'dev', leader: true, voter: true }],
    list_enabled_audit_devices: { type: 'file', description: 'd' },
    calculate_hash: 'hmac-sha256:',
    'calculate_hash absent': expect.stringContaining('unknown audit backend'),
    restore_raft_snapshot: 204,
    'after it': { a: '1' },
    force_restore_raft_snapshot: 204,
    read_entity: { team: 'b' },
    list_entities: true,
    'list_entities GET': 2,
    list_entities_by_name: ['ann', 'bob'],
    read_entity_alias: true,
    update_entity_alias: true,
    list_entity_aliases: true,
    lookup_entity: 'ann',
    'lookup_entity absent': 204,
    read_group: true,
    read_group_by_name: 2,
    list_groups: true,
    list_groups_by_name: ['team'],
    read_group_alias: 'cn=outer',
    list_group_aliases: true,
    lookup_group: true,
    'read_entity merged': true,
    'list_groups none': expect.stringContaining('InvalidPath'),
    'read_entity absent': expect.stringContaining('InvalidPath'),
    'start_root_token_generation without a token': true,
    'cancel_root_generation without a token': 204,
    'the token that was made': true,
    read_root_generation_progress: false,
    read_rekey_progress: false,
    rekey_multi: { complete: true, verification_required: true },
    rekey_verify: 1,
    rekey_verify_multi: true,
    read_backup_keys: expect.stringContaining('no backed-up keys found'),
    is_sealed: true,
    submit_unseal_key: 1,
    'submit_unseal_key reset': 0,
    submit_unseal_keys: false,
    step_down: 204,
  });
});

/** Whether the process opened a file with O_SYNC or O_DSYNC, according to the kernel. */
function isSyncedByWrite(pid: number, path: string): boolean {
  const files = readdirSync(`/proc/${pid}/fd`);
  const file = files.find((one) => {
    const link = `/proc/${pid}/fd/${one}`;
    return lstatSync(link, { throwIfNoEntry: false }) !== undefined && readlinkSync(link) === path;
  });
  const info = readFileSync(`/proc/${pid}/fdinfo/${file}`, 'utf8');
  return (Number.parseInt(/^flags:\s*(\d+)$/m.exec(info)?.[1] ?? '', 8) & constants.O_DSYNC) !== 0;
}
