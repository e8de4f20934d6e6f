import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type MovingIn, startMovingIn } from '../cli/migration/snapshot/moving-in.ts';
import { rootToken } from '../harness/development-node.ts';
import { hasDirectory } from '../harness/directory.ts';
import type { Json } from '../harness/everything/vault-api.ts';
import { hasHashicorpVault, startHashicorpVault } from '../harness/servers/hashicorp-vault.ts';
import { hasPostgres } from '../harness/servers/postgres.ts';
import { StartedServers } from '../harness/servers/started-servers.ts';
import { startServers } from './servers.ts';
import { hasTerraform, Workspace } from './workspace.ts';

const hasAll = hasTerraform && hasPostgres && hasDirectory;
/** The provider cannot import these. */
const NOT_IMPORTED = [
  /^vault_(?:token|audit_request_header|identity_oidc|transit_secret_cache_config)$/,
  /^vault_(?:(?:cert|scep)_auth_backend_role|identity_oidc_(?:assignment|client|provider)|kmip_secret_(?:scope|role))$/,
  /_(?:login|secret_id|policies|ids|allowed_client_id)$/,
  /^vault_pki_secret_backend_(?:root_.+|intermediate_.+|cert|sign|config_ca|acme_eab)$/,
];

/** The provider doesn't read these attributes back, from Vault either. */
const REPLACED_AFTER_IMPORT = [
  'vault_ldap_secret_backend_dynamic_role.guest: role_name',
  'vault_ldap_secret_backend_library_set.shifts: name',
  'vault_ldap_secret_backend_static_role.backup: role_name',
  'vault_mount.apps: type',
  'vault_pki_secret_backend_crl_config.root: backend',
  'vault_pki_secret_backend_key.spare: key_bits type',
  'vault_ssh_secret_backend_ca.hosts: generate_signing_key key_type',
].map((line) => `delete+create ${line}`);

function importId(type: string, { id, namespace, path, name }: Json): string | undefined {
  // The provider takes the namespace of an import only from its environment.
  if (namespace || NOT_IMPORTED.some((types) => types.test(type))) return undefined;
  if (type.startsWith('vault_kmip_secret_ca')) return `${path}/ca/${name}`;
  if (type === 'vault_kmip_secret_listener') return `${path}/listener/${name}`;
  return id;
}

const replacementsIn = (plan: readonly string[]) =>
  plan.filter((line) => !line.startsWith('update '));

describe.runIf(hasAll)('Terraform on a new cluster', () => {
  const started = new StartedServers();
  let node: MovingIn;
  let terraform: Workspace;
  let livePassword: () => Promise<unknown>;

  beforeAll(async () => {
    const { variables, postgres } = await startServers(started);
    livePassword = () => postgres.query("SELECT rolpassword FROM pg_authid WHERE rolname = 'live'");
    node = started.use(await startMovingIn());
    terraform = started.use(
      await Workspace.start(['access', 'engines', 'beyond-vault'], variables),
    );
    await terraform.connect(node.address, rootToken);
  });
  afterAll(() => started[Symbol.asyncDispose]());

  it('sends the fields of newer versions and of Vault Enterprise', async () => {
    const password = await livePassword();
    await terraform.apply();
    expect(await livePassword()).toEqual(password);
    expect((await node.vault.read('live/config/live')).rotation_period).toBe(3600);
    const { certificate } = await node.vault.read('issuing/cert/ca');
    expect(new X509Certificate(certificate).raw.includes('closed.bank.example')).toBe(true);
  });

  it('plans nothing afterwards', async () => {
    expect(await terraform.plan()).toEqual([]);
  });

  it('changes resources in place, removes restrictions, and moves a host after rotate-root', async () => {
    await node.vault.write('database/rotate-root/shop', {});
    terraform.ttl = 7200;
    expect(await terraform.apply()).toMatch(/ 0 added, \d\d changed, 0 destroyed/);
    expect(await terraform.plan()).toEqual([]);
    expect((await node.vault.read('ssh/roles/ops')).default_critical_options).toEqual({});
  });

  it('imports resources', async () => {
    const plan = await terraform.planImport(importId);
    expect(replacementsIn(plan)).toEqual([
      'delete+create vault_kmip_secret_ca_imported.maker: ca_pem',
      ...REPLACED_AFTER_IMPORT,
    ]);
  });

  it('destroys everything', async () => {
    await terraform.destroy();
    expect(Object.keys(await node.vault.read('sys/auth'))).toEqual(['token/']);
    expect(Object.keys(await node.vault.read('sys/mounts')).sort()).toEqual([
      'cubbyhole/',
      'identity/',
      'secret/',
      'sys/',
    ]);
  });
});

it.runIf(hasAll && hasHashicorpVault)(
  'a state that was made with Vault fits after a snapshot import',
  async () => {
    await using started = new StartedServers();
    const { variables, endpoints } = await startServers(started);
    await using vault = await startHashicorpVault({ storage: 'raft', reach: endpoints });
    await using terraform = await Workspace.start(['access', 'engines', 'inert-flags'], variables);
    await terraform.connect(vault.url, vault.token);
    await terraform.apply();
    await using node = await startMovingIn();
    const snapshot = join(node.home, 'vault.snap');
    await vault.cli(['operator', 'raft', 'snapshot', 'save', snapshot]);
    expect(replacementsIn(await terraform.planImport(importId))).toEqual(REPLACED_AFTER_IMPORT);
    await vault.kill();
    const imported = await node.run(
      ['import', 'snapshot', snapshot, '--shares', '-', '--without-seal-wrap'],
      vault.shares.join('\n'),
    );
    expect(imported.status, `${imported.out}${imported.err}`).toBe(0);
    expect(imported.out).toContain('local has no effect');

    await terraform.connect(node.address, rootToken);
    // The import leaves out settings of the old servers.
    expect(await terraform.plan()).toEqual([
      'update vault_raft_autopilot.all: max_trailing_logs',
      'update vault_transit_secret_cache_config.all: size',
    ]);
    expect(await node.run(['import', 'cut-over', '--yes'])).toMatchObject({ status: 0 });
    terraform.ttl = 7200;
    expect(await terraform.apply()).toMatch(/ 0 added, \d\d changed, 0 destroyed/);
    expect(await terraform.plan()).toEqual([]);
    await terraform.destroy();
  },
);
