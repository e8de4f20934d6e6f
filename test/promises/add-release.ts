// Records a release, and adds it to the list that the tests of the promises use:
//
//   npm run add-release -- COMMIT
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { brotliCompressSync, constants } from 'node:zlib';
import { hasOutside } from '../harness/outside.ts';
import { hasKnot } from '../harness/servers/knot.ts';
import { hasPebble } from '../harness/servers/pebble.ts';
import { softHsmInstalled } from '../harness/softhsm.ts';
import { buildRelease } from './build-release.ts';
import { checkoutFacts } from './interfaces/index.ts';
import { record } from './recording/record.ts';
import { RELEASE_LIST, recordedFile, releases } from './releases.ts';

const [commit = '', ...more] = process.argv.slice(2);
const last = releases.at(-1);
const isBefore = (one: string, other: string) =>
  spawnSync('git', ['merge-base', '--is-ancestor', one, other]).status === 0;

if (!/^[0-9a-f]{7,40}$/.test(commit) || more.length > 0)
  refuse('Usage: npm run add-release -- COMMIT, with the hash of the commit');
if (!isBefore(commit, 'HEAD')) refuse(`Cannot add ${commit}: it is not in the history of HEAD`);
if (last !== undefined && isBefore(commit, last))
  refuse(`Cannot add ${commit}: it is not newer than the last release, ${last}`);
if (!softHsmInstalled || !hasOutside || !hasKnot || !hasPebble)
  refuse(
    'Cannot record a release without SoftHSM, PostgreSQL, OpenLDAP, Knot and Pebble: run "npm test" as root',
  );

// No node may ask the metadata service of this machine.
Object.assign(process.env, {
  AWS_EC2_METADATA_DISABLED: 'true',
  METADATA_SERVER_DETECTION: 'none',
});
const folder = mkdtempSync(join(tmpdir(), 'strongroom-release-'));
try {
  await add(await buildRelease(commit, { within: folder, hasTypes: true }));
} finally {
  rmSync(folder, { recursive: true });
}

async function add(root: string): Promise<void> {
  const offered = await checkoutFacts(root);
  const { recording, statuses, files, facts, refused } = await record(root, offered);
  mkdirSync(recordedFile(commit, ''), { recursive: true });
  pack('interfaces.json', JSON.stringify({ checkout: offered, node: facts }, undefined, 1));
  pack('answers.json', JSON.stringify(recording, undefined, 1));
  pack('statuses.json', JSON.stringify(statuses));
  pack('node.tar', files);
  const protocol = resolve(recordedFile(commit, 'protocol.binpb.gz'));
  execFileSync(
    resolve('node_modules/.bin/buf'),
    ['build', '--exclude-source-info', '-o', protocol],
    {
      cwd: root,
    },
  );
  const listed = [...releases, commit].map((one) => `"${one}"`);
  writeFileSync(RELEASE_LIST, `[${listed.join(', ')}]\n`);
  execFileSync('node_modules/.bin/biome', ['format', '--write', RELEASE_LIST]);
  for (const line of refused) process.stdout.write(`Not stored: ${line.slice(0, 200)}\n`);
  process.stdout.write(
    `Recorded ${commit}: ${recording.read.length} answers, ${Object.keys({ ...offered, ...facts }).length} names. Run the tests in test/promises, and commit\n`,
  );
}

function pack(name: string, content: string | Uint8Array): void {
  // The same ciphertext is in the log, the state and the backups. With a large window, it is stored once.
  const params = { [constants.BROTLI_PARAM_LGWIN]: constants.BROTLI_MAX_WINDOW_BITS };
  writeFileSync(recordedFile(commit, `${name}.br`), brotliCompressSync(content, { params }));
}

function refuse(why: string): never {
  process.stderr.write(`${why}\n`);
  process.exit(2);
}
