import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startMovingIn } from '../cli/migration/snapshot/moving-in.ts';
import { rootToken } from '../harness/development-node.ts';
import type { Json } from '../harness/everything/vault-api.ts';
import { hasTerraform, Workspace } from './workspace.ts';

const ALL = 'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }';

test.runIf(hasTerraform)(
  'one command undoes a wrong terraform destroy, and names what is lost',
  async () => {
    await using node = await startMovingIn();
    async function send(path: string, body?: object, token = rootToken): Promise<Json> {
      const response = await fetch(`${node.address}/v1/${path}`, {
        headers: { 'x-vault-token': token },
        ...(body && { method: 'POST', body: JSON.stringify(body) }),
      });
      const text = await response.text();
      if (!response.ok) throw new Error(`${path}: ${response.status} ${text}`);
      return text && JSON.parse(text);
    }
    async function undo(...args: readonly string[]) {
      const { out, err } = await node.run(['undo', ...args, '--format=json']);
      if (out === '') throw new Error(err);
      const items: Json[] = JSON.parse(out).items;
      const open = items.filter(({ result }) => result !== 'unchanged');
      return open.map(({ result, path }) => `${result} ${path}`).sort();
    }
    const password = 'a long password';
    await send('sys/policies/acl/all', { policy: ALL });
    await send('sys/auth/userpass', { type: 'userpass' });
    await send('auth/userpass/users/deploy', { password, token_policies: 'all' });
    const deploy = await send('auth/userpass/login/deploy', { password });
    await using terraform = await Workspace.start(['shop']);
    await terraform.connect(node.address, deploy.auth.client_token);
    await terraform.apply();
    const { role_id } = (await send('auth/approle/role/web/role-id')).data;
    const revoked = (await send('auth/approle/role/web/secret-id', {})).data.secret_id;
    const plaintext = btoa('a card');
    const { ciphertext } = (await send('payments/encrypt/cards', { plaintext })).data;
    const backup = join(node.home, 'backup');
    await node.run(['operator', 'snapshot', 'save', backup]);

    const mistake = ['--by', 'deploy', '--since', new Date().toISOString()];
    await terraform.destroy();
    expect(await undo(...mistake)).toContain('planned payments/keys/cards');
    await expect(send('apps/data/db')).rejects.toThrow('404');
    const lost = ['lost apps/erased', 'lost auth/userpass/users/guest', 'lost plain/mail'];
    expect((await undo(...mistake, '--yes')).filter((line) => !line.startsWith('undone'))).toEqual(
      lost,
    );

    await expect(send('auth/approle/login', { role_id, secret_id: revoked })).rejects.toThrow(
      '400',
    );
    const { secret_id } = (await send('auth/approle/role/web/secret-id', {})).data;
    const token = (await send('auth/approle/login', { role_id, secret_id })).auth.client_token;
    expect((await send('apps/data/db', undefined, token)).data.data).toEqual({ password: 'first' });
    expect((await send('payments/decrypt/cards', { ciphertext }, token)).data).toMatchObject({
      plaintext,
    });
    expect((await send('team/sys/policies/acl/team')).data.policy).toContain('team/*');
    expect(await undo(...mistake, '--yes')).toEqual(lost);

    expect(await undo('plain/mail', '--from', backup, '--yes')).toEqual(['undone plain/mail']);
    expect((await send('plain/mail')).data).toEqual({ password: 'first' });

    // A whole restore would have been the worse way back, because it loses newer secrets.
    await send('apps/data/newer', { data: { password: 'second' } });
    await node.run(['operator', 'snapshot', 'restore', backup, '--no-carry-forward', '--yes']);
    expect(await undo('apps/newer', '--yes')).toEqual(['undone apps/newer']);
    expect((await send('apps/data/newer')).data.data).toEqual({ password: 'second' });
  },
);
