// Compiles the LevelDB of the package classic-level with changes that a large state needs, because LevelDB has no
// options for them. The files on disk stay the same, so a node also works with the package's own binary.
//
// Set-up calls it in a clone. An installed package has it, too: node scripts/compile-leveldb.mjs
import { spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';

const SELF = fileURLToPath(import.meta.url);
/** The package prefers a binary in this folder to its own. */
const RESULT = 'build/Release/classic_level.node';
const STAMP = 'build/compiled-by';
const LEVELDB = 'deps/leveldb/leveldb-1.20';

const CHANGED = 'db/db_impl.cc';
const changes = [
  // LevelDB compacts a table after a hundred reads have looked past it. Our keys are evenly spread, so every new table
  // sank to the bottom at once, and a large state was rewritten without end. Bloom filters make those looks cheap.
  { from: 'have_stat_update && current->UpdateStats(stats)', to: 'false' },
  // Deleting a table can take 15 ms, and a compaction deletes a dozen while it holds the lock that each read needs.
  // No lock is needed, because the files are unused, and their numbers are never assigned again.
  { from: 'if (!keep) {', to: 'if (!keep) { mutex_.Unlock();' },
  {
    from: 'env_->DeleteFile(dbname_ + "/" + filenames[i]);',
    to: 'env_->DeleteFile(dbname_ + "/" + filenames[i]); mutex_.Lock();',
  },
];

/** Checksums with the processor's instruction for CRC-32C. This file first checks that the processor has it. */
const CHECKSUMS = 'port/port_posix_sse.cc';
const checksumFlags = process.arch === 'x64' ? ['-msse4.2', '-DLEVELDB_PLATFORM_POSIX_SSE'] : [];

/** It can't be compiled together with the other files of its folder, because both define `once`. */
const SYSTEM_CALLS = 'util/env_posix.cc';

const LANGUAGE = '-std=gnu++17 -O2 -fPIC -pthread -w -fno-exceptions -fno-semantic-interposition';
const DEFINES = '-DLEVELDB_PLATFORM_POSIX -DOS_LINUX -DSNAPPY -DHAVE_CONFIG_H';

const recipe = createHash('sha256').update(fs.readFileSync(SELF)).digest('hex');

const folderOf = (name, from = SELF) =>
  dirname(createRequire(from).resolve(`${name}/package.json`));
const inPackage = (...path) => join(folderOf('classic-level'), ...path);

if (process.argv[1] !== undefined && fs.realpathSync(process.argv[1]) === SELF) await main();

async function main() {
  try {
    if (process.platform !== 'linux') throw new Error('It is only compiled on Linux');
    if (isLevelDbDue()) await compileLevelDb();
    console.log('LevelDB is compiled. Nodes use it from their next start.');
  } catch (error) {
    console.error(`Cannot compile LevelDB: ${error.message}`);
    process.exitCode = 1;
  }
}

/** Whether LevelDB should be compiled on this system, and hasn't been yet. */
export function isLevelDbDue() {
  if (process.platform !== 'linux') return false;
  const stamp = inPackage(STAMP);
  return !fs.existsSync(stamp) || fs.readFileSync(stamp, 'utf8') !== recipe;
}

/** @throws Error with the compiler's output. */
export async function compileLevelDb() {
  fs.mkdirSync(dirname(inPackage(RESULT)), { recursive: true });
  const folder = fs.mkdtempSync(inPackage('build/compiling-'));
  try {
    const objects = await compileParts(folder);
    const binary = join(folder, 'classic_level.node');
    await compile(['-shared', '-pthread', '-o', binary, ...objects]);
    const loaded = spawnSync(process.execPath, ['-e', 'require(process.argv[1])', binary]);
    if (loaded.status !== 0) throw new Error(String(loaded.stderr));
    // Running nodes have mapped the previous file, so it is replaced and not overwritten.
    fs.renameSync(binary, inPackage(RESULT));
    fs.writeFileSync(inPackage(STAMP), recipe);
  } finally {
    fs.rmSync(folder, { recursive: true, force: true });
  }
}

/** Compiles many sources as one, which is much faster. @returns the object files. */
async function compileParts(folder) {
  const headers = [
    ...[LEVELDB, `${LEVELDB}/include`, 'deps/snappy/linux', 'deps/snappy/snappy'].map((one) =>
      inPackage(one),
    ),
    folderOf('napi-macros', inPackage('index.js')),
    join(folderOf('node-api-headers'), 'include'),
  ];
  const flags = [...`${LANGUAGE} ${DEFINES}`.split(' '), ...headers.map((one) => `-I${one}`)];
  const compiled = await Promise.allSettled(
    partsIn(folder).map(async ({ files, more = [] }, at) => {
      const [source, object] = [join(folder, `${at}.cc`), join(folder, `${at}.o`)];
      fs.writeFileSync(source, files.map((file) => `#include "${file}"\n`).join(''));
      await compile([...flags, ...more, '-c', '-o', object, source]);
      return object;
    }),
  );
  return compiled.map((one) => {
    if (one.status === 'rejected') throw one.reason;
    return one.value;
  });
}

/** Writes the changed source into the folder. @returns the groups of sources that are compiled together. */
function partsIn(folder) {
  const source = (name) => inPackage(LEVELDB, name);
  const changed = join(folder, 'db_impl.cc');
  fs.writeFileSync(changed, withChanges(fs.readFileSync(source(CHANGED), 'utf8')));
  const project = fs.readFileSync(inPackage('deps/leveldb/leveldb.gyp'), 'utf8');
  const names = [...project.matchAll(/"leveldb-<\(ldbversion\)\/([\w/]+\.cc)"/g)]
    .map(([, name]) => name)
    .filter((name) => ![CHANGED, CHECKSUMS, SYSTEM_CALLS].includes(name));
  const below = (...folders) => names.filter((name) => folders.includes(dirname(name))).map(source);
  const snappy = ['snappy', 'snappy-sinksource', 'snappy-stubs-internal'];
  return [
    { files: [changed, ...below('db'), source(SYSTEM_CALLS)] },
    { files: below('table', 'util', 'port') },
    { files: [inPackage('binding.cc')] },
    { files: snappy.map((name) => inPackage('deps/snappy/snappy', `${name}.cc`)) },
    { files: [source(CHECKSUMS)], more: checksumFlags },
  ];
}

function withChanges(source) {
  return changes.reduce((result, { from, to }) => {
    const around = result.split(from);
    if (around.length !== 2) throw new Error(`${CHANGED} does not have exactly one "${from}"`);
    return around.join(to);
  }, source);
}

async function compile(args) {
  const compiler = spawn('c++', args, { stdio: ['ignore', 'ignore', 'pipe'] });
  const ended = new Promise((resolve) => compiler.once('close', resolve).once('error', resolve));
  const [output, status] = await Promise.all([text(compiler.stderr), ended]);
  if (status !== 0) throw new Error(output || `c++ does not run (${status}); install g++`);
}
