// Prepares a fresh clone: the system's packages, npm packages, Node itself, and the build. It does only what is
// missing, so that every npm script can start with it. It uses Node's own modules alone, because nothing else may be
// installed yet, and runs on every release of Node from 20.15.
//
//   --test          also the npm packages of tests and checks
//   --add           keeps the npm packages that npm has just installed
//   --system        SoftHSM and a compiler; with --test, also the programs that short tests need
//   --long          with --system, also the programs and servers that slow and long tests need
//   --chaos         with --system, also those that chaos scenarios need
//   --bench         with --system, also those that benchmarks need
//   --vault         with --system, also HashiCorp Vault, which --long includes
//   --kmip          with --system, also PyKMIP and MongoDB's client-side encryption
//   -- COMMAND      the command that follows; if it only asks for help, --system is ignored
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { isCurrent, markCurrent } from './build-inputs.mjs';
import { installFromConda } from './conda-packages.mjs';
import { compileNativeCode, prepareModules } from './native-modules.mjs';
import { installTools, unpackMissing } from './system-packages.mjs';

const say = (text) => process.stderr.write(`strongroom: ${text}\n`);

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
if (major < 20 || (major === 20 && minor < 15)) {
  say(`Node ${process.versions.node} is too old, Strongroom needs 20.15 or newer`);
  process.exit(1);
}

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
const end = process.argv.includes('--') ? process.argv.indexOf('--') : process.argv.length;
const purposes = process.argv.slice(2, end).map((flag) => flag.slice('--'.length));
// Only one benchmark and one search need Vault, which is large.
if (purposes.includes('bench') && process.argv.includes('hashicorp')) purposes.push('vault');
if (purposes.includes('bench') && process.argv.includes('kmip')) purposes.push('kmip');
if (purposes.includes('chaos') && process.argv.includes('lifetimes'))
  purposes.push('vault', 'kubernetes');
const isHelp = process.argv.slice(2).some((word) => ['--help', '-h', 'help'].includes(word));
const isTest = purposes.includes('test');
const isSystem = purposes.includes('system') && !isHelp;
// npm and apt both wait for downloads, so npm works in the background. Compiling needs both.
const installing = installPackages();
if (isSystem) installTools(purposes, say);
await installing;
// A release has a compiler of its own.
if (!purposes.includes('no-native-code')) await compileNativeCode(say);
const isLong = isSystem && purposes.includes('long');
if (isLong) {
  void installOldestNode();
  installFromConda('.mongodb', ['mongodb'], say);
  installFromConda('.vault-clients', ['opentofu=1.11', 'cosign=3.0'], say);
}
if (isLong && process.env.STRONGROOM_TEST_SUITE !== 'essential')
  installFromConda('.terraform', ['terraform=1.15', 'terraform-provider-vault=5.9.0'], say);
const isKmip = isSystem && purposes.includes('kmip');
const needsGo =
  isLong || isKmip || (isSystem && purposes.includes('bench') && purposes.includes('vault'));
if (needsGo && spawnSync('go', ['version']).status !== 0)
  installFromConda('.go', ['go-nocgo'], say);
if (isLong || (isSystem && purposes.includes('kubernetes'))) installKubernetes();
if (isLong || (isSystem && purposes.includes('vault'))) installVault();
if (isSystem) unpackMissing(purposes, say);
if (isLong) {
  // A server that answers like AWS.
  installFromPypi('.moto', 'moto.server', ['moto==5.2.1', 'flask', 'flask-cors']);
  installFromPypi('.grpc-python', 'grpc_tools.protoc', ['-r', 'examples/python/requirements.txt']);
}
if (isKmip)
  installFromPypi('.kmip-python', 'kmip, pymongocrypt', [
    '-r',
    'test/harness/kmip-clients/requirements.txt',
  ]);
if (isLong) run('scripts/provider-models.mjs');
// A file that is saved during the build may not be in it.
const startedAt = new Date();
if (!isCurrent('dist')) {
  say('building');
  run('scripts/generate-wire.mjs');
  run('scripts/build.mjs');
  markCurrent('dist', startedAt);
}
// A copy of the sources may lack this folder.
if (existsSync('chaos') && !isCurrent('dist-chaos')) {
  say('building the chaos suite');
  run('scripts/build.mjs', '--chaos');
  markCurrent('dist-chaos', startedAt);
}

/** Ignores the project's own version, because installing again would also delete the servers in `node_modules/`. */
function lockDigest() {
  const ownVersion = /(?<="name": "strongroom",\s+"version": ")[^"]+/g;
  // Any constant would do. With this one, the stamps of existing checkouts stay valid.
  const lock = readFileSync('package-lock.json', 'utf8').replace(ownVersion, '0.2.0');
  return createHash('sha256').update(lock).digest('hex');
}

async function installPackages() {
  const lock = lockDigest();
  const stamp = 'node_modules/.strongroom-lock';
  const [present, presentTests] = existsSync(stamp) ? readFileSync(stamp, 'utf8').split(' ') : [];
  // If packages for tests were installed before, they stay.
  const withTests = isTest || presentTests !== undefined;
  if (present === lock && withTests === (presentTests !== undefined)) return;
  say(`installing npm packages (${withTests ? 'about a minute' : 'half a minute'}, once)`);
  const flags = [
    // `.npmrc` leaves the workspaces out, for installations of the client from git.
    '--workspaces',
    ...(withTests ? [] : ['--workspace=runtime']),
    '--include-workspace-root',
    '--include=dev',
    '--ignore-scripts',
    '--no-audit',
    '--no-fund',
    '--loglevel=error',
  ];
  // `npm ci` fails if a registry lacks the optional packages of other platforms. `npm install` then installs
  // the same versions, because they are in the lock file.
  const isInstalled = !purposes.includes('add') && (await npmSucceeds(['ci', ...flags]));
  if (!isInstalled) runCommand('npm', ['install', '--no-save', ...flags]);
  if (!prepareModules(say)) {
    say('failed: npm rebuild, which prepares the packages with machine code');
    process.exit(1);
  }
  writeFileSync(stamp, withTests ? `${lock} with-tests` : lock);
}

/** Tests run the client library on the oldest Node that a program may have. */
async function installOldestNode() {
  const folder = 'node_modules/.oldest-node';
  if (existsSync(`${folder}/node_modules/.bin/node`)) return;
  const name = `node-${process.platform}-${process.arch}@20.15.0`;
  const flags = ['--prefix', folder, '--ignore-scripts', '--no-audit', '--no-fund'];
  if (!(await npmSucceeds(['install', ...flags, name])))
    say(`${name} is not available, so its test is skipped`);
}

function npmSucceeds(args) {
  const npm = spawn('npm', args, { stdio: 'ignore' });
  // If npm itself is missing, `close` follows.
  npm.once('error', () => {});
  return new Promise((resolve) => npm.once('close', (status) => resolve(status === 0)));
}

/** Kubernetes' own servers, and Helm. Only tests start them. */
function installKubernetes() {
  const packages = ['kubernetes-server', 'kubernetes-client', 'kubernetes-helm', 'etcd'];
  installFromConda('.kubernetes', packages, say);
}

/** Only tests, comparisons and benchmarks start it. No release contains it. */
function installVault() {
  for (const version of ['2.0.1', '1.19.0'])
    installFromConda(`.vault-${version}`, [`vault=${version}`], say);
}

/** Installs packages of PyPI into a folder of `node_modules/`, unless Python finds the module. */
function installFromPypi(name, module, packages) {
  const folder = `node_modules/${name}`;
  const env = { ...process.env, PYTHONPATH: folder };
  if (spawnSync('python3', ['-c', `import ${module}`], { env }).status === 0) return;
  say(`installing ${module} from PyPI for tests (once)`);
  const flags = ['--quiet', '--disable-pip-version-check', '--root-user-action=ignore'];
  const pip = ['-m', 'pip', 'install', ...flags, '--target', folder, ...packages];
  if (spawnSync('python3', pip, { stdio: 'ignore' }).status !== 0)
    say(`${module} is not available, so the tests that need it are skipped`);
}

function run(script, ...args) {
  runCommand(process.execPath, [script, ...args]);
}

function runCommand(command, args) {
  try {
    execFileSync(command, args, { stdio: ['ignore', 2, 2] });
  } catch {
    say(`failed: ${command} ${args.join(' ')}`);
    process.exit(1);
  }
}
