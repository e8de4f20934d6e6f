// The npm packages with machine code. Most include it for the usual systems. Three libraries are compiled here, and a
// machine without a compiler must still get everything except HSMs.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { compileLibrary, LIBRARIES } from './native-code.mjs';

const tools = [
  { package: 'g++', has: () => spawnSync('c++', ['--version']).status === 0 },
  { package: 'patch', has: () => spawnSync('patch', ['--version']).status === 0 },
];
/** The packages whose install scripts may run. */
const ownScripts = ['@bufbuild/buf', '@swc/core', 'esbuild'];
const WITHOUT = {
  leveldb:
    'nodes with many secrets are slower, and a damaged disk or a compaction may bring an old value back',
  pkcs11: 'no HSM can be used',
  allocator: 'nodes return less memory to the system',
};
const SAID_LINES = 12;

/** Packages for compiling that this system lacks. */
export function toolsMissing() {
  return tools.filter((one) => !one.has()).map((one) => one.package);
}

export function isBindingCompiled() {
  return Object.values(LIBRARIES).every(isCurrent);
}

/** @returns whether the packages that include their machine code work. */
export function prepareModules(say) {
  const args = ['rebuild', '--ignore-scripts=false', '--loglevel=error', ...ownScripts];
  const { status, stdout, stderr } = spawnSync('npm', args, { encoding: 'utf8' });
  if (status !== 0) say(lastLines(`${stdout}${stderr}`));
  return status === 0;
}

/** Compiles the libraries that are missing or outdated, or says what won't work without them. */
export async function compileNativeCode(say) {
  for (const [name, file] of Object.entries(LIBRARIES)) {
    if (isCurrent(file) || (name !== 'pkcs11' && process.platform !== 'linux')) continue;
    try {
      const missing = toolsMissing();
      if (missing.length > 0) throw new Error(`install ${missing.join(' and ')}`);
      say(`compiling ${name}`);
      mkdirSync(dirname(file), { recursive: true });
      await compileLibrary(name, resolve(file));
      // The file is replaced, because copies of a checkout may share it by a hard link.
      rmSync(`${file}.recipe`, { force: true });
      writeFileSync(`${file}.recipe`, recipe());
    } catch (error) {
      say(`${name} is not compiled, so ${WITHOUT[name]}: ${lastLines(error.message)}`);
    }
  }
}

/** Whether a library was compiled from the present sources. */
export function isCurrent(file) {
  return (
    [file, `${file}.recipe`].every(existsSync) &&
    readFileSync(`${file}.recipe`, 'utf8') === recipe()
  );
}

function recipe() {
  const files = [
    'native-code.mjs',
    'leveldb.patch',
    'leveldb-crc32c.cc',
    'allocator.cc',
    'pkcs11-main.cc',
  ];
  const texts = files.map((file) => readFileSync(new URL(file, import.meta.url), 'utf8'));
  return createHash('sha256').update(texts.join()).digest('hex');
}

function lastLines(text) {
  return text.trim().split('\n').slice(-SAID_LINES).join('\n');
}
