import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { parse } from 'yaml';
import { childProgram } from '../../src/lib/index.ts';
import { approle, jwt } from '../../src/plugins/auth/index.ts';
import { type IdentityProvider, startIdentityProvider } from '../harness/identity-provider.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { startTlsVault, type TlsVault } from '../harness/tls-vault.ts';

let vault: TlsVault;
let issuer: IdentityProvider;
let github: Server;
/** Requests to GitHub: the caller, and the audience of the token. */
const asked: string[] = [];
const sample = (name: string) => readFileSync(join('deploy/ci', name), 'utf8');

beforeAll(async () => {
  vault = await startTlsVault([jwt('jwt'), approle()]);
  const nowMs = () => vault.vault.clock.nowMs;
  issuer = await startIdentityProvider({ clientId: 'x', clientSecret: 'x', nowMs });
  const rule = 'path "secret/data/shop/ci" { capabilities = ["read"] }';
  await vault.ask('POST sys/policy/shop', { policy: rule });
  await vault.ask('POST secret/data/shop/ci', {
    data: { user: 'app', password: 'hunter2-canary' },
  });
  const claims = {
    github: { repository: 'example/shop' },
    gitlab: { project_path: 'example/shop' },
  };
  for (const [path, bound_claims] of Object.entries(claims)) {
    await vault.ask(`POST sys/auth/${path}`, { type: 'jwt' });
    const config = { oidc_discovery_url: issuer.issuer, oidc_discovery_ca_pem: issuer.ca };
    await vault.ask(`POST auth/${path}/config`, config);
    await vault.ask(`POST auth/${path}/role/shop`, {
      role_type: 'jwt',
      user_claim: 'sub',
      bound_audiences: 'strongroom',
      bound_claims,
      token_policies: 'shop',
    });
  }
  // Simulates the address that GitHub passes to each job.
  github = createServer((request, response) => {
    const aud = new URL(request.url ?? '/', 'http://github').searchParams.get('audience');
    asked.push(`${request.headers.authorization} ${aud}`);
    const repository = 'example/shop';
    const claims = { sub: `repo:${repository}:ref:refs/heads/main`, aud, repository };
    const signed = issuer.sign({ ...claims, ref: 'refs/heads/main' });
    void signed.then((value) => response.end(JSON.stringify({ count: value.length, value })));
  }).listen(0, '127.0.0.1');
  await once(github, 'listening');
});
afterAll(async () => {
  github.close();
  await issuer[Symbol.asyncDispose]();
  await vault[Symbol.asyncDispose]();
});

/** A machine with the project of the samples, whose tests print their input. */
async function job(command: string, env: Readonly<Record<string, string>>, secretId = '') {
  const folder = temporaryFolder();
  const tools = join(folder, 'tools');
  mkdirSync(tools);
  const strongroom = `${process.execPath} ${childProgram('cli/main')}`;
  writeFileSync(join(tools, 'strongroom'), `#!/bin/sh\nexec ${strongroom} "$@"\n`, { mode: 0o755 });
  const npm =
    '#!/bin/sh\necho "$* as $user with $password, token: $STRONGROOM_TOKEN$VAULT_ID_TOKEN"\n';
  writeFileSync(join(tools, 'npm'), npm, { mode: 0o755 });
  writeFileSync(join(folder, 'ca.pem'), vault.identity.ca);
  writeFileSync(join(folder, 'secret-id'), secretId, { mode: 0o600 });
  const project = sample('project.yaml')
    .replace('vault.example:8200', vault.address)
    .replace('/run/strongroom/', `${folder}/`);
  writeFileSync(join(folder, '.strongroom.yaml'), project);
  const child = spawn('bash', ['-ec', command], {
    cwd: folder,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: {
      PATH: `${tools}:${process.env['PATH']}`,
      HOME: folder,
      STRONGROOM_CACERT: join(folder, 'ca.pem'),
      ...env,
    },
  });
  const ended = once(child, 'exit');
  const [out, err] = await Promise.all([text(child.stdout), text(child.stderr)]);
  return { out, err, status: (await ended)[0] as number };
}

it('a GitHub job gets its secrets with its own identity, and its log hides them', async () => {
  const { env, jobs, permissions } = parse(sample('github.yaml'));
  expect(permissions['id-token']).toBe('write');
  const { port } = github.address() as AddressInfo;
  const shown = await job(jobs.test.steps.at(-1).run, {
    ...env,
    GITHUB_ACTIONS: 'true',
    ACTIONS_ID_TOKEN_REQUEST_URL: `http://127.0.0.1:${port}/token?api-version=2.0`,
    ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'runner',
  });
  expect(shown).toEqual({
    out: 'test as app with hunter2-canary, token: \n',
    err: '::add-mask::hunter2-canary\n',
    status: 0,
  });
  expect(asked).toEqual(['Bearer runner strongroom']);
  const forgotten = await job(jobs.test.steps.at(-1).run, { ...env, GITHUB_ACTIONS: 'true' });
  expect(forgotten.err).toContain('add "id-token: write" to its permissions');
});

it('a GitLab job gets its secrets with its own token', async () => {
  const { test } = parse(sample('gitlab-ci.yaml'));
  const { aud } = test.id_tokens.VAULT_ID_TOKEN;
  const signed = await issuer.sign({
    sub: 'project_path:example/shop',
    aud,
    project_path: 'example/shop',
  });
  const env = { ...test.variables, VAULT_ID_TOKEN: signed };
  expect(await job(test.script.at(-1), env)).toEqual({
    out: 'test as app with ***, token: \n',
    err: '',
    status: 0,
  });
});

it('another CI machine gets its secrets with its AppRole', async () => {
  await vault.ask('POST sys/auth/approle', { type: 'approle' });
  await vault.ask('POST auth/approle/role/shop', { token_policies: 'shop' });
  await vault.ask('POST auth/approle/role/shop/role-id', { role_id: 'shop-runner' });
  const { json } = await vault.ask('POST auth/approle/role/shop/secret-id');
  const script = sample('shell.sh').replace('vault.example:8200', vault.address);
  const { out, err } = await job(script, {}, json.data.secret_id);
  expect({ out, err }).toEqual({ out: 'test as app with hunter2-canary, token: \n', err: '' });
  // Only the machine may say where its secret id goes.
  const refused = await job(sample('shell.sh').replace(/ STRONGROOM_ADDR=\S+/, ''), {}, 'any');
  expect(refused.err).toContain('you have not logged in there');
});
