import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { VaultHttp } from '../../../src/client/vault-http/index.ts';
import { rootToken } from '../../harness/development-node.ts';
import { VaultApi } from '../../harness/everything/vault-api.ts';
import {
  type HashicorpVault,
  hasHashicorpVault,
  startHashicorpVault,
} from '../../harness/servers/hashicorp-vault.ts';
import { StartedServers } from '../../harness/servers/started-servers.ts';
import { startMovingIn } from './snapshot/moving-in.ts';

const KEY = { key_type: 'ed25519' };

describe.runIf(hasHashicorpVault)('odd groups and SSH roles of a real Vault', () => {
  const started = new StartedServers();
  let vault: HashicorpVault;
  let client: VaultHttp;
  let source: VaultApi;

  beforeAll(async () => {
    vault = started.use(await startHashicorpVault({ storage: 'raft' }));
    client = new VaultHttp({ addresses: [vault.url], token: vault.token });
    source = new VaultApi(client);
    const member = await source.write('identity/entity', { name: 'spiffe://org/ana' });
    const { id } = await source.write('identity/group', {
      name: '/org/devs',
      member_entity_ids: [member.id],
    });
    for (const name of ['org/all', 'deleted'])
      await source.write('identity/group', { name, member_group_ids: [id] });
    await source.ask('DELETE identity/group/name/deleted');
    await source.write('sys/mounts/ssh', { type: 'ssh' });
    await source.write('ssh/config/ca', KEY);
    await source.write('ssh/roles/root', {
      key_type: 'ca',
      allow_user_certificates: true,
      default_user: 'root',
    });
  });
  afterAll(async () => {
    client[Symbol.dispose]();
    await started[Symbol.asyncDispose]();
  });

  async function expectSameMeaning(api: VaultApi): Promise<void> {
    const group = await api.write('identity/lookup/group', { name: '/org/devs' });
    expect(group.member_entity_ids).toHaveLength(1);
    expect((await api.read('identity/group/name/org/all')).member_group_ids).toEqual([group.id]);
    await expect(api.write('ssh/issue/root', KEY)).rejects.toThrow(/(?:no|any) principals/);
  }

  it('keep their meaning through a snapshot, and a set-up script does not replace the CA', async () => {
    await using to = await startMovingIn();
    const file = join(to.home, 'vault.snap');
    await vault.cli(['operator', 'raft', 'snapshot', 'save', file]);
    const ran = await to.run(
      ['import', 'snapshot', file, '--shares', '-'],
      vault.shares.join('\n'),
    );
    expect(ran).toEqual({ ...ran, status: 0 });
    for (const api of [source, to.vault]) {
      await expectSameMeaning(api);
      await expect(api.write('ssh/config/ca', KEY)).rejects.toThrow('keys are already configured');
    }
    expect(await to.vault.read('ssh/config/ca')).toMatchObject(await source.read('ssh/config/ca'));
    await to.vault.write('ssh/issuers/import', { ...KEY, set_default: true });
  });

  it('differ from a role that signs for its default user, which an import from Strongroom keeps', async () => {
    await using ours = await startMovingIn();
    await using to = await startMovingIn();
    const words = ['import', 'vault', '--only', 'ssh'];
    const fromVault = { VAULT_ADDR: vault.url, VAULT_TOKEN: vault.token };
    await ours.run([...words, '--yes'], '', fromVault);
    await ours.vault.write('ssh/roles/root', await source.read('ssh/roles/root'));
    const { status, out, err } = await ours.run([...words, '--verify'], '', fromVault);
    expect(status).not.toBe(0);
    expect(out + err).toContain('ssh/roles/root');
    await to.run([...words, '--yes'], '', { VAULT_ADDR: ours.address, VAULT_TOKEN: rootToken });
    expect((await to.vault.read('ssh/roles/root')).allowed_users).toBe('');
  });

  it('keep their meaning through the API, in both directions', async () => {
    await using to = await startMovingIn();
    await using target = await startHashicorpVault({ storage: 'raft' });
    const move = async (words: readonly string[], { url, token }: HashicorpVault) => {
      const ran = await to.run(words, '', { VAULT_ADDR: url, VAULT_TOKEN: token });
      expect(ran).toEqual({ ...ran, status: 0 });
    };
    for (const flag of ['--yes', '--verify'])
      await move(['import', 'vault', '--only', 'identity', 'ssh', flag], vault);
    await move(['export', 'to-vault', target.url, '--to-token=env:VAULT_TOKEN'], target);
    using targetClient = new VaultHttp({ addresses: [target.url], token: target.token });
    for (const api of [to.vault, new VaultApi(targetClient)]) {
      await api.write('ssh/config/ca', KEY);
      await expectSameMeaning(api);
    }
  });
});
