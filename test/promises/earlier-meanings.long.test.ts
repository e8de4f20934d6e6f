/** Policies and roles that 0.2.0 and 0.2.1 read differently, on the real builds of both. */
import { execFileSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { softHsmInstalled } from '../harness/softhsm.ts';
import { buildRelease } from './build-release.ts';
import { inProcess } from './in-process.ts';
import { RecordedNode } from './recording/recorded-node.ts';
import { command, http } from './recording/steps.ts';

const [V020, V021, CURRENT] = ['0b370333e', '322c15bc7', '.'];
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
const OF_021 = [403, 403, 403, 204, 200, 200];

async function nodeOf(release: string, before?: RecordedNode): Promise<RecordedNode> {
  const root = release === CURRENT ? CURRENT : await buildRelease(release);
  await before?.process.stop();
  const names = ['--exclude=data/reserve', 'data', 'softhsm', 'pin', 'audit.log'];
  const copy = before && {
    files: execFileSync('tar', ['-cC', before.folder, ...names], { maxBuffer: 2 ** 30 }),
    kept: Object.fromEntries(before.kept),
  };
  const node = await RecordedNode.prepare({ root, runOne: inProcess({}), hsm: 'seal', ...copy });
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

async function doctor(node: RecordedNode, token = 'root') {
  const { checks } = (await node.run(command('doctor', { token }))).out as {
    checks: { id: string; result: string; troubles: { found: string; mend: string }[] }[];
  };
  return Object.fromEntries(checks.map((check) => [check.id, check]));
}

/** Runs a line in which `strongroom` is the command line of a checkout. */
function shell(node: RecordedNode, root: string, line: string): string {
  const program = `strongroom() { "${process.execPath}" "${root}/dist/cli/main.js" --insecure-plaintext "$@"; }`;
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

/** The status of a write, and the releases that its warnings name. */
async function warned(node: RecordedNode, path: string, body: object, token = 'root') {
  const response = await fetch(`http://${node.address}/v1/${path}`, {
    method: 'POST',
    headers: { 'x-vault-token': node.kept.get(token) ?? '' },
    body: JSON.stringify(body),
  });
  const text =
    (await response.text()) ||
    decodeURIComponent(response.headers.get('x-strongroom-warning') ?? '');
  return [response.status, ...(text.match(/(?<=after a rollback, release )\S+/g) ?? [])].join(' ');
}

describe.runIf(softHsmInstalled)('stored policies and roles', () => {
  test.each([
    [V020, OF_020],
    [V021, OF_021],
  ])(
    'of %s keep their meaning through an upgrade, its end, a restore and a rewrite',
    async (release, expected) => {
      await using old = await nodeOf(release);
      await setUp(old);
      await old.must(http('POST secret/data/a', { data: { a: 'b' } }));
      expect(await decisions(old)).toEqual(expected);
      await grant(
        old,
        'doctor',
        shell(old, await buildRelease(release), 'strongroom doctor --show-policy || true'),
      );
      await old.must(command(`operator snapshot save ${old.folder}/old.snap`));

      await using node = await nodeOf(CURRENT, old);
      expect(await decisions(node)).toEqual(expected);
      const checks = await doctor(node, 'doctor');
      expect(Object.values(checks).filter(({ result }) => result === 'unknown')).toEqual([]);
      expect(checks['upgrade']?.result).toBe('advice');
      const { result, troubles = [] } = checks['earlier-meanings'] ?? {};
      expect(result).toBe('advice');
      expect(
        troubles.map(({ found }) => found.replace('Policy ', '').split(' ')[0] ?? '').sort(),
      ).toEqual(['allowed', ROLE, 'body', 'nokv', 'onlykv', 'required']);

      for (const text of ['Finished the upgrade', 'Nothing to finish'])
        expect(shell(node, CURRENT, 'strongroom operator finish-upgrade --yes')).toContain(text);
      expect((await doctor(node))['upgrade']?.result).toBe('ok');
      await using finished = await nodeOf(CURRENT, node);
      expect(await decisions(finished)).toEqual(expected);
      await finished.must(command(`operator snapshot save ${old.folder}/new.snap`));
      for (const file of ['old.snap', 'new.snap']) {
        await finished.must(command(`operator snapshot restore ${old.folder}/${file} --yes`));
        expect(await decisions(finished)).toEqual(expected);
      }
      await setUp(finished, '# Written again\n');
      expect(await decisions(finished)).toEqual(expected);

      for (const { mend } of troubles) shell(finished, CURRENT, mend.replace(/^.*?: /, ''));
      expect(await doctor(finished)).not.toHaveProperty('earlier-meanings');
      expect(await decisions(finished)).toEqual(expected);
    },
  );

  test('that are new accept `data`, and get the rest of 0.2.0 by a setting', async () => {
    await using old = await nodeOf(V020);
    await using node = await nodeOf(CURRENT, old);
    await setUp(node);
    expect(await decisions(node)).toEqual([204, 204, ...OF_021.slice(2)]);
    expect(await doctor(node)).not.toHaveProperty('earlier-meanings');
    await setUp(node, '# parameters: 0.2.0\n');
    expect(await warned(node, ROLE, { bind_login_to_token_cidrs: true })).toBe('204');
    expect(await decisions(node)).toEqual(OF_020);
    // The refused login has not used up the secret id.
    expect(
      (await node.run(http(`POST ${ROLE}/secret-id/lookup`, { secret_id: '{id}' }))).status,
    ).toBe(200);

    await using back = await nodeOf(V020, node);
    expect(await decisions(back)).toEqual(OF_020);
    await back.must({ call: 'approle.getRole', request: { mount: 'approle', role: 'far' } });
    await back.must({ call: 'policy.history', request: { name: 'body' } });
    for (const list of ['acl', 'history'])
      expect(JSON.stringify(await back.must(http(`GET sys/policies/${list}/body`)))).not.toContain(
        'releases',
      );
  });

  test('in a namespace are named by doctor, and keep their meaning in another cluster', async () => {
    await using old = await nodeOf(V020);
    await old.must(http('POST sys/namespaces/shop', {}));
    await old.must(http('PUT shop/sys/policies/acl/a', { policy: POLICIES.onlyKv }));
    await old.must(http('POST shop/sys/auth/approle', { type: 'approle' }));
    await old.must(http(`POST shop/${ROLE}`, {}));
    await old.must(http(`POST shop/${ROLE}/secret-id`, { token_bound_cidrs: '10.9.0.0/16' }));
    const named = async (node: RecordedNode) =>
      (await doctor(node))['earlier-meanings']?.troubles.map(({ found }) => found);
    const policy = 'Policy a in namespace shop reads "type" at sys/mounts/* as 0.2.0 did';
    await using source = await nodeOf(CURRENT, old);
    expect(await named(source)).toEqual([
      policy,
      `${ROLE} in namespace shop refuses logins outside token_bound_cidrs, as 0.2.0 did`,
    ]);

    await using target = await nodeOf(CURRENT);
    await using vault = await nodeOf(CURRENT);
    const report = shell(
      source,
      CURRENT,
      `OTHER=${vault.kept.get('root')} strongroom export to-vault http://${vault.address} shop --to-token env:OTHER 2>&1`,
    );
    expect(report).toContain('reads "type" as 0.2.0 did, which is not exported');
    expect(report).toContain('refuses logins outside token_bound_cidrs, which is not exported');
    const transfer = `OTHER=${target.kept.get('root')} strongroom export to-cluster ${target.address} shop --to-token env:OTHER`;
    const [consent] =
      /\b[0-9a-f]{32}\b/.exec(shell(source, CURRENT, `${transfer} 2>&1 || true`)) ?? [];
    for (const share of ['{share0}', '{share1}'])
      await source.must(http(`POST sys/export/consent/${consent}`, { share }));
    shell(source, CURRENT, transfer);
    expect(await named(target)).toEqual([policy]);
    expect(await target.must(http(`GET shop/${ROLE}`))).toHaveProperty(
      'data.bind_login_to_token_cidrs',
      true,
    );
  });

  test('get advice that fits their form, and are restored by a rollback', async () => {
    await using old = await nodeOf(V020);
    const limited = { capabilities: ['create', 'update'], allowed_parameters: { data: [] } };
    await grant(old, 'json', JSON.stringify({ path: { 'cubbyhole/*': limited } }));
    for (const name of ['cas', 'mixed']) await grant(old, name, POLICIES.body);
    await using node = await nodeOf(CURRENT, old);
    await node.must(http('DELETE sys/policies/acl/mixed'));
    await node.must(command('policy rollback mixed --yes'));
    await grant(node, 'mixed', `${POLICIES.body}\n${POLICIES.noKv}`);
    await node.must(
      http('PUT sys/policies/acl/cas', { policy: POLICIES.body, cas: 1, cas_required: true }),
    );
    expect((await doctor(node))['earlier-meanings']?.troubles.map(({ mend }) => mend)).toEqual(
      ['cas FILE --confirm', '"comment": "parameters: 0.2.0"', 'also changes its rules'].map(
        (text) => expect.stringContaining(text),
      ),
    );
  });

  test('refuse a renewal with the reason if the role has lost a policy', async () => {
    await using node = await nodeOf(CURRENT);
    await node.must(http('POST auth/token/roles/a', { allowed_policies: 'a' }));
    await node.must(http('POST auth/token/create/a', {}, { keep: { a: 'auth.client_token' } }));
    await node.must(http('POST auth/token/roles/a', { allowed_policies: 'b' }));
    expect(await node.run(http('POST auth/token/renew', { token: '{a}' }))).toEqual({
      status: 400,
      out: { errors: ['lease is not renewable: the role "a" no longer grants its policies'] },
    });
  });

  test('that an unfinished 0.2.1 has written still limit the fields of a secret', async () => {
    await using first = await nodeOf(V020);
    await using old = await nodeOf(V021, first);
    await grant(old, 'denied', rule('cubbyhole/*', 'denied_parameters = { admin = [] }'));
    await grant(old, 'listed', rule('cubbyhole/*', 'allowed_parameters = { user = [] }'));
    await grant(old, 'both', rule('cubbyhole/*', 'allowed_parameters = { data = [], user = [] }'));
    await using node = await nodeOf(CURRENT, old);
    expect((await doctor(node))['earlier-meanings']?.troubles).toHaveLength(4);
    for (const token of ['denied', 'listed', 'both']) {
      expect(await warned(node, 'cubbyhole/a', { user: 'a' }, token)).toBe('204');
      expect(await warned(node, 'cubbyhole/a', { admin: 'a' }, token)).toBe('403');
    }
  });
});
