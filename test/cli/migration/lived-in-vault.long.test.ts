import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { buildPlugin } from '../../../chaos/index.ts';
import type { Remark } from '../../../src/cli/migration/index.ts';
import { VaultHttp } from '../../../src/client/vault-http/index.ts';
import { hasDirectory } from '../../harness/directory.ts';
import type { Json } from '../../harness/everything/vault-api.ts';
import type { Site } from '../../harness/lived-in/check.ts';
import { registerPlugins, runChecks } from '../../harness/lived-in/lived-in.ts';
import { startServers } from '../../harness/lived-in/servers.ts';
import {
  type HashicorpVault,
  hasHashicorpVault,
  startHashicorpVault,
  VAULT_VERSIONS,
} from '../../harness/servers/hashicorp-vault.ts';
import { hasMoto } from '../../harness/servers/moto.ts';
import { hasPostgres } from '../../harness/servers/postgres.ts';
import { hasRabbitmq } from '../../harness/servers/rabbitmq.ts';
import { StartedServers } from '../../harness/servers/started-servers.ts';
import { BUILD_MS, hasGo } from '../../plugins/external/plugin-node.ts';
import { type MovingIn, startMovingIn } from './snapshot/moving-in.ts';

const hasAll =
  hasHashicorpVault && hasGo && hasPostgres && hasRabbitmq && hasDirectory && hasMoto();

function faultsIn({ out, err }: { readonly out: string; readonly err: string }): string[] {
  if (out === '') throw new Error(err);
  const remarks: readonly Remark[] = JSON.parse(out).remarks;
  return remarks.filter(({ isFault }) => isFault).map(({ path, why }) => `${path}: ${why}`);
}

describe.runIf(hasAll).each(VAULT_VERSIONS)('a lived-in HashiCorp Vault %s', (version) => {
  const started = new StartedServers();
  const held: Record<string, Json> = {};
  let vault: HashicorpVault;
  let to: MovingIn;
  let source: Site;
  let target: Site;
  const snapshot = () => join(to.home, 'vault.snap');
  const save = () => vault.cli(['operator', 'raft', 'snapshot', 'save', snapshot()]);
  const bring = (...flags: readonly string[]) =>
    to.run(
      [
        'import',
        'snapshot',
        snapshot(),
        '--shares',
        '-',
        '--format=json',
        '--without-seal-wrap',
        ...flags,
      ],
      vault.shares.join('\n'),
    );

  beforeAll(async () => {
    const servers = await startServers(started);
    const { identity, endpoints: reach } = servers;
    vault = started.use(await startHashicorpVault({ version, storage: 'raft', reach, identity }));
    const { pluginFolder } = vault;
    const [sha256, node] = await Promise.all([
      buildPlugin(pluginFolder),
      startMovingIn({ hasTls: true, pluginFolder }).then((one) => started.use(one)),
    ]);
    to = node;
    const access = { addresses: [vault.tlsUrl], token: vault.token, ca: identity.ca };
    source = { ...servers, connect: (more) => new VaultHttp({ ...access, ...more }) };
    target = { ...servers, connect: to.connect };
    for (const site of [source, target]) await registerPlugins(site, sha256);
  }, BUILD_MS);
  afterAll(() => started[Symbol.asyncDispose]());

  it('raises no alarm while it is new', async () => {
    await save();
    expect(faultsIn(await bring('--check'))).toEqual([]);
  });

  it('is filled, and passes every check itself', async () => {
    expect(await runChecks('fill', source, held)).toEqual({});
    await save();
    expect(await runChecks('use', source, held)).toEqual({});
  });

  it('is imported without a fault, exactly as --check has said', async () => {
    const checked = await bring('--check');
    expect((await to.vault.read('sys/import/status')).phase).toBe('none');
    const imported = await bring();
    expect(faultsIn(imported)).toEqual([]);
    expect(imported).toMatchObject({ status: 0, out: checked.out });
  });

  it('passes the same checks here', async () => {
    expect(await runChecks('use', target, held)).toEqual({});
  });

  it('keeps its accounts at other servers to itself until the cut-over', async () => {
    const failures = Object.values(await runChecks('end', target, held));
    expect(failures).toEqual(Array.from({ length: 7 }, () => expect.stringContaining('cut-over')));
  });

  it('passes --verify after an import over the API', async () => {
    await using other = await startMovingIn();
    const variables = { VAULT_ADDR: vault.url, VAULT_TOKEN: vault.token };
    // Others have what no API returns, such as keys.
    const only =
      'apps plain keys pki ca ssh database ldap auth/cert auth/staff auth/jwt auth/approle auth/pods sys/quotas sys/policies'.split(
        ' ',
      );
    for (const flag of ['--yes', '--verify']) {
      const ran = await other.run(
        ['import', 'vault', '--only', ...only, flag, '--format=json'],
        '',
        variables,
      );
      expect(faultsIn(ran)).toEqual([]);
    }
  });

  it('is imported again, and a running plug-in sees what has changed', async () => {
    await vault.call('POST', 'notes/notes/a/größe', { text: 'newer' });
    await save();
    const checked = await bring('--check');
    const imported = await bring();
    expect(imported.out).toBe(checked.out);
    // Using a deleted version has changed this secret on both sides.
    expect(faultsIn(imported)).toEqual([expect.stringMatching(/^apps\/team\/db: /)]);
    expect((await to.vault.read('notes/notes/a/größe')).text).toBe('newer');
  });

  it('has its credentials revoked and rotated here after the cut-over', async () => {
    await vault.kill();
    expect((await to.run(['import', 'cut-over', '--yes', '--accept-missing'])).status).toBe(0);
    expect(await runChecks('end', target, held)).toEqual({});
  });
});
