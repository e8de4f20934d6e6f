import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { AccountFolder, accounts } from '../../harness/accounts.ts';
import { AgentGround, newText, startAgent } from './agent-ground.ts';

let ground: AgentGround;
let folder: AccountFolder;
const TTL_MS = 2_000;

beforeAll(async () => {
  folder = new AccountFolder(
    join(process.env['TMPDIR'] ?? '/tmp', `strongroom-accounts-${process.pid}`),
  );
  ground = await AgentGround.start([accounts(folder, TTL_MS)]);
  await ground.write('sys/mounts/accounts', { type: 'accounts' });
  const policy = 'path "accounts/*" { capabilities = ["read"] }';
  await ground.write('sys/policies/acl/accounts', { policy });
  const role = { token_policies: 'app,accounts', token_ttl: '3s', token_max_ttl: '6s' };
  await ground.write('auth/approle/role/short', role);
  await ground.write('auth/approle/role/long', { token_policies: 'app,accounts', token_ttl: '1h' });
});
afterAll(async () => {
  rmSync(join(process.env['TMPDIR'] ?? '/tmp', `strongroom-accounts-${process.pid}`), {
    recursive: true,
    force: true,
  });
  await ground[Symbol.asyncDispose]();
});

const account = (role: string, to: string) => `template {
  contents = "{{ with secret \\"accounts/creds/${role}\\" }}{{ .Data.username }}{{ end }}"
  destination = "${to}"
}\n`;
const made = async (role: string) =>
  (await folder.names()).filter((name) => name.startsWith(`${role}-`));

describe('an agent with a leased account', () => {
  it('requests one account for any number of files, and keeps it when it logs in again', async () => {
    const { folder: files, login } = await ground.role('long');
    const both = ['a', 'b'].map((name) => account('shared', join(files, name))).join('');
    startAgent(files, login + both);
    const names = [await newText(join(files, 'a')), await newText(join(files, 'b'))];
    expect(names).toEqual([...(await made('shared')), ...(await made('shared'))]);
  });

  it('renews it, and replaces it before it expires', async () => {
    const { folder: files, login } = await ground.role('long');
    startAgent(files, login + account('kept', join(files, 'a')));
    const first = await newText(join(files, 'a'));
    // The vault extends an account up to four times its lifetime, and no further.
    const beganMs = Date.now();
    const second = await newText(join(files, 'a'), first);
    expect(Date.now() - beganMs).toBeGreaterThan(TTL_MS);
    expect(await made('kept')).toEqual([first, second].sort());
  });

  it('replaces it before the token that requested it expires', async () => {
    const { folder: files, login } = await ground.role('short');
    startAgent(files, login + account('moved', join(files, 'a')));
    const [token, first] = [await newText(join(files, 'token')), await newText(join(files, 'a'))];
    await newText(join(files, 'token'), token);
    const second = await newText(join(files, 'a'), first);
    // There is one for each token that has expired since, and possibly more by now.
    expect(await made('moved')).toEqual(expect.arrayContaining([first, second]));
  });
});
