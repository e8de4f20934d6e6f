import { chmodSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { defaultDeadlines } from '../../src/hsm/index.ts';
import { caText, StrongroomError, type TrustedCa } from '../../src/lib/index.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { run } from './fake-io.ts';

const secretText = 'srt.marked-token-value';
const auth = {
  revision: 3,
  token: secretText,
  accessor: 'acc',
  policies: ['default', 'ro'],
  ttlMs: 5_400_000,
  renewable: true,
  orphan: false,
  numUses: 0,
  meta: {},
  warnings: [],
};

describe('status', () => {
  const status = {
    initialized: true,
    sealed: false,
    state: 'unsealed',
    clusterId: 'c',
    node: 1,
    slots: [],
    nodes: [],
  };

  it.each([
    ['unsealed', {}, 0],
    ['sealed', { sealed: true, state: 'sealed' }, 2],
    ['not initialized', { initialized: false, state: 'uninitialized' }, 2],
  ])('of a node that is %s', async (_what, change, expected) => {
    const answers = {
      'seal.status': { ...status, ...change },
      'cluster.backups': new StrongroomError('auth.permission-denied', 'Not for you'),
    };
    expect((await run(['status'], answers)).status).toBe(expected);
    const json = await run(['status', '-format=json'], answers);
    expect(JSON.parse(json.out)).toMatchObject(change);
    expect(json.status).toBe(expected);
  });

  it('shows the backups to callers who may read their state', async () => {
    const proved = { result: 'proved', node: 3, name: 'strongroom-a.snapshot', takenAtMs: 1 };
    const last = { result: 'failed', reason: 'there is no room left', node: 2, endedAtMs: 2 };
    const backups = { isConfigured: true, isOverdue: true, makingNode: 0, last, proved };
    const answers = { 'seal.status': status, 'cluster.backups': backups };
    const { out } = await run(['status'], answers);
    expect(out).toMatch(/last_proved.*by node 3: strongroom-a\.snapshot/i);
    expect(out).toMatch(/failed.*by node 2: there is no room left/i);
    expect(JSON.parse((await run(['status', '-format=json'], answers)).out)).toMatchObject({
      backups,
    });
  });

  it('of an unreachable node is exit status 4', async () => {
    const error = new StrongroomError('client.unreachable', 'Cannot reach any node');
    const { status: code, err } = await run(['status'], { 'seal.status': error });
    expect(code).toBe(4);
    expect(err).toContain('STRONGROOM_ADDR');
  });

  it('shows progress, slots and nodes', async () => {
    const { out } = await run(['status'], {
      'seal.status': {
        ...status,
        sealed: true,
        sharesNeeded: 3,
        sharesGiven: 1,
        slots: [
          {
            name: 'hsm',
            kind: 'pkcs11',
            health: 'unreachable',
            kekGeneration: 2,
            reason: 'no module',
          },
        ],
        nodes: [{ node: 2, state: 'waiting', restartReady: false, reason: 'token gone' }],
      },
    });
    expect(out).toMatch(/unseal_progress +1\/3/);
    expect(out).toMatch(/hsm +pkcs11 +unreachable +2 +no module/);
    expect(out).toMatch(/2 +waiting +no +n\/a +token gone/);
  });
});

describe('the target of a command', () => {
  const answers = { 'token.lookupSelf': {} };

  it('comes from the environment', async () => {
    const ca = join(temporaryFolder(), 'ca.pem');
    writeFileSync(ca, 'PEM');
    const { target } = await run(['token', 'lookup'], answers, {
      env: {
        STRONGROOM_ADDR: 'https://a:1, b',
        STRONGROOM_TOKEN: 't',
        STRONGROOM_CACERT: ca,
        STRONGROOM_NAMESPACE: '/team-a/',
        STRONGROOM_TIMEOUT: '5s',
      },
    });
    expect(target).toEqual({
      addresses: ['a:1', 'b:8200'],
      ca: expect.toSatisfy((ca: TrustedCa) => caText(ca) === 'PEM'),
      insecurePlaintext: false,
      token: 't',
      namespace: 'team-a',
      region: undefined,
      deadlineMs: 5000,
    });
  });

  it('comes from flags before the environment, wherever they are on the command line', async () => {
    const env = { STRONGROOM_ADDR: 'b:2', STRONGROOM_NAMESPACE: 'x' };
    for (const args of [
      ['-a', 'a:1', '--namespace', 'y', 'token', 'lookup'],
      ['token', 'lookup', '-address=a:1', '-namespace=y'],
    ]) {
      const { target } = await run(args, answers, { env });
      expect(target).toMatchObject({ addresses: ['a:1'], namespace: 'y' });
    }
  });

  it('is this machine with TLS by default', async () => {
    const { target } = await run(['token', 'lookup'], answers);
    expect(target).toMatchObject({
      addresses: ['127.0.0.1:8200'],
      insecurePlaintext: false,
      token: undefined,
    });
  });

  it('uses plain text only if that is requested explicitly', async () => {
    const refused = await run(['-a', 'http://a:1', 'token', 'lookup'], answers);
    expect(refused.status).toBe(1);
    expect(refused.err).toContain('--insecure-plaintext');
    const asked = await run(
      ['-a', 'http://a:1', '--insecure-plaintext', 'token', 'lookup'],
      answers,
    );
    expect(asked.target?.insecurePlaintext).toBe(true);
  });

  it.each(['a:b:c', 'a b', 'ftp://a', 'user@host:1', ''])('is refused as %j', async (address) => {
    const { status, target } = await run([`--address=${address},`, 'token', 'lookup'], answers);
    expect(status).toBe(1);
    expect(target).toBeUndefined();
  });
});

it('auth lockout sets the typed limits, and turns locking on again', async () => {
  const answers = { 'namespace.tuneAuth': {} };
  const set = await run(
    ['auth', 'lockout', 'userpass/', '--failures', '3', '--for', '30m'],
    answers,
  );
  const rule = { path: 'userpass', lockoutFailures: 3, lockoutMs: 1_800_000, lockoutOff: false };
  expect(set.calls).toEqual([['namespace.tuneAuth', rule]]);
  const never = await run(['auth', 'lockout', 'ldap', '--never'], answers);
  expect(never.calls).toEqual([['namespace.tuneAuth', { path: 'ldap', lockoutOff: true }]]);
});

describe('login', () => {
  it('stores a valid token, readable only by its owner, and uses it later', async () => {
    const homeDir = temporaryFolder();
    const answers = { 'token.lookupSelf': { accessor: 'acc', token: secretText } };
    const login = await run(['login'], answers, { homeDir, typed: secretText });
    expect(login.status).toBe(0);
    expect(login.target?.token).toBe(secretText);
    expect(login.out + login.err).not.toContain(secretText);
    const file = join(homeDir, '.strongroom-token');
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect((await run(['token', 'lookup'], answers, { homeDir })).target?.token).toBe(secretText);
  });

  it('sends the stored token only to the members of its cluster', async () => {
    const homeDir = temporaryFolder();
    const nodes = { data: { nodes: [{ api_address: 'b.example:8200' }] } };
    const answers = { 'token.lookupSelf': { accessor: 'acc' }, 'GET sys/cluster/nodes': nodes };
    await run(['login', '-a', 'a.example'], answers, { homeDir, typed: secretText });
    const sentTo = async (...flags: readonly string[]) =>
      (await run(['token', 'lookup', '-a', ...flags], answers, { homeDir })).target?.token;
    expect(await sentTo('A.example:8200,b.example')).toBe(secretText);
    expect(await sentTo('c.example')).toBeUndefined();
    expect(await sentTo('a.example,c.example')).toBeUndefined();
    expect(await sentTo('a.example', '--insecure-plaintext')).toBeUndefined();
    const logout = await run(['logout', '-a', 'c.example'], answers, { homeDir });
    expect(logout).toMatchObject({ calls: [], err: expect.stringContaining('Still logged in') });
  });

  it('warns that STRONGROOM_TOKEN takes precedence over the new token', async () => {
    const answers = { 'token.lookupSelf': { accessor: 'acc' } };
    const world = { homeDir: temporaryFolder(), typed: secretText };
    expect((await run(['login'], answers, world)).err).toBe('');
    const env = { STRONGROOM_TOKEN: 'srt.root' };
    const { status, err } = await run(['login'], answers, { ...world, env });
    expect({ status, err }).toEqual({
      status: 0,
      err: expect.stringMatching(/^Warning: .*unset STRONGROOM_TOKEN\n$/),
    });
  });

  it('warns of a stored token that others may read, and fails on one that cannot be read', async () => {
    const homeDir = temporaryFolder();
    const file = join(homeDir, '.strongroom-token');
    writeFileSync(file, secretText);
    chmodSync(file, 0o644);
    const answers = { 'token.lookupSelf': { accessor: 'acc' } };
    const read = await run(['token', 'lookup'], answers, { homeDir });
    expect(read).toMatchObject({ status: 0, err: expect.stringContaining(`chmod 600 ${file}`) });
    rmSync(file);
    mkdirSync(file);
    const unread = await run(['token', 'lookup'], answers, { homeDir });
    expect(unread).toMatchObject({ status: 1, calls: [] });
    expect(unread.err).toContain('cli.file-unreadable');
  });

  it('stores nothing in the working folder, and names the file that it could not write', async () => {
    const answers = { 'token.lookupSelf': { accessor: 'acc' } };
    const homeless = await run(['login', '-'], answers, { homeDir: undefined, stdin: secretText });
    expect([homeless.status, homeless.calls]).toEqual([1, []]);
    expect(homeless.err).toContain('set HOME');
    const missing = { homeDir: '/nonexistent/home', stdin: secretText };
    const { status, err } = await run(['login', '-'], answers, missing);
    expect(status).toBe(1);
    expect(err).toContain('Cannot write /nonexistent/home/.strongroom-token: there is no such');
  });

  it('stores nothing if the token is invalid', async () => {
    const homeDir = temporaryFolder();
    const bad = new StrongroomError('auth.permission-denied', 'Permission denied');
    const { status } = await run(
      ['login', '-'],
      { 'token.lookupSelf': bad },
      { homeDir, stdin: secretText },
    );
    expect(status).toBe(2);
    expect(() => statSync(join(homeDir, '.strongroom-token'))).toThrow(/ENOENT/);
  });
});

it.each(['--dev', '--dev-tls', '--dev-kv-v1'])(
  'server %s refuses a configuration file',
  async (flag) => {
    const { status, err } = await run(['server', flag, '-c', 'node.yaml']);
    expect([status, err]).toEqual([1, expect.stringContaining('Cannot use -c with --dev')]);
  },
);

describe('secrets in arguments', () => {
  it.each([
    ['login', ['login', secretText]],
    ['token lookup', ['token', 'lookup', secretText]],
    ['token renew', ['token', 'renew', secretText]],
    ['token revoke', ['token', 'revoke', secretText]],
    ['token capabilities', ['token', 'capabilities', 'a', '--token', secretText]],
    ['operator unseal', ['operator', 'unseal', secretText]],
    ['audit hash', ['audit', 'hash', secretText]],
  ])('are refused by %s and not repeated', async (_name, args) => {
    const { status, err, out, calls } = await run(args);
    expect(status).toBe(1);
    expect(calls).toEqual([]);
    expect(err).toContain('standard input');
    expect(err + out).not.toContain(secretText);
  });

  it('are read from the terminal, or else from standard input', async () => {
    const answers = { 'seal.unseal': { initialized: true, sealed: true, state: 'sealed' } };
    const typed = await run(['operator', 'unseal'], answers, { typed: 'share-1' });
    expect(typed.calls[0]?.[1]).toMatchObject({ share: 'share-1' });
    const piped = await run(['operator', 'unseal', '-'], answers, { stdin: 'share-2\n' });
    expect(piped.calls[0]?.[1]).toMatchObject({ share: 'share-2' });
    expect((await run(['operator', 'unseal'], answers)).status).toBe(1);
  });
});

describe('token', () => {
  it('create prints the token once, with its details', async () => {
    const { out, calls } = await run(
      [
        'token',
        'create',
        '-policy=ro',
        '-policy=b',
        '-ttl=1h30m',
        '-orphan',
        '-no-default-policy',
        '-metadata',
        'team=a',
      ],
      { 'token.create': auth },
    );
    expect(calls[0]?.[1]).toMatchObject({
      policies: ['ro', 'b'],
      ttlMs: 5_400_000,
      noParent: true,
      noDefaultPolicy: true,
      meta: { team: 'a' },
    });
    expect(calls[0]?.[1]).not.toHaveProperty('renewable');
    expect(out).toMatchInlineSnapshot(`
      "Key                Value
      ---                -----
      token              srt.marked-token-value
      token_accessor     acc
      token_duration     1h30m
      token_renewable    true
      token_policies     [default ro]
      token_orphan       false
      token_uses         any number
      "
    `);
  });

  it('create prints only the token with --field', async () => {
    const { out } = await run(['token', 'create', '-field=token'], { 'token.create': auth });
    expect(out).toBe(secretText);
  });

  it('lookup and renew never show the token', async () => {
    const answers = { 'token.lookup': auth, 'token.renewSelf': auth, 'token.lookupSelf': auth };
    for (const args of [
      ['token', 'lookup', '-'],
      ['token', 'lookup'],
      ['token', 'renew'],
    ]) {
      for (const format of ['table', 'json', 'yaml']) {
        const { out, status } = await run([...args, '--format', format], answers, { stdin: 'x' });
        expect(status).toBe(0);
        expect(out).not.toContain(secretText);
      }
    }
  });

  it('revoke requires a token to be named', async () => {
    expect((await run(['token', 'revoke'])).status).toBe(1);
    const self = await run(['token', 'revoke', '--self'], { 'token.revokeSelf': {} });
    expect(self.calls).toEqual([['token.revokeSelf', {}]]);
    const other = await run(['token', 'revoke', '--accessor', 'a', '--orphan'], {
      'token.revokeOrphan': {},
    });
    expect(other.calls).toEqual([['token.revokeOrphan', { accessor: 'a' }]]);
  });

  it('revoke keeps the children of your own token with --orphan', async () => {
    const env = { STRONGROOM_TOKEN: secretText };
    const { calls } = await run(
      ['token', 'revoke', '--self', '--orphan'],
      { 'token.revokeOrphan': {}, 'token.revokeSelf': {} },
      { env },
    );
    expect(calls).toEqual([['token.revokeOrphan', { token: secretText }]]);
    const both = await run(['token', 'revoke', '--self', '--accessor=a'], { 'token.revoke': {} });
    expect({ status: both.status, calls: both.calls }).toEqual({ status: 1, calls: [] });
  });
});

describe('operator', () => {
  it('init prints token and shares once, with a warning', async () => {
    const answer = { rootToken: secretText, shares: ['s1', 's2'], clusterId: 'c' };
    const { out, err, calls } = await run(
      ['operator', 'init', '-key-shares=2', '-key-threshold=2'],
      { 'seal.init': answer },
    );
    expect(calls[0]).toEqual(['seal.init', { shares: 2, threshold: 2 }]);
    expect(out).toMatch(/share_1 +s1\nshare_2 +s2\nroot_token +srt\./);
    expect(err).toContain('not shown again');
  });

  it('init --out writes a file for its owner only, and shows nothing', async () => {
    const out = join(temporaryFolder(), 'init.json');
    const answers = { 'seal.init': { rootToken: secretText, shares: [], clusterId: 'c' } };
    const result = await run(['operator', 'init', '--out', out], answers);
    expect(result.out + result.err).not.toContain(secretText);
    expect(statSync(out).mode & 0o777).toBe(0o600);
    expect(readFileSync(out, 'utf8')).toContain(secretText);
    // The second time, the command refuses before it sends anything, because the result of init is only shown once.
    const again = await run(['operator', 'init', '--out', out], answers);
    expect(again.status).toBe(1);
    expect(again.calls).toEqual([]);
  });

  it('init --out sends no request if the folder is missing, because the root token would end up in a log', async () => {
    const out = join(temporaryFolder(), 'missing', 'init.json');
    const answers = { 'seal.init': { rootToken: secretText, shares: [], clusterId: 'c' } };
    const result = await run(['operator', 'init', '--out', out], answers);
    expect(result.calls).toEqual([]);
    expect(result.status).toBe(1);
    expect(result.err).toContain('cli.file-unwritable');
  });

  it('waits longer for shares and root token than an HSM takes for a key, unless a timeout is set', async () => {
    const secrets = { rootToken: secretText, shares: ['s1'], clusterId: 'c' };
    const answers = { 'seal.init': secrets, 'seal.addSlot': secrets, 'seal.rotateKek': secrets };
    for (const args of [['init'], ['slot', 'add', 'a', '--kind=shamir'], ['rotate', 'kek', 'a']]) {
      const [ms = 0] = (await run(['operator', ...args], answers)).timeoutsMs;
      expect(ms).toBeGreaterThan(defaultDeadlines.generateMs);
      const short = await run(['operator', ...args, '--timeout=5s'], answers);
      expect([short.timeoutsMs, short.target?.deadlineMs]).toEqual([[undefined], 5_000]);
    }
  });

  it('rotate root --compromise lists the slots that no longer unseal', async () => {
    const keys = { epoch: 2, rootId: 'aa', kekFingerprint: '' };
    const answer = { revision: 7, ...keys, shares: [], boxes: [], dropped: ['paper'] };
    const answers = { 'seal.rotateRoot': answer };
    const { out, err, calls } = await run(['operator', 'rotate', 'root', '--compromise'], answers);
    expect(calls).toEqual([['seal.rotateRoot', { compromise: true }]]);
    expect(out).not.toContain('kekFingerprint');
    expect(err).toContain('Slot "paper" was dropped');
    const json = await run(['operator', 'rotate', 'root', '--format=json'], answers);
    expect(json.calls).toEqual([['seal.rotateRoot', { compromise: false }]]);
    expect(JSON.parse(json.out)).toEqual(answer);
  });

  it('rotate kek of a shamir slot prints the new shares once, or writes them to a new file', async () => {
    const answers = {
      'seal.rotateKek': { epoch: 1, rootId: 'aa', kekFingerprint: 'bb', shares: ['s1', 's2'] },
    };
    const asked = ['operator', 'rotate', 'kek', 'paper', '--key-shares=2', '--key-threshold=2'];
    const printed = await run(asked, answers);
    expect(printed.calls).toEqual([['seal.rotateKek', { slot: 'paper', shares: 2, threshold: 2 }]]);
    expect(printed.out).toMatch(/share_1 +s1\nshare_2 +s2/);
    expect(printed.err).toContain('not shown again');
    const file = join(temporaryFolder(), 'shares.json');
    const stored = await run([...asked, '--out', file], answers);
    expect(stored.out).toBe('');
    expect(readFileSync(file, 'utf8')).toContain('"s2"');
    const again = await run([...asked, '--out', file], answers);
    expect(again.status).toBe(1);
    expect(again.calls).toEqual([]);
  });

  it('rotate kek asks the share holders if a token is not enough', async () => {
    const folder = temporaryFolder();
    const files = ['a', 'b'].map((name) => join(folder, name));
    for (const file of files) writeFileSync(file, `share-in-${file.at(-1)}\n`);
    const answers = (wrong = '') => ({
      'seal.rotateKek': new StrongroomError('seal.shares-needed', 'It takes two'),
      'seal.startRekey': { nonce: 'n' },
      'seal.rekey': ({ share }: Readonly<Record<string, unknown>>) => {
        if (share === wrong) throw new StrongroomError('seal.share-wrong', 'It is void');
        return share === 'share-in-b' ? { complete: true, newShares: ['s1', 's2'] } : {};
      },
      'seal.cancelRekey': {},
    });
    const asked = ['operator', 'rotate', 'kek', 'paper', '--key-shares=2', '--key-threshold=2'];
    const from = files.flatMap((file) => ['--shares-from', `@${file}`]);
    const made = await run([...asked, ...from], answers());
    expect(made.out).toMatch(/share_1 +s1\nshare_2 +s2/);
    expect(made.calls.at(-1)).toEqual(['seal.rekey', { share: 'share-in-b', nonce: 'n' }]);
    // A failed attempt is cancelled, so that others can begin.
    const broken = await run([...asked, ...from], answers('share-in-a'));
    expect(broken.err).toContain('It is void');
    expect(broken.calls.at(-1)).toEqual(['seal.cancelRekey', { nonce: 'n' }]);
  });

  it('members list shows the build of each node, so that an upgrade can be followed', async () => {
    const member = { node: 7, name: 'node-b', version: '0.1.0+5d41402abc4b' };
    const { out } = await run(['operator', 'members'], { 'cluster.status': { members: [member] } });
    expect(out).toContain('0.1.0+5d41402abc4b');
  });

  it('members are named by id or name', async () => {
    const answers = {
      'cluster.status': { members: [{ node: 7, name: 'node-b' }] },
      'cluster.promote': { revision: 1 },
    };
    const byName = await run(['operator', 'members', 'promote', 'node-b'], answers);
    expect(byName.calls.at(-1)).toEqual(['cluster.promote', { node: 7 }]);
    const byId = await run(['operator', 'members', 'promote', '9'], answers);
    expect(byId.calls).toEqual([['cluster.promote', { node: 9 }]]);
    const unknown = await run(['operator', 'members', 'promote', 'nobody'], answers);
    expect(unknown.status).toBe(1);
    expect(unknown.err).toContain('node-b');
  });

  it('members join checks token and configuration, and stores the token in the configured file', async () => {
    const folder = temporaryFolder();
    const config = join(folder, 'node.yaml');
    const base = {
      name: 'node-2',
      dataDir: 'data',
      api: { listen: '127.0.0.1:1' },
      peer: { listen: '127.0.0.1:2' },
      seal: { slots: [{ name: 'dev', kind: 'dev' }] },
    };
    writeFileSync(config, JSON.stringify(base));
    const without = await run(
      ['operator', 'members', 'join', '-c', config, '-'],
      {},
      { stdin: 'srj.abc' },
    );
    expect(without.err).toContain('join section');
    writeFileSync(
      config,
      JSON.stringify({ ...base, join: { tokenFile: 'token', addresses: ['a:1'] } }),
    );
    const bad = await run(
      ['operator', 'members', 'join', '-c', config, '-'],
      {},
      { stdin: 'hello' },
    );
    expect(bad.status).toBe(1);
    const good = await run(
      ['operator', 'members', 'join', '-c', config, '-'],
      {},
      { stdin: 'srj.abc\n' },
    );
    expect(good.status).toBe(0);
    expect(good.out).not.toContain('srj.abc');
    expect(readFileSync(join(folder, 'token'), 'utf8')).toBe('srj.abc\n');
  });

  it('snapshot restore and namespace delete require --yes', async () => {
    expect((await run(['operator', 'snapshot', 'restore', 'x'])).err).toContain('--yes');
    expect((await run(['namespace', 'delete', 'x'])).err).toContain('--yes');
    expect((await run(['secrets', 'disable', 'x'])).err).toContain('--yes');
  });

  it('snapshot inspect refuses a file that is not a snapshot', async () => {
    const { status, err } = await run(
      ['operator', 'snapshot', 'inspect', '-'],
      {},
      { stdin: 'not a snapshot, certainly' },
    );
    expect(status).toBe(2);
    expect(err).toContain('store.snapshot-invalid');
    // This test is the first that loads the code for snapshots, which takes half a minute on a busy machine.
  });
});

describe('policy', () => {
  let folder: string;
  let file: string;
  beforeEach(() => {
    folder = temporaryFolder();
    file = join(folder, 'p.hcl');
    writeFileSync(file, 'path "secret/data/*" {   capabilities = ["read"] }');
  });

  it('test reports the verdict of the policy in its exit status', async () => {
    const args = (capability: string) => [
      'policy',
      'test',
      file,
      '--path',
      'secret/data/a',
      '--capability',
      capability,
    ];
    expect((await run(args('read'))).status).toBe(0);
    expect((await run(args('delete'))).status).toBe(3);
    expect((await run(args('fly'))).status).toBe(1);
  });

  it('fmt --check changes nothing, and fmt formats the file', async () => {
    const before = readFileSync(file, 'utf8');
    expect((await run(['policy', 'fmt', '--check', file])).status).toBe(3);
    expect(readFileSync(file, 'utf8')).toBe(before);
    expect((await run(['policy', 'fmt', file])).status).toBe(0);
    expect((await run(['policy', 'fmt', '--check', file])).status).toBe(0);
  });

  it('write sends the file byte for byte', async () => {
    const { calls } = await run(
      ['policy', 'write', 'ro', '-'],
      { 'policy.put': {} },
      { stdin: ' path "a" {}\n' },
    );
    expect(calls).toEqual([['policy.put', { name: 'ro', policy: ' path "a" {}\n' }]]);
  });
});

describe('other commands', () => {
  it('watch prints one line for each event, also as JSON', async () => {
    const events = [{ kind: 'put', path: 'team/\u001bdb', version: 2, revision: 9 }];
    expect((await run(['watch', 'secret/team'], {}, { events })).out).toBe(
      '9\tput\tteam/\\x1bdb\t2\n',
    );
    const json = await run(['watch', 'secret/team', '--format', 'json'], {}, { events });
    expect(JSON.parse(json.out)).toEqual(events[0]);
  });

  it('watch reports on standard error that it waits for a node, and that it continues', async () => {
    const interrupted = new StrongroomError('client.unreachable', 'Nobody\u001b answers');
    const { out, err } = await run(['watch', 'secret/team'], {}, { events: [], interrupted });
    expect(out).toBe('');
    expect(err).toBe(
      'Waiting for a node: Nobody\\x1b answers\nWatching again, nothing was missed\n',
    );
  });

  it('audit verify reports in its exit status whether the log is intact', async () => {
    const file = join(temporaryFolder(), 'audit.log');
    writeFileSync(file, '{"sequence":1,"previous":"00"}\n');
    const { status, err } = await run(['audit', 'verify', file]);
    expect(status).toBe(3);
    expect(err).toContain('Line 1');
  });

  it('audit verify does not report a log as intact if the requested heads are missing', async () => {
    const file = join(temporaryFolder(), 'audit.log');
    writeFileSync(file, '');
    const { status, err } = await run(['audit', 'verify', file, '--node', '9'], {
      'cluster.status': { clusterId: 'c', members: [{ node: 9, name: 'n9', apiAddress: 'a:1' }] },
      'audit.heads': { heads: [], keys: [] },
    });
    expect(status).toBe(1);
    expect(err).toContain('no audit head of node 9');
  });

  it('version prints the version of the package', async () => {
    const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
    expect((await run(['version', '--format', 'json'])).out).toContain(`"version": "${version}"`);
    expect((await run(['--version'])).out).toContain(version);
  });

  it('server refuses a wrong configuration before anything starts', async () => {
    const file = join(temporaryFolder(), 'node.yaml');
    writeFileSync(file, 'nmae: x\n');
    const { status, err } = await run(['server', '-c', file]);
    expect(status).toBe(1);
    expect(err).toContain('"nmae" is unknown, did you mean "name"?');
  });

  it('an unknown command or flag is status 1 with the nearest known one', async () => {
    const command = await run(['kv', 'gett', 'x']);
    expect(command.status).toBe(1);
    expect(command.err).toContain('Did you mean get?');
    const flag = await run(['kv', 'get', '--feild', 'a', 'secret/x']);
    expect(flag.status).toBe(1);
    expect(flag.err).toContain('--field');
  });

  it('a cancelled command exits with status 130', async () => {
    const { status } = await run(
      ['kv', 'get', 'secret/x'],
      { 'kv.get': new Error('off') },
      { signal: AbortSignal.abort() },
    );
    expect(status).toBe(130);
  });
});

describe('habits of Vault users', () => {
  const status = { initialized: true, sealed: false, keyringEpoch: 4, rootId: 'r', members: [] };

  it('lists members and rotates the keyring without a subcommand', async () => {
    const answers = { 'cluster.status': status, 'seal.rotateKeyring': { revision: 1, epoch: 2 } };
    for (const args of [['members'], ['members', 'list'], ['raft', 'list-peers']]) {
      expect((await run(['operator', ...args], answers)).calls).toEqual([['cluster.status', {}]]);
    }
    const { calls } = await run(['operator', 'rotate'], answers);
    expect(calls).toEqual([['seal.rotateKeyring', {}]]);
    const removed = await run(['operator', 'raft', 'remove-peer', '3'], { 'cluster.remove': {} });
    expect(removed.calls).toEqual([['cluster.remove', { node: 3 }]]);
  });

  it('shows whether the vault is initialised, and the epoch of its keyring', async () => {
    const asked = (initialized: boolean) =>
      run(['operator', 'init', '-status'], { 'seal.status': { ...status, initialized } });
    expect((await asked(true)).status).toBe(0);
    expect((await asked(false)).status).toBe(2);
    expect((await run(['operator', 'key-status'], { 'seal.status': status })).out).toContain('4');
  });

  it('prints the token in use, and accepts one with a final line break', async () => {
    const env = { STRONGROOM_TOKEN: 'srt.abc\n' };
    expect((await run(['print', 'token'], {}, { env })).out).toBe('srt.abc');
    const answers = { 'token.lookupSelf': { accessor: 'a', policies: ['x'], token: 'srt.abc' } };
    const { target, out } = await run(['token', 'lookup', '-field=policies'], answers, { env });
    expect([target?.token, out]).toEqual(['srt.abc', '["x"]']);
    const printed = await run(['token', 'lookup', '-field=token'], answers, { env });
    expect([printed.status, printed.out]).toEqual([1, '']);
    const torn = await run(['status'], {}, { env: { STRONGROOM_TOKEN: 'srt.a b' } });
    expect(torn.err).toContain('copy it again');
    expect(torn.err).not.toContain('srt.a b');
  });

  it('revokes without children by --mode, and creates service tokens', async () => {
    const answers = { 'token.revokeOrphan': {}, 'token.create': auth };
    const revoked = await run(['token', 'revoke', '-mode=orphan', '-accessor=a'], answers);
    expect(revoked.calls).toEqual([['token.revokeOrphan', { accessor: 'a' }]]);
    const made = await run(
      ['token', 'create', '-type=service', '-renewable=false', '-orphan=true', '-num-uses=2'],
      answers,
    );
    expect(made.calls[0]?.[1]).toMatchObject({ renewable: false, noParent: true, numUses: 2 });
    expect((await run(['token', 'create', '-type=other'], answers)).status).toBe(1);
  });

  it('accepts slashes around paths of namespaces and mounts, and selects kv by its version', async () => {
    const answers = { 'namespace.create': { path: 'a' }, 'namespace.mount': {} };
    const made = await run(['namespace', 'create', '/a/'], answers);
    expect(made.calls).toEqual([['namespace.create', { path: 'a' }]]);
    for (const args of [['kv-v2'], ['kv', '-version=2']]) {
      const { calls } = await run(['secrets', 'enable', '-path=/s/', ...args], answers);
      expect(calls[0]?.[1]).toMatchObject({ path: 's', type: 'kv' });
    }
    const first = await run(['secrets', 'enable', '-version=1', 'kv'], answers);
    expect(first.calls[0]?.[1]).toMatchObject({ path: 'kv1', type: 'kv1' });
  });

  it('lists, enables and disables auth methods', async () => {
    const approle = { id: 'i', path: 'ci', type: 'approle', description: 'Builds', options: {} };
    const answers = {
      'namespace.listAuth': { mounts: [approle] },
      'namespace.enableAuth': approle,
      'namespace.disableAuth': {},
    };
    expect((await run(['auth', 'list'], answers)).out).toMatch(/^ci\/ +approle +Builds$/m);
    const flags = ['-path=ci/', '-description=Builds'];
    const enabled = await run(['auth', 'enable', ...flags, 'approle'], answers);
    const request = { path: 'ci', type: 'approle', description: 'Builds', options: {} };
    expect(enabled.calls).toEqual([['namespace.enableAuth', request]]);
    expect(enabled.out).toBe('Enabled approle at ci/\n');
    const unsure = await run(['auth', 'disable', 'ci/'], answers);
    expect([unsure.status, unsure.calls]).toEqual([1, []]);
    expect(unsure.err).toContain('every token that it issued is revoked');
    const disabled = await run(['auth', 'disable', 'ci/', '--yes'], answers);
    expect(disabled.calls).toEqual([['namespace.disableAuth', { path: 'ci' }]]);
    const gone = new StrongroomError('mount.not-found', 'Nothing is mounted there');
    const again = await run(['auth', 'disable', 'ci', '--yes'], { 'namespace.disableAuth': gone });
    expect(again.err).toContain('"strongroom auth list"');
  });

  it('creates a join token for the named region, whichever flag names it', async () => {
    const answers = { 'cluster.createJoinToken': { joinToken: 'srj.x', expiresAtMs: 1 } };
    for (const flag of ['--region', '--node-region']) {
      const args = ['operator', 'members', 'join-token', '--kind', 'replica', flag, 'eu'];
      expect((await run(args, answers)).calls[0]?.[1]).toMatchObject({ region: 'eu' });
    }
  });
});

describe('commands that read a local file', () => {
  it('recover the node in the configuration, and not the one in the environment', async () => {
    const folder = temporaryFolder();
    const dataDir = join(folder, 'data');
    mkdirSync(dataDir);
    writeFileSync(join(dataDir, 'control.key'), 'proof\n');
    const config = join(folder, 'node.json');
    const api = { listen: '10.0.0.5:8200', insecurePlaintext: true };
    const peer = { listen: '10.0.0.5:8201' };
    const seal = { slots: [{ name: 'main', kind: 'shamir' }] };
    writeFileSync(config, JSON.stringify({ name: 'one', dataDir, api, peer, seal }));
    const { target, calls } = await run(
      ['operator', 'recover', '-c', config],
      { 'recovery.survey': { nodes: [], refusal: 'all are there' } },
      { env: { STRONGROOM_ADDR: 'elsewhere:8200' } },
    );
    expect(target?.addresses).toEqual(['10.0.0.5:8200']);
    expect(calls).toEqual([['recovery.survey', { controlKey: 'proof' }]]);
    // A node's own code reads its configuration.
  });

  it('report an unreadable transcript as a failed check', async () => {
    const file = join(temporaryFolder(), 'transcript.jsonl');
    writeFileSync(file, 'altered\n');
    const { status, err } = await run(['ceremony', 'verify', file]);
    expect([status, err]).toEqual([3, expect.stringContaining('ceremony.transcript-invalid')]);
  });
});
