/**
 * `npm run release`: builds all files of a release. It works in a fresh copy of the commit with freshly installed
 * packages, so that nothing else in the checkout can get into them. See docs/contributing/releases.md.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { errorMessage } from '../../src/lib/index.ts';
import { commitOf, sourceDateOf } from '../build-identity.mjs';
import { PLATFORMS } from './platforms.ts';
import { run, toolsFolder } from './tools.ts';

const USAGE = `npm run release -- [--key FILE] [--out FOLDER] [--platform NAME]... [--dirty]

  --key FILE       an SSH private key, or the public key of one in ssh-agent, that signs SHA256SUMS
  --out FOLDER     an empty folder for the files (release)
  --platform NAME  only ${Object.keys(PLATFORMS).join(', ')}
  --dirty          include uncommitted changes to the files that git knows, to try them`;

try {
  release();
} catch (error) {
  console.error(`Cannot build the release: ${errorMessage(error)}`);
  process.exitCode = 1;
}

function release(): void {
  const { values: flags } = parseArgs({
    options: {
      key: { type: 'string' },
      out: { type: 'string', default: 'release' },
      platform: { type: 'string', multiple: true, default: Object.keys(PLATFORMS) },
      dirty: { type: 'boolean' },
      help: { type: 'boolean', short: 'h' },
    },
  });
  if (flags.help) return console.log(USAGE);
  const unknown = flags.platform.find((name) => !(name in PLATFORMS));
  if (unknown !== undefined) throw new Error(`there is no platform "${unknown}"\n\n${USAGE}`);
  if (process.platform !== 'linux' || process.arch !== 'x64')
    throw new Error('it needs Debian on x64');
  if (commitOf('.').endsWith('-dirty') && !flags.dirty)
    throw new Error('the checkout has uncommitted changes; commit them, or pass --dirty');
  if (flags.key !== undefined) run(['ssh-keygen', '-l', '-f', flags.key]);
  const out = resolve(flags.out);
  mkdirSync(out, { recursive: true });
  if (readdirSync(out).length > 0) throw new Error(`${out} is not empty`);

  buildInCopy(out, flags.platform);
  const files = readdirSync(out).sort();
  const sumOf = (file: string) =>
    createHash('sha256')
      .update(readFileSync(join(out, file)))
      .digest('hex');
  writeFileSync(join(out, 'SHA256SUMS'), files.map((file) => `${sumOf(file)}  ${file}\n`).join(''));
  for (const file of files)
    console.log(`${(statSync(join(out, file)).size / 1e6).toFixed(1).padStart(6)} MB  ${file}`);
  if (flags.key === undefined) console.log('SHA256SUMS is not signed, because no --key was given.');
  else
    runVisibly([
      'ssh-keygen',
      '-Y',
      'sign',
      '-n',
      'file',
      '-f',
      flags.key,
      join(out, 'SHA256SUMS'),
    ]);
}

function buildInCopy(out: string, platforms: readonly string[]): void {
  const copy = mkdtempSync(join(tmpdir(), 'strongroom-release-'));
  // A fixed umask makes the permissions the same in every build.
  process.umask(0o022);
  try {
    // Without changes, `stash create` prints nothing.
    const stash = ['git', '-c', 'user.name=release', '-c', 'user.email=', 'stash', 'create'];
    run(['git', 'archive', '--output', join(copy, 'sources.tar'), run(stash).trim() || 'HEAD']);
    run(['tar', '--no-same-permissions', '--no-same-owner', '-xf', 'sources.tar'], { cwd: copy });
    const epoch = String(Date.parse(sourceDateOf('.')) / 1_000);
    // The .deb and .rpm store each file's modification time, which must be the same in every build.
    run(['find', '.', '-exec', 'touch', '-h', '-d', `@${epoch}`, '{}', '+'], { cwd: copy });
    const env = {
      ...process.env,
      SOURCE_COMMIT: commitOf('.'),
      SOURCE_DATE_EPOCH: epoch,
      STRONGROOM_RELEASE_TOOLS: toolsFolder,
    };
    runVisibly([process.execPath, 'scripts/setup.mjs', '--no-native-code'], { cwd: copy, env });
    // The commit's own Node compresses the files, because another zlib may write other bytes.
    const node = join(copy, 'node_modules/.bin/node');
    runVisibly([node, 'scripts/release/assemble.ts', out, ...platforms], { cwd: copy, env });
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}

function runVisibly([command = '', ...args]: readonly string[], options = {}): void {
  if (spawnSync(command, args, { ...options, stdio: 'inherit' }).status !== 0)
    throw new Error(`${args.join(' ')} failed`);
}
