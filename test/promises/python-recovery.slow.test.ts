/** The Python program follows the manual's page on the storage format. If a change breaks it, update both. */
import { execFileSync, spawnSync } from 'node:child_process';
import { createDecipheriv } from 'node:crypto';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseRoster } from '../../src/seal/ceremony/index.ts';
import { sealShares } from '../../src/seal/ceremony/shares.ts';
import { hasPythonModule, PYTHON } from '../harness/python-modules.ts';
import { softHsmInstalled } from '../harness/softhsm.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { inProcess } from './in-process.ts';
import { enableDualControl } from './recording/dual-control.ts';
import { readKmipObjects, storeKmipObjects } from './recording/kmip-objects.ts';
import { RecordedNode } from './recording/recorded-node.ts';
import { recordingOf } from './recording/recording.ts';
import { command, http, nameOf } from './recording/steps.ts';
import { releases, unpacked } from './releases.ts';

interface Line {
  readonly namespace: string;
  readonly mount: string;
  readonly path: string;
  readonly engine: string;
  readonly version?: number;
  readonly data?: unknown;
  readonly key?: string;
  readonly id?: string;
  readonly names?: readonly string[];
}

interface KvResponse {
  readonly mount: string;
  readonly path: string;
  readonly version: { readonly version: number };
  readonly customMetadata: object;
  readonly data?: object | null;
  readonly links?: object;
}

const PROGRAM = 'examples/recovery/recover.py';
const FIRST_LINE = 'strongroom snapshot 1\n';
const PASSPHRASE = 'crème brûlée à deux';
const MESSAGE = 'a message';
const hasModules =
  hasPythonModule('nacl', 'python3-nacl') &&
  hasPythonModule('cryptography', 'python3-cryptography');

test.runIf(hasModules).each(releases)('Python recovers the backups of release %s', (release) => {
  const { shares, backups, read, kept, kmip = {} } = recordingOf(release);
  const folder = temporaryFolder();
  execFileSync('tar', ['-xC', folder, ...backups], { input: unpacked(release, 'node.tar') });
  const files = globSync(['backup.snap', 'backups/*.snapshot'], { cwd: folder });
  expect(files.length).toBeGreaterThanOrEqual(backups.length);
  const secrets = read.flatMap(({ step, answer }) => {
    const match = /^(?:--namespace (\S+) )?kv get /.exec(nameOf(step));
    const { mount, path, version, customMetadata, data, links } = answer.out as KvResponse;
    if (match === null || !data) return [];
    const content = links === undefined ? { data } : { links };
    const namespace = match[1] ?? '';
    return { namespace, mount, path, version: version.version, customMetadata, ...content };
  });
  expect(secrets.length).toBeGreaterThan(8);
  const hasSealWrap = read.some(({ step }) => nameOf(step).includes('bank/data/db'));

  for (const file of files) {
    const { status, stdout, stderr, lines } = recover(join(folder, file), shares.slice(1));
    expect(status).toBe(hasSealWrap ? 3 : 0);
    expect(stderr).not.toMatch(/^Cannot(?!.*'(?:bank|safe)\/db.*seal-wrapped)/m);
    const hasMac = readFileSync(join(folder, file)).includes('authentication');
    expect(stderr).toContain(hasMac ? 'is authentic.' : 'is not authenticated');
    for (const secret of secrets) expect(lines).toContainEqual(expect.objectContaining(secret));
    expect(stdout).toContain('"big":12345678901234567890,"small":1.10');
    expect(at(lines, 'secret/team/gone').map(({ version }) => version)).toEqual([2, 3]);
    // The first releases had no transit engine.
    const { aes } = kept;
    expect(aes && decrypt(at(lines, 'crypto/aes256-gcm96'), aes)).toBe(aes && MESSAGE);
    expectKmipObjects(lines, kmip);
  }
});

describe.runIf(hasModules && softHsmInstalled)('with a node of this build, Python', () => {
  let node: RecordedNode;
  let shares: readonly string[];
  let kmip: Record<string, string>;
  const file = (name: string) => join(node.folder, name);

  beforeAll(async () => {
    node = await RecordedNode.prepare({ root: '.', runOne: inProcess({}), hsm: 'seal' });
    shares = await node.found();
    const backups = { to: file('backups'), incremental: true };
    node.process.configure({ ...node.process.config, backups });
    await storeKmipObjects(node);
    kmip = await readKmipObjects(node);
    await fill(node);
    await node.must(command('operator snapshot save {folder}/new.snap'));
    const headers = { 'x-vault-token': node.kept.get('root') ?? '' };
    const url = `http://${node.address}/v1/sys/storage/raft/snapshot`;
    const archive = await fetch(url, { headers });
    writeFileSync(file('new.tar.gz'), await archive.bytes());
    await addCustodians(node);
    // The backup has another version of the keyring, with custodians.
    await enableDualControl(node, shares);
    await node.must(command('operator backup'));
    await node.process.stop();
  });
  afterAll(() => node[Symbol.asyncDispose]());

  test.each(['new.snap', 'new.tar.gz', 'backups/*.snapshot'])('recovers %s', (pattern) => {
    expect(readFileSync(file('new.snap')).includes('seal/catch-up/3')).toBe(true);
    const latest = globSync(file(pattern)).sort().at(-1) ?? '';
    const { status, stderr, lines } = recover(latest, shares.slice(0, 2));
    expect(status).toBe(0);
    expect(stderr).toContain('The file is authentic.');
    expect(at(lines, 'secret/db')).toMatchObject([
      { version: 4, isCurrent: false, data: { n: '4' } },
      { version: 5, isCurrent: true, data: { n: '5' } },
    ]);
    expect(at(lines, 'acme/kv/db')).toMatchObject([
      { awaitsPurge: false, data: { owner: 'acme' } },
    ]);
    for (const owner of ['acme/lab', 'closed', 'closed/inner', 'unmounted'])
      expect(at(lines, `${owner}/kv/db`)).toMatchObject([{ awaitsPurge: true, data: { owner } }]);
    for (const name of ['cards', 'twin', 'deleted', 'trimmed']) {
      const versions = at(lines, `crypto/${name === 'twin' ? 'cards' : name}`);
      for (const version of versions) expect(version).toHaveProperty('type', 'aes256-gcm96');
      expect(decrypt(versions, node.kept.get(name) ?? '')).toBe(MESSAGE);
    }
    expectKmipObjects(lines, kmip);
  });

  test('accepts shares in capitals, hex and base64', () => {
    const [first = '', , third = ''] = shares;
    const encoded = [btoa(first.toUpperCase()), Buffer.from(third).toString('hex')];
    expect(recover(file('new.snap'), encoded).status).toBe(0);
  });

  test('accepts share files in UTF-16 of either byte order', () => {
    const saved = (index: number) => Buffer.from(`\ufeff${shares[index]}\r\n`, 'utf16le');
    writeFileSync(file('little.txt'), saved(0));
    writeFileSync(file('big.txt'), saved(1).swap16());
    expect(run(file('new.snap'), file('little.txt'), file('big.txt')).status).toBe(0);
  });

  const asCustodians = (backup: string, names: readonly string[], input: string) =>
    spawnSync(PYTHON, [PROGRAM, ...[backup, ...names].map(file)], { encoding: 'utf8', input });

  test.each([[['Zoë.json', 'Ben.json']], [['boxes.json', 'Zoë.json', 'Ben.share']]])(
    'recovers with what custodians hold: %j',
    (names) => {
      const { status, stdout } = asCustodians(
        'held.snap',
        names,
        `${PASSPHRASE.normalize('NFD')}\r\n${PASSPHRASE}`,
      );
      expect(status).toBe(0);
      expect(stdout).toContain('{"owner":"acme"}');
    },
  );

  test.each([
    ['held.snap', ['Zoë.json', 'Ben.json'], "share file 2: the passphrase of 'Ben' is wrong"],
    ['held.snap', ['Ben.json'], 'needs 2 different shares, and got 1'],
    ['held.snap', ['Ben.card'], 'a card is not enough'],
    ['held.snap', ['boxes.json'], 'the identity files of their custodians'],
    ['new.snap', ['boxes.json', 'Ben.json'], "no box of 'Ben' fits this backup"],
  ])('refuses %s with %j', (backup, names, reason) => {
    expect(asCustodians(backup, names, `${PASSPHRASE}\nwrong\n`)).toMatchObject(refusal(reason));
  });

  test("recovers with a ceremony's boxes, which the backup lacks", async () => {
    const custodians = ['Zoë', 'Ben']
      .flatMap((name) => parseRoster(readFileSync(file(`${name}.card`), 'utf8'), name))
      .map((card) => ({ ...card, role: 'custodian' as const }));
    const boxes = await sealShares('shares', shares.slice(1), custodians);
    writeFileSync(file('ceremony.json'), JSON.stringify(boxes));
    const names = ['ceremony.json', 'Zoë.json', 'Ben.json'];
    expect(asCustodians('new.snap', names, `${PASSPHRASE}\n`.repeat(2)).status).toBe(0);
  });

  test('prints nothing from a file that was changed', () => {
    const { header, frames } = split(file('new.snap'));
    const older = split(file('old.snap'));
    const authentication = { ...header.authentication, sha256: older.header.authentication.sha256 };
    for (const [fields, rest, reason] of [
      [{ takenAtMs: 1 }, frames, 'authentication is wrong'],
      [{ authentication }, older.frames, 'authentication is wrong'],
      [{ authentication: undefined }, frames, 'authentication was removed'],
      [{}, frames.subarray(0, -1), 'ends too early'],
    ] as const) {
      const text = Buffer.from(JSON.stringify({ ...header, ...fields }));
      const start = Buffer.from(`${FIRST_LINE}\0\0\0\0`);
      start.writeUInt32BE(text.length, FIRST_LINE.length);
      writeFileSync(file('changed.snap'), Buffer.concat([start, text, rest]));
      expect(recover(file('changed.snap'), shares)).toMatchObject(refusal(reason));
    }
  });

  test('says what is wrong with shares, and never prints one', () => {
    const [first = '', second = ''] = shares;
    for (const [wrong, reason] of [
      [[first, first], 'needs 2 different shares, and got 1'],
      [[first, second.replace('-2-2-3-', '-3-2-3-')], 'share file 2: a share is mistyped'],
      [recordingOf(releases[0] ?? '').shares, 'the shares are of the set'],
    ] as const)
      expect(recover(file('new.snap'), wrong)).toMatchObject(refusal(reason));
    const asArguments = run(file('new.snap'), first, second);
    expect(asArguments).toMatchObject(refusal('share file 1: No such file'));
    expect(asArguments.stderr).not.toContain('srshare1');
  });
});

/** Saves `held.snap` while the node has a second slot, whose shares are sealed to two identities. */
async function addCustodians(node: RecordedNode): Promise<void> {
  const cli = (line: string) => node.must(command(line));
  const save = async (name: string, line: string) =>
    writeFileSync(join(node.folder, name), JSON.stringify(await cli(line)));
  const passphrase = '--passphrase-from @{folder}/passphrase';
  writeFileSync(join(node.folder, 'passphrase'), `${PASSPHRASE}\n`);
  for (const name of ['Zoë', 'Ben']) {
    await cli(`ceremony identity ${name} --out {folder}/${name}.json ${passphrase}`);
    await save(`${name}.card`, `ceremony card {folder}/${name}.json`);
  }
  await cli(
    'operator slot add held --kind shamir --key-threshold 2 --holder {folder}/Zoë.card {folder}/Ben.card',
  );
  await save('boxes.json', 'operator slot boxes held');
  await cli(
    `ceremony open {folder}/boxes.json --identity {folder}/Ben.json --out {folder}/Ben.share ${passphrase}`,
  );
  await cli('operator snapshot save {folder}/held.snap');
  await cli('operator slot remove held');
}

/** Leaves twin key versions, reused KV places, deleted items, several epochs and chunks, and catch-up records. */
async function fill(node: RecordedNode): Promise<void> {
  const cli = (line: string) => node.must(command(line));
  const post = (path: string, body = {}) => node.must(http(`POST ${path}`, body));
  const encrypt = (key: string, name = key) => {
    const keep = { [name]: 'data.ciphertext' };
    return node.must(http(`POST crypto/encrypt/${key}`, { plaintext: btoa(MESSAGE) }, { keep }));
  };
  await post('sys/mounts/crypto', { type: 'transit' });
  await cli('operator snapshot save {folder}/old.snap');
  for (const [key, name] of [
    ['cards', 'twin'],
    ['deleted', 'deleted'],
  ] as const) {
    await encrypt(key, name);
    await post(`crypto/keys/${key}/config`, { deletion_allowed: true });
    await node.must(http(`DELETE crypto/keys/${key}`));
  }
  await encrypt('trimmed');
  await post('crypto/keys/trimmed/rotate');
  await post('crypto/keys/trimmed/config', {
    min_decryption_version: 2,
    min_encryption_version: 2,
  });
  await post('crypto/keys/trimmed/trim', { min_available_version: 2 });
  await encrypt('cards');
  await cli('deleted undelete crypto/keys/cards');
  for (const owner of ['acme', 'acme/lab', 'closed', 'closed/inner', 'unmounted']) {
    await post(owner.replace(/\w+$/, 'sys/namespaces/$&'));
    await post(`${owner}/sys/mounts/kv`, { type: 'kv' });
    await post(`${owner}/kv/db`, { owner });
  }
  for (const owner of ['acme/lab', 'closed/inner', 'closed'])
    await node.must(http(`DELETE ${owner.replace(/\w+$/, 'sys/namespaces/$&')}`));
  await node.must(http('DELETE unmounted/sys/mounts/kv'));
  for (const key of ['root', 'keyring', 'root']) await cli(`operator rotate ${key}`);
  await post('secret/metadata/db', { max_versions: 2 });
  for (let n = 1; n <= 5; n++) await cli(`kv put secret/db n=${n}`);
  await post('secret/data/large', { data: { text: 'x'.repeat(300_000) } });
}

function run(...args: readonly string[]) {
  return spawnSync(PYTHON, [PROGRAM, ...args], { encoding: 'utf8', maxBuffer: 2 ** 26 });
}

function recover(backup: string, shares: readonly string[]) {
  const folder = temporaryFolder();
  const files = shares.map((share, index) => {
    const file = join(folder, `share-${index}`);
    writeFileSync(file, `${share}\n`);
    return file;
  });
  const { status, stdout, stderr } = run(backup, ...files);
  const texts = stdout.split('\n').slice(0, -1);
  return { status, stdout, stderr, lines: texts.map((text) => JSON.parse(text) as Line) };
}

function refusal(reason: string) {
  return { status: 1, stdout: '', stderr: expect.stringContaining(reason) };
}

function at(lines: readonly Line[], fullPath: string): readonly Line[] {
  return lines.filter(({ namespace, mount, path }) => join(namespace, mount, path) === fullPath);
}

/** Tries each AES key of the ciphertext's version, because twins share a number. */
function decrypt(versions: readonly Line[], ciphertext: string): string | undefined {
  const [, label, encoded = ''] = ciphertext.split(':');
  const bytes = Buffer.from(encoded, 'base64');
  for (const { key = '' } of versions.filter(({ version }) => `v${version}` === label)) {
    const aes = createDecipheriv('aes-256-gcm', Buffer.from(key, 'base64'), bytes.subarray(0, 12));
    const text = aes.setAuthTag(bytes.subarray(-16)).update(bytes.subarray(12, -16)).toString();
    if (text === MESSAGE) return text + aes.final().toString();
  }
  return undefined;
}

function expectKmipObjects(lines: readonly Line[], served: Readonly<Record<string, string>>): void {
  const objects = lines.filter(({ engine }) => engine === 'kmip');
  expect(objects).toHaveLength(Object.keys(served).length);
  for (const { id = '', names = [], key = '' } of objects) {
    const material = Buffer.from(key, 'base64').toString('hex');
    expect(served[id]?.split(' ')).toEqual([...names, expect.any(String), material]);
  }
}

function split(snapshot: string) {
  const bytes = readFileSync(snapshot).subarray(FIRST_LINE.length);
  const end = 4 + bytes.readUInt32BE();
  const header = JSON.parse(bytes.toString('utf8', 4, end)) as {
    readonly authentication: { readonly sha256: string };
  };
  return { header, frames: bytes.subarray(end) };
}
