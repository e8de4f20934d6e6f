import { expect, test } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { startGithubSecrets } from '../harness/github-secrets.ts';

const PLACE = 'repos/ana/own/actions/secrets';

test("the commands show a leaver's sync, pause and resume it, and find each delivery in the secret's trail", async () => {
  await using github = await startGithubSecrets([PLACE], Date.now);
  await using cluster = await TestCluster.start({
    voters: 1,
    config: { rotation: { allowAddresses: ['127.0.0.1'] } },
  });
  const run = async (line: string) => (await strongroom(cluster, line.split(' '))).out;
  const copy = () => github.secrets.get(`${PLACE}/PASSWORD`)?.value;
  const root = await cluster.client();
  const account = { mount: 'userpass', user: 'ana', password: 'right' };
  await root.call('policy.put', {
    name: 'staff',
    policy: 'path "*" { capabilities = ["create", "read", "update"] }',
  });
  await root.call('namespace.enableAuth', { path: 'userpass', type: 'userpass' });
  await root.call('userpass.putUser', { ...account, tokenPolicies: { items: ['staff'] } });
  await root.kv.put('db', { password: 'first' });
  const ana = await cluster.client({ token: (await root.call('userpass.login', account)).token });
  const destination = { type: 'gh', name: 'own' };
  await ana.call('sync.putDestination', {
    ...destination,
    endpoint: github.url,
    accessToken: github.token,
    repositoryOwner: 'ana',
    repositoryName: 'own',
    secretNameTemplate: '{{ .SecretKey }}',
  });
  await ana.call('sync.setAssociation', { ...destination, mount: 'secret', secretName: 'db' });
  await expect.poll(copy).toBe('first');

  expect(await run('leaver ana --yes')).toMatch(/sync +root +secret\/db +gh\/own +paused/);
  await root.kv.put('db', { password: 'second' });
  await run('write sys/sync/destinations/gh/own resume=true');
  expect(await run('read sys/sync/destinations/gh/own/associations')).toContain('PAUSED');
  expect(copy()).toBe('first');
  await run(
    'write sys/sync/destinations/gh/own/associations/set mount=secret secret_name=db resume=true',
  );
  await expect.poll(copy).toBe('second');
  const trail = await run('audit search secret/db --only reads');
  expect(trail.match(/sync\.deliver +sys\/sync\/destinations\/gh\/own/g)).toHaveLength(2);
});
