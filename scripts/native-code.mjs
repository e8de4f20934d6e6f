// Compiles the native libraries: from the sources in their npm packages LevelDB with `leveldb.patch` and the PKCS#11
// binding with `pkcs11-main.cc`, and our `allocator.cc`. Set-up uses the machine's compiler, and a release uses one for old
// systems and other processors.
import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const project = fileURLToPath(new URL('..', import.meta.url));
const LEVEL = 'node_modules/classic-level';
const LEVELDB = `${LEVEL}/deps/leveldb/leveldb-1.20`;
const SNAPPY = `${LEVEL}/deps/snappy`;
const PKCS11 = 'node_modules/pkcs11js';

/** Where each package looks for its library. The sources load them from there, and the build copies them. */
export const LIBRARIES = {
  leveldb: `${LEVEL}/build/Release/classic_level.node`,
  pkcs11: `${PKCS11}/build/Release/pkcs11.node`,
  // Not in `Release/`, where `classic-level` takes the first library that it finds for its own.
  allocator: `${LEVEL}/build/allocator.node`,
};

const UNITS = {
  leveldb: levelDbUnits,
  pkcs11: pkcs11Units,
  allocator: () => [{ files: ['scripts/allocator.cc'], flags: [] }],
};

const COMMON = [
  ...'-std=gnu++17 -O2 -fPIC -pthread -w -fno-exceptions -fvisibility=hidden'.split(' '),
  '-fstack-protector-strong',
  '-Inode_modules/node-api-headers/include',
];

/**
 * @param name a key of `LIBRARIES`.
 * @param file the library's absolute path. Its folder must exist.
 * @param compiler the compiler's command.
 * @throws Error with the compiler's output.
 */
export async function compileLibrary(name, file, compiler = ['c++']) {
  const folder = mkdtempSync(join(dirname(file), 'compiling-'));
  const compile = (...args) => run([...compiler, ...args]);
  try {
    const units = await UNITS[name](folder);
    const compiled = await Promise.allSettled(
      // Many sources are compiled as one, which is much faster.
      units.map(async ({ files, flags }, at) => {
        const [source, object] = [join(folder, `${at}.cc`), join(folder, `${at}.o`)];
        writeFileSync(source, files.map((one) => `#include "${one}"\n`).join(''));
        // No path of this machine gets into the library.
        await compile(
          ...COMMON,
          ...flags,
          '-I.',
          `-ffile-prefix-map=${folder}=.`,
          '-c',
          '-o',
          object,
          source,
        );
        return object;
      }),
    );
    const failed = compiled.find(({ status }) => status === 'rejected');
    if (failed !== undefined) throw failed.reason;
    const library = join(folder, `${name}.node`);
    await compile(
      '-shared',
      '-pthread',
      '-s',
      '-o',
      library,
      ...compiled.map((one) => one.value),
      '-ldl',
    );
    // Running nodes have mapped the previous file, so it is replaced and not overwritten.
    renameSync(library, file);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function pkcs11Units() {
  const flags = [
    `-I${PKCS11}/includes`,
    '-DNAPI_DISABLE_CPP_EXCEPTIONS',
    '-DBUILDING_NODE_EXTENSION',
  ];
  const sources = [`${PKCS11}/src/dl.cpp`, `${PKCS11}/src/common.cpp`, 'scripts/pkcs11-main.cc'];
  return sources.map((file) => ({ files: [file], flags }));
}

/** Writes the patched sources into the folder. */
async function levelDbUnits(folder) {
  cpSync(join(project, LEVELDB), folder, { recursive: true });
  cpSync(join(project, LEVEL, 'binding.cc'), join(folder, 'binding.cc'));
  const patch = join(project, 'scripts/leveldb.patch');
  await run(['patch', '--force', '--fuzz=0', '-p1', `--directory=${folder}`, `--input=${patch}`]);
  const flags = [
    ...'-DLEVELDB_PLATFORM_POSIX -DOS_LINUX -DSNAPPY -DHAVE_CONFIG_H'.split(' '),
    ...[folder, `${folder}/include`, `${SNAPPY}/linux`, `${SNAPPY}/snappy`].map(
      (one) => `-I${one}`,
    ),
    '-Inode_modules/napi-macros',
  ];
  const checksums = 'port/port_posix_sse.cc';
  // It can't be compiled together with the other files of its folder, because both define `once`.
  const systemCalls = 'util/env_posix.cc';
  const gyp = readFileSync(join(project, LEVEL, 'deps/leveldb/leveldb.gyp'), 'utf8');
  const names = [...gyp.matchAll(/"leveldb-<\(ldbversion\)\/([\w/]+\.cc)"/g)]
    .map(([, name]) => name)
    .filter((name) => !['db/db_impl.cc', checksums, systemCalls].includes(name));
  const below = (...folders) => names.filter((name) => folders.includes(dirname(name)));
  const snappy = ['snappy.cc', 'snappy-sinksource.cc', 'snappy-stubs-internal.cc'];
  return [
    { files: ['db/db_impl.cc', ...below('db'), systemCalls], flags },
    { files: below('table', 'util', 'port'), flags },
    { files: ['binding.cc'], flags },
    { files: snappy, flags },
    { files: ['scripts/leveldb-crc32c.cc'], flags },
  ];
}

function run([command, ...args]) {
  return promisify(execFile)(command, args, { cwd: project });
}
