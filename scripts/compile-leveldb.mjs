// Compiles the LevelDB of the package classic-level with changes that a large state needs, because LevelDB has no
// options for them. The files on disk stay the same, so a node also works with the package's own binary.
import { spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';

const PACKAGE = resolve('node_modules/classic-level');
const LEVELDB = join(PACKAGE, 'deps/leveldb/leveldb-1.20');
const SNAPPY = join(PACKAGE, 'deps/snappy');
/** The package prefers a binary in this folder to its own. */
const RESULT = join(PACKAGE, 'build/Release/classic_level.node');
const STAMP = join(PACKAGE, 'build/compiled-by');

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

const flags = [
  ...[
    '-std=gnu++17',
    '-O2',
    '-fPIC',
    '-pthread',
    '-w',
    '-fno-exceptions',
    '-fno-semantic-interposition',
  ],
  ...['-DLEVELDB_PLATFORM_POSIX', '-DOS_LINUX', '-DSNAPPY', '-DHAVE_CONFIG_H'],
  ...[
    LEVELDB,
    join(LEVELDB, 'include'),
    join(SNAPPY, 'linux'),
    join(SNAPPY, 'snappy'),
    resolve('node_modules/napi-macros'),
    resolve('node_modules/node-api-headers/include'),
  ].map((folder) => `-I${folder}`),
];

const recipe = createHash('sha256')
  .update(fs.readFileSync(new URL(import.meta.url)))
  .digest('hex');

/** Whether LevelDB should be compiled on this system, and hasn't been yet. */
export function isLevelDbDue() {
  if (process.platform !== 'linux') return false;
  return !fs.existsSync(STAMP) || fs.readFileSync(STAMP, 'utf8') !== recipe;
}

/** @throws Error with the compiler's output. */
export async function compileLevelDb() {
  fs.mkdirSync(join(RESULT, '..'), { recursive: true });
  const folder = fs.mkdtempSync(join(PACKAGE, 'build/compiling-'));
  try {
    const objects = await compileParts(folder);
    const binary = join(folder, 'classic_level.node');
    await compile(['-shared', '-pthread', '-o', binary, ...objects]);
    const loaded = spawnSync(process.execPath, ['-e', 'require(process.argv[1])', binary]);
    if (loaded.status !== 0) throw new Error(String(loaded.stderr));
    // Running nodes have mapped the previous file, so it is replaced and not overwritten.
    fs.renameSync(binary, RESULT);
    fs.writeFileSync(STAMP, recipe);
  } finally {
    fs.rmSync(folder, { recursive: true, force: true });
  }
}

/** Compiles many sources as one, which takes a quarter of the time. @returns the object files. */
async function compileParts(folder) {
  const changed = join(folder, 'db_impl.cc');
  fs.writeFileSync(changed, withChanges(fs.readFileSync(join(LEVELDB, CHANGED), 'utf8')));
  const project = fs.readFileSync(join(LEVELDB, '../leveldb.gyp'), 'utf8');
  const sources = [...project.matchAll(/"leveldb-<\(ldbversion\)\/([\w/]+\.cc)"/g)]
    .map(([, name]) => name)
    .filter((name) => ![CHANGED, CHECKSUMS, SYSTEM_CALLS].includes(name));
  const below = (...folders) =>
    sources
      .filter((name) => folders.includes(name.split('/')[0]))
      .map((name) => join(LEVELDB, name));
  const snappy = ['snappy', 'snappy-sinksource', 'snappy-stubs-internal'];
  const parts = [
    { files: [changed, ...below('db'), join(LEVELDB, SYSTEM_CALLS)] },
    { files: below('table', 'util', 'port') },
    { files: [join(PACKAGE, 'binding.cc')] },
    { files: snappy.map((name) => join(SNAPPY, 'snappy', `${name}.cc`)) },
    { files: [join(LEVELDB, CHECKSUMS)], more: checksumFlags },
  ];
  const compiled = await Promise.allSettled(
    parts.map(async ({ files, more = [] }, at) => {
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
  if (status !== 0) throw new Error(output || String(status));
}
