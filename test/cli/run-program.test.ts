import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runCli } from '../../src/cli/index.ts';
import { processIo } from '../../src/cli/process-io.ts';
import { approle, jwt } from '../../src/plugins/auth/index.ts';
import { kv1Engine } from '../../src/plugins/engines/index.ts';
import { type IdentityProvider, startIdentityProvider } from '../harness/identity-provider.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { startTlsVault, type TlsVault } from '../harness/tls-vault.ts';

let vault: TlsVault;
let issuer: IdentityProvider;

beforeAll(async () => {
  vault = await startTlsVault([jwt('jwt'), approle(), kv1Engine()]);
  const nowMs = () => vault.vault.clock.nowMs;
  issuer = await startIdentityProvider({ clientId: 'x', clientSecret: 'x', nowMs });
  const config = { oidc_discovery_url: issuer.issuer, oidc_discovery_ca_pem: issuer.ca };
  await vault.ask('POST sys/auth/jwt', { type: 'jwt' });
  await vault.ask('POST auth/jwt/config', config);
  const rule = 'path "secret/data/shop/*" { capabilities = ["read"] }';
  await vault.ask('POST sys/policy/shop', { policy: rule });
  await vault.ask('POST auth/jwt/role/ci', {
    role_type: 'jwt',
    user_claim: 'sub',
    bound_audiences: 'strongroom',
    bound_claims: { repository: 'shop/web' },
    token_policies: 'shop',
  });
  await put('shop/db', { user: 'app', password: 'hunter2-canary' });
});
afterAll(async () => {
  await issuer[Symbol.asyncDispose]();
  await vault[Symbol.asyncDispose]();
});

const put = (path: string, data: object) => vault.ask(`POST secret/data/${path}`, { data });

/** The environment of a user who connects to this test's vault. */
function connection(): Readonly<Record<string, string>> {
  const ca = join(temporaryFolder(), 'ca.pem');
  writeFileSync(ca, vault.identity.ca);
  return { STRONGROOM_ADDR: vault.address, STRONGROOM_CACERT: ca, PATH: process.env['PATH'] ?? '' };
}

/** Runs the command in this process. Its program runs in another one. */
async function strongroom(args: readonly string[], env: Readonly<Record<string, string>> = {}) {
  const captured = { err: '' };
  const io = {
    ...processIo(new AbortController().signal),
    env: { ...connection(), STRONGROOM_TOKEN: vault.vault.rootToken, ...env },
    homeDir: '/nonexistent',
    err: (printed: string) => void (captured.err += printed),
  };
  const status = await runCli(['run', ...args], io);
  return { status, err: captured.err };
}

/** A file for a program's output. */
function paper() {
  const path = join(temporaryFolder(), 'paper');
  return { path, read: () => (existsSync(path) ? readFileSync(path, 'utf8') : '') };
}

describe('strongroom run', () => {
  it('says how to list a path without a secret, and spends one use of the token on it', async () => {
    const rule = 'path "secret/*" { capabilities = ["read", "list"] }';
    const env = { STRONGROOM_TOKEN: await vault.vault.tokenWith(rule, { numUses: 2 }) };
    const { err } = await strongroom(['--from', 'secret/shop', '--', 'true'], env);
    expect(err).toContain('secret/shop is a folder');
    expect(err).toContain('list it: "strongroom kv list secret/shop"');
    const next = await strongroom(['--from', 'secret/shop/db', '--', 'true'], env);
    expect(next).toEqual({ status: 0, err: '' });
  });

  it('gives a program its secrets, and changes nothing else in its environment but for the token', async () => {
    const { rootToken } = vault.vault;
    const { path, read } = paper();
    const printed = await strongroom(
      [
        '--from',
        'secret/shop/db',
        '--variable',
        'PW=secret/shop/db#password',
        '--',
        'sh',
        '-c',
        `env > ${path}; exit 9`,
      ],
      { OWN: 'as before', VAULT_TOKEN: rootToken, HEADER: `Authorization: Bearer ${rootToken}` },
    );
    expect(printed).toEqual({ status: 9, err: '' });
    const lines = read().split('\n');
    expect(lines).toEqual(
      expect.arrayContaining([
        'user=app',
        'password=hunter2-canary',
        'PW=hunter2-canary',
        'OWN=as before',
      ]),
    );
    expect(read()).not.toContain('STRONGROOM_TOKEN');
    expect(read()).not.toContain(rootToken);
  });

  it('gives it secrets of an engine without versions, too', async () => {
    await vault.ask('POST sys/mounts/old', { type: 'kv', options: { version: '1' } });
    await vault.ask('POST old/shop/db', { user: 'older' });
    const { path, read } = paper();
    const printed = await strongroom([
      '--from',
      'old/shop/db',
      '--',
      'sh',
      '-c',
      `echo $user >${path}`,
    ]);
    expect(printed).toEqual({ status: 0, err: '' });
    expect(read()).toBe('older\n');
  });

  it('follows the settings file of the project', async () => {
    const { path, read } = paper();
    const file = join(temporaryFolder(), 'run.yaml');
    writeFileSync(
      file,
      `secrets:\n  - { path: "secret/{environment}/db", prefix: DB_, upperCase: true }\ncommand: echo "$DB_USER" > ${path}\n`,
    );
    expect(await strongroom(['--file', file, '-e', 'shop'])).toEqual({ status: 0, err: '' });
    expect(read()).toBe('app\n');
  });

  it("uses a project's cluster only if the user has logged in there with its CA", async () => {
    const homeDir = temporaryFolder();
    const { rootToken } = vault.vault;
    const command = async (line: string, env: Readonly<Record<string, string>> = {}) => {
      let err = '';
      const io = {
        ...processIo(new AbortController().signal),
        env: { PATH: process.env['PATH'], ...env },
        homeDir,
        out: () => {},
        err: (printed: string) => void (err += printed),
      };
      return (await runCli(line.split(' '), io)) === 0 ? 'done' : err;
    };
    const inProject = (address: string, ca: string, env = {}) => {
      writeFileSync(join(homeDir, 'ca.pem'), ca);
      writeFileSync(join(homeDir, 'run.yaml'), `address: ${address}\ncaCert: ca.pem\n`);
      return command(`run --file ${homeDir}/run.yaml --from secret/shop/db -- true`, env);
    };
    await using other = await startTlsVault([]);
    const refusal = 'you have not logged in there';
    const variable = { STRONGROOM_TOKEN: rootToken };
    expect(await inProject(other.address, other.identity.ca, variable)).toContain(refusal);
    expect(await command('login env:TOKEN', { ...connection(), TOKEN: rootToken })).toBe('done');
    expect(await inProject(vault.address, vault.identity.ca)).toBe('done');
    expect(await inProject(other.address, other.identity.ca)).toContain(refusal);
    expect(await inProject(vault.address, other.identity.ca)).toContain(refusal);
    const foreign = { STRONGROOM_TOKEN: 'of-another-cluster' };
    expect(await inProject(vault.address, vault.identity.ca, foreign)).toContain(refusal);
    // Release 0.4.0 stored a token without its cluster.
    writeFileSync(join(homeDir, '.strongroom-token'), 'earlier', { mode: 0o600 });
    expect(await inProject(vault.address, vault.identity.ca)).toContain(refusal);
    expect(other.vault.audit).toEqual([]);
  });

  it('starts nothing unless all secrets exist, and names the missing ones', async () => {
    const missing = await strongroom(['--from', 'secret/shop/none,secret/shop/db', '--', 'false']);
    expect(missing.status).toBe(2);
    expect(missing.err).toContain('Cannot read secret/shop/none: ');
    const asInApi = await strongroom(['--from', 'secret/data/shop/db', '--', 'false']);
    expect(asInApi.err).toContain('as in "secret/shop/db"');
    const unknown = await strongroom(['--from', 'secret/shop/db', '--', 'no-such-program']);
    expect(unknown.status).toBe(127);
    expect(unknown.err).toContain('there is no such program');
  });

  it('logs in as the current CI job, for as long as the program runs', async () => {
    const job = await issuer.sign({ sub: 'job', aud: 'strongroom', repository: 'shop/web' });
    const { path, read } = paper();
    const script = `echo "$STRONGROOM_TOKEN $VAULT_ID_TOKEN $user" > ${path}`;
    const login = ['--pass-token', '--from', 'secret/shop/db', '--login', 'jwt', 'role=ci'];
    // GitLab passes it to a job like this.
    const env = { VAULT_ID_TOKEN: job, STRONGROOM_TOKEN: '' };
    expect(await strongroom([...login, '--', 'sh', '-c', script], env)).toEqual({
      status: 0,
      err: '',
    });
    const [token = '', ...others] = read().trim().split(/ +/);
    expect(others).toEqual(['app']);
    expect(token).toMatch(/^srt\./);
    expect(vault.vault.vault.knows(token)).toBe(false);

    const foreignToken = await issuer.sign({
      sub: 'job',
      aud: 'strongroom',
      repository: 'other/web',
    });
    const refused = await strongroom([...login, '--', 'false'], {
      ...env,
      VAULT_ID_TOKEN: foreignToken,
    });
    expect(refused.status).toBe(2);
  });

  it('logs in by AppRole with a secret id from a file or variable', async () => {
    await vault.ask('POST sys/auth/approle', { type: 'approle' });
    await vault.ask('POST auth/approle/role/shop', { token_policies: 'shop' });
    const role = (await vault.ask('GET auth/approle/role/shop/role-id')).json.data.role_id;
    const id = (await vault.ask('POST auth/approle/role/shop/secret-id')).json.data.secret_id;
    const { path, read } = paper();
    const login = ['--login', 'approle', `role_id=${role}`, 'secret_id=env:SECRET_ID'];
    const args = ['--from', 'secret/shop/db', ...login, '--', 'sh', '-c', `env > ${path}`];
    expect(await strongroom(args, { SECRET_ID: id, STRONGROOM_TOKEN: '' })).toMatchObject({
      status: 0,
    });
    expect(read()).toContain('password=hunter2-canary');
    expect(read()).not.toContain(id);
  });

  it('restarts the program for a value that changed, and for nothing else', async () => {
    await put('shop/live', { v: 'one' });
    const { path, read } = paper();
    const script = `echo "$v" >> ${path}; [ "$v" = end ] || exec sleep 600`;
    const running = strongroom(['--watch', '--from', 'secret/shop/live', '--', 'sh', '-c', script]);
    await expect.poll(read).toBe('one\n');
    await put('shop/live', { v: 'one' });
    await put('shop/live', { v: 'two' });
    await put('shop/live', { v: 'three' });
    await expect.poll(read).toContain('three');
    await put('shop/live', { v: 'three' });
    await put('shop/live', { v: 'end' });
    const { status, err } = await running;
    expect(status).toBe(0);
    expect(read()).toBe('one\nthree\nend\n');
    expect(err).toBe('strongroom: Restarted sh: v changed\n'.repeat(2));
  });

  it('uses the last values while the vault is unreachable, for as long as that is allowed', async () => {
    const { path, read } = paper();
    const { XDG_RUNTIME_DIR = '' } = process.env;
    const home = { XDG_CACHE_HOME: temporaryFolder(), XDG_RUNTIME_DIR };
    const args = ['--offline', '8h', '--from', 'secret/shop/db'];
    // A running vault answers as soon as the machine has time for it.
    const hasty = ['--timeout', '500ms'];
    const program = ['--', 'sh', '-c', `echo "$user" >> ${path}`];
    let env: Readonly<Record<string, string>>;
    {
      await using other = await startTlsVault([]);
      const ca = join(home.XDG_CACHE_HOME, 'ca.pem');
      writeFileSync(ca, other.identity.ca);
      const { rootToken } = other.vault;
      env = {
        ...home,
        STRONGROOM_ADDR: other.address,
        STRONGROOM_CACERT: ca,
        STRONGROOM_TOKEN: rootToken,
      };
      await other.ask('POST secret/data/shop/db', { data: { user: 'app' } });
      const forbidden = await strongroom([...args, ...program], env);
      expect(forbidden.err).toContain('secret/shop/db may not be cached on disk');
      await other.ask('POST secret/metadata/shop/db', { offline_ttl: '1h' });
      expect(await strongroom([...args, ...program], env)).toEqual({ status: 0, err: '' });
    }
    const away = await strongroom([...hasty, ...args, ...program], env);
    expect(away.err).toMatch(
      /The vault is unavailable \(.*values cached .* ago, .* for another 59m\d+s/,
    );
    expect(away.status).toBe(0);
    expect(read()).toBe('app\napp\napp\n');
    const without = await strongroom([...hasty, '--from', 'secret/shop/db', ...program], env);
    expect(without.status).toBe(4);
  });
});
