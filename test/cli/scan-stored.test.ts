import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Payload } from '../../src/lib/index.ts';
import { kv1Engine } from '../../src/plugins/engines/index.ts';
import { randomText } from '../formats/leak-scanner/samples.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { json, startVault, type VaultFixture } from '../harness/vault.ts';
import { run } from './fake-io.ts';

let v: VaultFixture;
beforeAll(async () => {
  v = await startVault({ plugins: [kv1Engine()] });
  await v.call('leak.configure', { enabled: true });
});
afterAll(() => v[Symbol.asyncDispose]());

const put = (path: string, data: Payload) =>
  v.call('kv.put', { mount: 'secret', path, data: json(data) });

/** Runs the command line with this vault. */
function strongroom(args: readonly string[], stdin = '', token = v.rootToken) {
  const ask = (operation: string) => (payload: Payload) => v.call(operation, payload, { token });
  const answers = Object.fromEntries(
    [...v.vault.operations.keys()].map((name) => [name, ask(name)]),
  );
  return run(args, answers, { stdin });
}

it('names the stored secret that a log contains, and whether it is in use, even if no rule matches it', async () => {
  const [old, current] = [randomText(), randomText()];
  await put('team/db', { password: old });
  await put('team/db', { password: current });
  const log = `step 1\n+ connect ${current}\nbefore: ${old}\nsomething else: ${randomText()}\n`;
  const { out, status } = await strongroom(['scan', '-', '--stored'], log);
  expect(status).toBe(3);
  expect(out).toMatch(/-:2 +secret\/team\/db, version 2, STILL IN USE/);
  expect(out).toMatch(/-:3 +secret\/team\/db, version 1, replaced since/);
  expect(out).toMatch(/2 secrets found/);
  expect(out).not.toContain(current);
});

it('sends only digests to the vault', async () => {
  const text = randomText();
  const { calls } = await strongroom(['scan', '-', '--stored'], `a ${text}\n`);
  const sent = calls.find(([name]) => name === 'leak.recognise')?.[1]['digests'] as Uint8Array;
  expect(sent).toHaveLength(16);
  expect(Buffer.from(sent).toString('latin1')).not.toContain(text.slice(0, 4));
});

it('a baseline never hides a secret that is in use', async () => {
  const secret = randomText();
  await put('hidden', { password: secret });
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'a.env'), `PASSWORD=${secret}\n`);
  const baseline = join(folder, 'known.json');
  await strongroom(['scan', join(folder, 'a.env'), '--stored', '--write-baseline', baseline]);
  const again = ['scan', join(folder, 'a.env'), '--baseline', baseline];
  expect(await strongroom([...again, '--stored'])).toMatchObject({ status: 3 });
});

it('with --answer revokes the tokens that it finds, and lists the manual steps', async () => {
  const token = (await v.call('token.create', { displayName: 'ci' })).token;
  const secret = randomText();
  await put('manual', { password: secret });
  const log = `STRONGROOM_TOKEN=${token}\n${secret}\n`;
  const { out } = await strongroom(['scan', '-', '--answer'], log);
  expect(out).toMatch(/a token: Revoked the token after .*\nIt was the token of token-ci, created/);
  expect(out).toMatch(/secret\/manual: .*it has no rotation.*strongroom leaked secret\/manual/);
  expect(await v.codeOf('token.lookupSelf', {}, { token })).toMatch(/^auth\./);
});

it('runs the rotation of a secret that has one, and names the programs that used it', async () => {
  const { out } = await run(
    ['scan', '-', '--answer'],
    {
      'leak.getKey': { key: new Uint8Array(32) },
      'leak.recognise': { found: [{ digest: 0, path: 'secret/db', version: 2, inUse: true }] },
      'namespace.findMount': { path: 'secret/', type: 'kv' },
      'leak.report': {},
      'kv.getMetadata': { currentVersion: 2 },
      'kv.getLinks': {},
      'kv.runRotation': {},
      'drift.get': { holdings: [{ consumer: 'billing' }, { consumer: 'shop' }] },
    },
    { stdin: randomText() },
  );
  expect(out).toMatch(/secret\/db: Changed the secret after .*\nIt was used by billing, shop\./);
});

it('a secret can be changed by its value alone', async () => {
  const secret = randomText();
  await put('by-value', { password: secret });
  const next = randomText();
  const { err } = await strongroom(
    ['leaked', '-', `password=${next}`, '--wait', '0s'],
    `${secret}\n`,
  );
  expect(err).toMatch(/^Changed the secret after/);
  const { data } = await v.call('kv.get', { mount: 'secret', path: 'by-value' });
  expect(JSON.parse(Buffer.from(data as Uint8Array).toString())).toEqual({ password: next });
  expect((await strongroom(['leaked', '-'], secret)).out).toMatch(
    /^Nothing had to change: secret\/by-value has another value/,
  );
  const older = await strongroom(['leaked', 'secret/by-value', '--version', '1', '--wait', '0s']);
  expect(older.err).toMatch(/^Nothing had to change: version 2 is in use/);
});

it('names the owner of a leaked token, and records the leak', async () => {
  const made = await v.call('token.create', { displayName: 'deploy' });
  const { token, accessor } = made;
  const { out } = await strongroom(['leaked', '-'], token);
  expect(out).toMatch(/It was the token of token-deploy, created/);
  expect(out).toContain(`audit search --who ${accessor}`);
  const listed = (await strongroom(['leaked'])).out;
  expect(listed).toMatch(new RegExp(`auth/token/${accessor} +person .* after `));
});

it('names each path where a value is stored, and each text that contains it', async () => {
  const secret = randomText();
  await put('twin/one', { password: secret });
  await put('twin/two', { password: secret });
  const folder = temporaryFolder();
  const files = ['a', 'b'].map((name) => join(folder, name));
  for (const file of files) writeFileSync(file, `first\nx ${secret}\n`);
  const { out } = await strongroom(['scan', ...files, '--stored']);
  for (const name of ['a', 'b'])
    for (const twin of ['one', 'two'])
      expect(out).toMatch(new RegExp(`${name}:2 +secret/twin/${twin}, version 1, STILL`));
  expect(out).toMatch(/4 secrets found/);
  const { err } = await strongroom(
    ['leaked', '-', `password=${randomText()}`, '--wait', '0s'],
    secret,
  );
  expect(err).toMatch(/secret\/twin\/(?:one|two) has the same value, and must be changed too/);
});

it("does not report a log as clean if the scanners' key changed while it was read", async () => {
  let requests = 0;
  const { status, err } = await run(
    ['scan', '-', '--stored'],
    { 'leak.getKey': () => ({ key: new Uint8Array(32).fill(requests++) }), 'leak.recognise': {} },
    { stdin: randomText() },
  );
  expect([status, err]).toEqual([1, expect.stringMatching(/Scan again/)]);
});

it('changes a secret without versions by hand, and then reports it as replaced', async () => {
  await v.call('namespace.mount', { path: 'plain', type: 'kv1' });
  const secret = randomText();
  const data = json({ user: 'app', password: secret });
  await v.call('kv1.put', { mount: 'plain', path: 'db', data });
  const { out } = await strongroom(['scan', '-', '--answer'], secret);
  expect(out).toMatch(/it has no versions.*strongroom leaked plain\/db password=-/);
  expect((await strongroom(['leaked', 'plain/db', 'password=new'])).out).toMatch(/^Changed/);
  const after = await v.call('kv1.get', { mount: 'plain', path: 'db' });
  expect(JSON.parse(Buffer.from(after.data).toString())).toEqual({
    user: 'app',
    password: 'new',
  });
  expect((await strongroom(['leaked'])).out).toMatch(/plain\/db +scan .* after /);
});

it('never reports a secret as out of use if its state is unknown', async () => {
  const { token } = await v.call('token.create', {});
  expect((await strongroom(['leaked', token])).out).toMatch(/^Revoked the token/);
  expect((await strongroom(['leaked', '-'], token)).out).toMatch(/^The token had already expired/);
  const unknown = await strongroom(['leaked', '-'], 'a password of something else');
  expect([unknown.status, unknown.out, unknown.err]).toEqual([
    1,
    '',
    expect.stringMatching(/nor a value that the vault recognises/),
  ]);
  const mistyped = await strongroom(['leaked', 'secret/nowhere']);
  expect(mistyped.err).toMatch(/there is none at this path/);
  expect((await strongroom(['leaked'])).out).not.toContain('nowhere');
  expect((await strongroom(['leaked', 'nowhere/x'])).err).toMatch(/no mount contains/);
});
