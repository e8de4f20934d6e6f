import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { AccountFolder, accounts } from '../../harness/accounts.ts';
import { AgentGround, newText, startAgent, textOf, until } from './agent-ground.ts';
import { valueAt, wayTo } from './way-to-vault.ts';

let ground: AgentGround;
let folder: AccountFolder;
const home = join(process.env['TMPDIR'] ?? '/tmp', `strongroom-kept-${process.pid}`);

beforeAll(async () => {
  folder = new AccountFolder(home);
  ground = await AgentGround.start([accounts(folder, 3_600_000)]);
  await ground.write('sys/mounts/accounts', { type: 'accounts' });
  const policy = 'path "accounts/*" { capabilities = ["read"] }';
  await ground.write('sys/policies/acl/accounts', { policy });
  for (const name of ['kept', 'other'])
    await ground.write(`auth/approle/role/${name}`, {
      token_policies: 'app,accounts',
      token_ttl: '1h',
    });
});
afterAll(async () => {
  rmSync(home, { recursive: true, force: true });
  await ground[Symbol.asyncDispose]();
});

const account = (role: string, to: string) => `template {
  contents = "{{ with secret \\"accounts/creds/${role}\\" }}{{ .Data.username }}{{ end }}"
  destination = "${to}"
}\n`;
const made = async (role: string) =>
  (await folder.names()).filter((name) => name.startsWith(`${role}-`));
const persist = (path: string, more = '') =>
  `cache { persist "file" { path = "${path}" ${more} } }\n`;

/** The content of all files in a folder. */
function bytesIn(path: string): string {
  return readdirSync(path)
    .map((name) => name + readFileSync(join(path, name), 'latin1'))
    .join('');
}

describe('an agent that succeeds another', () => {
  it('continues with its token and logins, and requests no new ones', async () => {
    const { folder: files, login } = await ground.role('kept');
    const stored = join(files, 'kept');
    const config = login + account('again', join(files, 'a')) + persist(stored);
    const first = startAgent(files, config);
    const [token, name] = [await newText(join(files, 'token')), await newText(join(files, 'a'))];
    await until(() => readdirSync(stored).length === 2);
    await first.stop();
    expect(bytesIn(stored)).not.toMatch(new RegExp(`${token}|${name}|accounts|again`));
    for (const file of ['token', 'a', 'secret-id']) rmSync(join(files, file));

    const second = startAgent(files, config);
    expect(await newText(join(files, 'token'))).toBe(token);
    expect(await newText(join(files, 'a'))).toBe(name);
    expect(await made('again')).toEqual([name]);
    expect(second.said.join()).toContain('Continuing with the previous token');
  });

  it('requests again what was revoked meanwhile', async () => {
    const { folder: files, login } = await ground.role('kept');
    const config = login + account('gone', join(files, 'a')) + persist(join(files, 'kept'));
    const first = startAgent(files, config);
    const token = await newText(join(files, 'token'));
    const name = await newText(join(files, 'a'));
    await first.stop();
    await ground.write('auth/token/revoke', { token });
    startAgent(files, config);
    expect(await newText(join(files, 'token'), token)).not.toBe(token);
    expect(await newText(join(files, 'a'), name)).not.toBe(name);
  });

  it('serves copies during an outage of the vault, for secrets that may be stored on disk', async () => {
    await ground.put('allowed', { value: 'copied' });
    await ground.write('secret/metadata/allowed', { offline_ttl: '1h' });
    await ground.put('memory-only', { value: 'canary' });
    using way = await wayTo(ground.vault.address);
    const { folder: files, login } = await ground.role('kept');
    const [kept, socket] = [join(files, 'kept'), join(files, 's')];
    const template = (name: string) =>
      `template { destination = "${files}/${name}" contents = "{{ with secret \\"secret/${name}\\" }}{{ .Data.data.value }}{{ end }}" }\n`;
    const config = [
      login.replace(ground.vault.address, `127.0.0.1:${way.port}`),
      template('allowed'),
      template('memory-only'),
      `api_proxy { use_auto_auth_token = true }\nlistener "unix" { address = "${socket}" }\n`,
      persist(kept),
    ].join('\n');
    const first = startAgent(files, config);
    for (const name of ['allowed', 'memory-only']) {
      expect(await newText(join(files, name))).not.toBe('');
      expect(await valueAt(socket, `secret/data/${name}`)).toBeDefined();
    }
    await first.stop();
    expect(bytesIn(kept)).not.toMatch(/canary|copied|allowed/);
    for (const name of ['allowed', 'memory-only']) rmSync(join(files, name));

    way.leave();
    startAgent(files, config);
    expect(await newText(join(files, 'allowed'))).toBe('copied');
    expect(await valueAt(socket, 'secret/data/allowed')).toEqual({ value: 'copied' });
    expect(await valueAt(socket, 'secret/data/memory-only')).toBeUndefined();
    expect(textOf(join(files, 'memory-only'))).toBe('');

    await ground.put('allowed', { value: 'newer' });
    way.state.isAway = false;
    expect(await newText(join(files, 'allowed'), 'copied')).toBe('newer');
    expect(await newText(join(files, 'memory-only'))).toBe('canary');
  });

  it('takes over once between the containers of a pod, for one service account', async () => {
    const { folder: files, login } = await ground.role('kept');
    const stored = join(files, 'kept');
    const account1 = join(files, 'account');
    const shown = (sub: string, iat: number) =>
      `e30.${Buffer.from(JSON.stringify({ sub, iat })).toString('base64url')}.sig`;
    const pod = `cache { persist "kubernetes" { path = "${stored}" service_account_token_file = "${account1}" } }\n`;
    const config = login + account('pod', join(files, 'a')) + pod;
    writeFileSync(account1, shown('system:serviceaccount:shop:web', 1));
    const init = startAgent(files, `${config}exit_after_auth = true\n`);
    expect(await init.ended).toBe(0);
    const name = textOf(join(files, 'a'));

    // Another service account can't use the stored data.
    writeFileSync(account1, shown('system:serviceaccount:shop:other', 1));
    const other = startAgent(files, `${config}exit_after_auth = true\n`);
    expect(await other.ended).toBe(0);
    expect(textOf(join(files, 'a'))).not.toBe(name);

    writeFileSync(account1, shown('system:serviceaccount:shop:web', 2));
    const before = textOf(join(files, 'a'));
    const sidecar = startAgent(files, config);
    expect(await newText(join(files, 'a'), before)).toBe(name);
    expect(await made('pod')).toHaveLength(2);
    await sidecar.stop();
  });

  it('starts afresh if it cannot decrypt the cache, or exits if configured to', async () => {
    const { folder: files, login } = await ground.role('kept');
    const stored = join(files, 'kept');
    const config = (more = '') =>
      login + account('broken', join(files, 'a')) + persist(stored, more);
    const first = startAgent(files, config());
    const name = await newText(join(files, 'a'));
    await until(() => readdirSync(stored).length === 2);
    await first.stop();
    for (const file of readdirSync(stored)) writeFileSync(join(stored, file), 'changed');
    expect(await startAgent(files, config('exit_on_err = true')).ended).toBe(1);
    startAgent(files, config());
    expect(await newText(join(files, 'a'), name)).not.toBe(name);
  });
});
