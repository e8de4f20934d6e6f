/** Policies and roles whose meaning has changed since 0.2.0, as its real build has stored them. */
import { execFileSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { softHsmInstalled } from '../harness/softhsm.ts';
import { buildRelease } from './build-release.ts';
import { commandLineOf, inProcess } from './in-process.ts';
import { RecordedNode } from './recording/recorded-node.ts';
import { command, http } from './recording/steps.ts';
import { lastRelease } from './releases.ts';

const V020 = '0b370333e';
const CURRENT = '.';
const rule = (path: string, limits: string) =>
  `path "${path}" { capabilities = ["create", "update"], ${limits} }`;
const POLICIES = {
  allowed: rule('plain/*', 'allowed_parameters = { data = [] }'),
  required: rule('cubbyhole/*', 'required_parameters = ["data"]'),
  noKv: rule('sys/mounts/*', 'denied_parameters = { type = ["kv"] }'),
  onlyKv: rule('sys/mounts/*', 'allowed_parameters = { type = ["kv"] }'),
  body: rule('sys/wrapping/wrap', 'allowed_parameters = { body = [] }'),
  same: rule('secret/data/*', 'allowed_parameters = { data = [], cas = [] }'),
};
const ROLE = 'auth/approle/role/far';
const OF_020 = [204, 204, 204, 403, 403, 400];
const OF_NEW = [204, 204, 403, 204, 200, 200];

async function nodeOf(release: string, before?: RecordedNode): Promise<RecordedNode> {
  const root = release === CURRENT ? CURRENT : await buildRelease(release);
  await before?.process.stop();
  const names = ['--exclude=data/reserve', 'data', 'softhsm', 'pin', 'audit.log'];
  const copy = before && {
    files: execFileSync('tar', ['-cC', before.folder, ...names], { maxBuffer: 2 ** 30 }),
    kept: Object.fromEntries(before.kept),
  };
  const runOne = release === CURRENT ? inProcess({}) : await commandLineOf(root);
  const node = await RecordedNode.prepare({ root, runOne, hsm: 'seal', ...copy });
  if (before !== undefined) await node.start();
  else for (const [at, share] of (await node.found()).entries()) node.kept.set(`share${at}`, share);
  await node.untilUnsealed();
  return node;
}

async function grant(node: RecordedNode, name: string, policy: string): Promise<void> {
  await node.must(http(`PUT sys/policies/acl/${name}`, { policy }));
  const keep = { [name]: 'auth.client_token' };
  await node.must(http('POST auth/token/create', { policies: [name] }, { keep }));
}

async function setUp(node: RecordedNode, comment = ''): Promise<void> {
  await node.run(http('POST sys/mounts/plain', { type: 'kv' }));
  await node.run(http('POST sys/auth/approle', { type: 'approle' }));
  for (const [name, policy] of Object.entries(POLICIES)) await grant(node, name, comment + policy);
  await node.must(
    http(`POST ${ROLE}`, {
      role_id: 'far',
      token_bound_cidrs: '10.9.0.0/16',
      secret_id_num_uses: 1,
    }),
  );
}

async function decisions(node: RecordedNode) {
  await node.must(http(`POST ${ROLE}/secret-id`, {}, { keep: { id: 'data.secret_id' } }));
  const steps = [
    http('POST plain/a', { user: 'a' }, { token: 'allowed' }),
    http('POST cubbyhole/a', { user: 'a' }, { token: 'required' }),
    http(`POST sys/mounts/${crypto.randomUUID()}`, { type: 'kv' }, { token: 'noKv' }),
    http(`POST sys/mounts/${crypto.randomUUID()}`, { type: 'kv' }, { token: 'onlyKv' }),
    http('POST sys/wrapping/wrap#wrap=1h', { user: 'a' }, { token: 'body' }),
    http('POST auth/approle/login', { role_id: 'far', secret_id: '{id}' }),
  ];
  return await Promise.all(steps.map(async (step) => (await node.run(step)).status));
}

/** Runs a line in which `strongroom` is the command line. */
function shell(node: RecordedNode, line: string): string {
  const program = `strongroom() { "${process.execPath}" "./dist/cli/main.js" --insecure-plaintext "$@"; }`;
  const env = {
    ...process.env,
    STRONGROOM_ADDR: node.address,
    STRONGROOM_TOKEN: node.kept.get('root'),
  };
  return execFileSync('sh', ['-c', `${program}; ${line}`], {
    env,
    encoding: 'utf8',
    stdio: 'pipe',
  });
}

describe.runIf(softHsmInstalled)('stored policies and roles', () => {
  test('of 0.2.0 keep their meaning through the upgrade, a rollback, a restore and a rewrite', async () => {
    await using old = await nodeOf(V020);
    await setUp(old);
    expect(await decisions(old)).toEqual(OF_020);
    await old.must(command(`operator snapshot save ${old.folder}/old.snap`));

    await using node = await nodeOf(CURRENT, old);
    expect(await decisions(node)).toEqual(OF_020);
    await node.must(command(`operator snapshot save ${old.folder}/new.snap`));
    await using back = await nodeOf(lastRelease, node);
    expect(await decisions(back)).toEqual(OF_020);

    await using again = await nodeOf(CURRENT, back);
    for (const file of ['old.snap', 'new.snap']) {
      await again.must(command(`operator snapshot restore ${old.folder}/${file} --yes`));
      expect(await decisions(again)).toEqual(OF_020);
    }
    await setUp(again, '# Written again\n');
    expect(await decisions(again)).toEqual(OF_020);
  });

  test('that are new accept `data`, and get the rest of 0.2.0 by a setting', async () => {
    await using node = await nodeOf(CURRENT);
    await setUp(node);
    expect(await decisions(node)).toEqual(OF_NEW);
    await setUp(node, '# parameters: 0.2.0\n');
    await node.must(http(`POST ${ROLE}`, { bind_login_to_token_cidrs: true }));
    expect(await decisions(node)).toEqual(OF_020);
    // The refused login has not used up the secret id.
    expect(
      (await node.run(http(`POST ${ROLE}/secret-id/lookup`, { secret_id: '{id}' }))).status,
    ).toBe(200);
  });

  test('of 0.2.0 keep their meaning in a partial restore and in another cluster', async () => {
    await using old = await nodeOf(V020);
    await old.must(http('POST sys/namespaces/shop', {}));
    await old.must(http('PUT shop/sys/policies/acl/a', { policy: POLICIES.onlyKv }));
    await old.must(http('POST shop/sys/auth/approle', { type: 'approle' }));
    await old.must(http(`POST shop/${ROLE}`, {}));
    await old.must(command(`operator snapshot save ${old.folder}/old.snap`));
    const expectMarks = async (node: RecordedNode, namespace: string) => {
      expect(await node.must(http(`GET ${namespace}/sys/policies/earlier-rules`))).toHaveProperty(
        'data.policies',
        [{ namespace, name: 'a', path: 'sys/mounts/*' }],
      );
      expect(await node.must(http(`GET ${namespace}/${ROLE}`))).toHaveProperty(
        'data.bind_login_to_token_cidrs',
        true,
      );
    };
    await using source = await nodeOf(CURRENT, old);
    await expectMarks(source, 'shop');
    shell(
      source,
      `strongroom restore namespace shop --from ${old.folder}/old.snap --as copy --yes`,
    );
    await expectMarks(source, 'copy');

    await using target = await nodeOf(CURRENT);
    const exportTo = (kind: string, address: string, namespace: string) =>
      `OTHER=${target.kept.get('root')} strongroom export ${kind} ${address} ${namespace} --to-token env:OTHER`;
    expect(
      shell(source, `${exportTo('to-vault', `http://${target.address}`, 'copy')} 2>&1`),
    ).toContain('at sys/mounts/* as 0.2.0 did, which is not exported');
    const transfer = exportTo('to-cluster', target.address, 'shop');
    const [consent] = /\b[0-9a-f]{32}\b/.exec(shell(source, `${transfer} 2>&1 || true`)) ?? [];
    for (const share of ['{share0}', '{share1}'])
      await source.must(http(`POST sys/export/consent/${consent}`, { share }));
    shell(source, transfer);
    await expectMarks(target, 'shop');
  });
});
