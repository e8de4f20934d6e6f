// The npm packages with machine code. Most include it for the usual systems. The PKCS#11 binding only comes
// as source, and a machine without a compiler must still get everything except HSMs.
import { spawnSync } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { compileLevelDb, isLevelDbDue } from './compile-leveldb.mjs';

const tools = [
  { package: 'python3', has: () => spawnSync('python3', ['--version']).status === 0 },
  { package: 'make', has: () => spawnSync('make', ['--version']).status === 0 },
  { package: 'g++', has: () => spawnSync('c++', ['--version']).status === 0 },
];
/** The packages whose install scripts may run. */
const ownScripts = ['@bufbuild/buf', '@swc/core', 'classic-level', 'esbuild'];
/** The Node that `runtime/` installs. */
const ownNode = fileURLToPath(
  new URL(`../node_modules/node-${process.platform}-${process.arch}`, import.meta.url),
);
const SAID_LINES = 12;

/** Packages for compiling that this system lacks. */
export function toolsMissing() {
  return tools.filter((one) => !one.has()).map((one) => one.package);
}

export function isBindingCompiled() {
  return existsSync('node_modules/pkcs11js/build/Release/pkcs11.node');
}

/** @returns whether the packages that include their machine code work. */
export function prepareModules(say) {
  const result = rebuild(ownScripts);
  if (result.status !== 0) say(lastLines(result));
  return result.status === 0;
}

/** Compiles the binding if necessary. Without it, everything works except HSMs. */
export function compileBinding(say) {
  if (isBindingCompiled()) return;
  const missing = toolsMissing();
  if (missing.length > 0) {
    say(`no HSM can be used: its binding is compiled here, which takes ${missing.join(', ')}`);
    return;
  }
  say('compiling the PKCS#11 binding');
  const result = rebuild(['pkcs11js']);
  if (isBindingCompiled()) {
    // The headers are a third of the package, and only needed to compile.
    rmSync(join(ownNode, 'include'), { recursive: true, force: true });
    return;
  }
  say(lastLines(result));
  say('no HSM can be used: the PKCS#11 binding does not compile');
}

/** Compiles LevelDB if necessary. Without that, a node works, but is much slower with millions of secrets. */
export async function improveLevelDb(say) {
  if (!isLevelDbDue()) return;
  const isSlower = 'so nodes with millions of secrets are slower';
  if (toolsMissing().includes('g++'))
    return say(`LevelDB is not compiled without g++, ${isSlower}`);
  say('compiling LevelDB');
  try {
    await compileLevelDb();
  } catch (error) {
    say(lastLines({ stdout: '', stderr: error.message }));
    say(`LevelDB does not compile, ${isSlower}`);
  }
}

function rebuild(packages) {
  // Node's headers are already installed, so npm need not download them. The binding works with every release of Node.
  const nodedir = [dirname(dirname(process.execPath)), ownNode].find((prefix) =>
    existsSync(join(prefix, 'include/node/node_api.h')),
  );
  const headers = nodedir === undefined ? {} : { npm_config_nodedir: nodedir };
  const args = ['rebuild', '--ignore-scripts=false', '--loglevel=error', ...packages];
  return spawnSync('npm', args, { encoding: 'utf8', env: { ...headers, ...process.env } });
}

function lastLines({ stdout, stderr }) {
  return `${stdout}${stderr}`.trim().split('\n').slice(-SAID_LINES).join('\n');
}
