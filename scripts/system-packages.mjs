// The system packages that set-up installs with apt-get, if this user may.
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isBindingCompiled, toolsMissing } from './native-modules.mjs';

const libraries = { x64: '/usr/lib/x86_64-linux-gnu', arm64: '/usr/lib/aarch64-linux-gnu' };
const libraryFolder = libraries[process.arch] ?? '/usr/lib';
const hasLibrary = (name) => existsSync(`${libraryFolder}/${name}`);

const softHsmModules = [
  '/usr/lib/softhsm/libsofthsm2.so',
  `${libraryFolder}/softhsm/libsofthsm2.so`,
  '/usr/local/lib/softhsm/libsofthsm2.so',
];

const hasPythonModule = (name) =>
  spawnSync('/usr/bin/python3', ['-c', `import ${name}`]).status === 0;

const runs = (program) => spawnSync(program, ['--version']).status === 0;

const hasStrongswan = (plugin) => existsSync(`/usr/lib/ipsec/plugins/libstrongswan-${plugin}.so`);

const forTests = [
  { package: 'opencryptoki', has: () => existsSync('/usr/sbin/pkcsslotd') },
  { package: 'opensc', has: () => existsSync('/usr/bin/pkcs11-tool') },
  // It contains the spy that counts how often a PIN is presented.
  { package: 'opensc-pkcs11', has: () => hasLibrary('pkcs11/pkcs11-spy.so') },
  { package: 'p11-kit', has: () => existsSync('/usr/bin/p11-kit') },
  { package: 'p11-kit-modules', has: () => hasLibrary('pkcs11/p11-kit-client.so') },
  // Tests simulate broken devices and disks with small libraries that they compile.
  { package: 'gcc', has: () => runs('cc') },
  { package: 'libc6-dev', has: () => existsSync('/usr/include/stdio.h') },
  // A software TPM, with the manager that the kernel is to a real one.
  { package: 'swtpm', has: () => existsSync('/usr/bin/swtpm') },
  { package: 'tpm2-abrmd', has: () => existsSync('/usr/sbin/tpm2-abrmd') },
  { package: 'libtss2-tcti-tabrmd0', has: () => hasLibrary('libtss2-tcti-tabrmd.so.0') },
  { package: 'libtpm2-pkcs11-1', has: () => hasLibrary('pkcs11/libtpm2_pkcs11.so') },
  { package: 'dbus-daemon', has: () => existsSync('/usr/bin/dbus-daemon') },
  { package: 'libnss3', has: () => hasLibrary('libsoftokn3.so') },
  // A whole S3 store, in one process on loopback.
  { package: 'python3-swift', has: () => hasPythonModule('swift.proxy.server') },
  // A gRPC client in another language.
  { package: 'python3-grpcio', has: () => hasPythonModule('grpc') },
  { package: 'python3-pip', has: () => hasPythonModule('pip') },
  // Most programs that use Vault's API are written with it, or call curl.
  { package: 'python3-hvac', has: () => hasPythonModule('hvac') },
  // Programs with a broker run in its sandbox, and these use the broker.
  { package: 'bubblewrap', has: () => runs('bwrap') },
  { package: 'python3-requests', has: () => hasPythonModule('requests') },
  { package: 'ansible', has: () => runs('ansible-playbook') },
  { package: 'curl', has: () => runs('curl') },
  { package: 'jq', has: () => runs('jq') },
  // Its responder reports revoked certificates, like that of a company.
  { package: 'openssl', has: () => existsSync('/usr/bin/openssl') },
  // Most web servers get their certificates by ACME with it.
  { package: 'certbot', has: () => runs('certbot') },
  // Two clients for SCEP, with which devices get certificates.
  { package: 'certmonger', has: () => existsSync('/usr/lib/certmonger/scep-submit') },
  { package: 'strongswan-pki', has: () => existsSync('/usr/bin/pki') },
  { package: 'libstrongswan-standard-plugins', has: () => hasStrongswan('openssl') },
  { package: 'libstrongswan-extra-plugins', has: () => hasStrongswan('curl') },
  // It logs in with certificates. Its server is taken out of its package below.
  { package: 'openssh-client', has: () => existsSync('/usr/bin/ssh-keygen') },
  { package: 'libwrap0', has: () => hasLibrary('libwrap.so.0') },
  // The directory for LDAP logins.
  { package: 'slapd', has: () => existsSync('/usr/sbin/slapd') },
  // A domain controller that speaks Active Directory's LDAP, and the tool that creates its domain.
  { package: 'samba-ad-dc', has: () => existsSync('/usr/sbin/samba') },
  { package: 'samba-ad-provision', has: () => existsSync('/usr/share/samba/setup/provision.ldif') },
  // Databases and a broker, in which the vault creates logins. Only their tests start them.
  { package: 'postgresql', has: () => existsSync('/usr/lib/postgresql') },
  { package: 'mariadb-server', has: () => existsSync('/usr/sbin/mariadbd') },
  { package: 'redis-server', has: () => runs('redis-server') },
  { package: 'rabbitmq-server', has: () => existsSync('/usr/lib/rabbitmq/bin/rabbitmq-server') },
  // It notifies people of alerts.
  { package: 'prometheus-alertmanager', has: () => runs('prometheus-alertmanager') },
  // People write the Kubernetes objects for their pods' secrets with it.
  { package: 'kubernetes-client', has: () => hasKubectl() },
  // Simulated network faults have rules of their own, in namespaces that the test creates.
  { package: 'iptables', has: () => runs('iptables') || existsSync('/usr/sbin/iptables') },
  // Reports are tested in a browser, where people read them.
  { package: 'chromium', has: () => hasBrowser() || isUbuntu() },
];

const hasKubectl = () => spawnSync('kubectl', ['version', '--client']).status === 0;

const hasBrowser = () => ['chromium', 'chromium-browser', 'google-chrome'].some(runs);

/** Ubuntu only has Chromium as a snap, which can't read the files of a test. */
const isUbuntu = () =>
  existsSync('/etc/os-release') && /^ID=ubuntu$/m.test(readFileSync('/etc/os-release', 'utf8'));

/** SoftHSM holds the root key of the local cluster. The binding for HSMs is compiled. */
function wanted(withTests, withBenchmarks) {
  return [
    { package: 'softhsm2', has: () => softHsmModules.some(existsSync) },
    ...(withTests ? forTests : []),
    ...(withBenchmarks ? [{ package: 'wrk', has: () => existsSync('/usr/bin/wrk') }] : []),
  ]
    .filter((one) => !one.has())
    .map((one) => one.package)
    .concat(isBindingCompiled() ? [] : toolsMissing());
}

/**
 * Installs missing packages, or reports which are missing and what won't work. Never fails, because all of
 * them are optional.
 */
export function installSystemPackages({ withTests, withBenchmarks }, say) {
  if (withTests && isUbuntu() && !hasBrowser()) {
    say(
      'Ubuntu has no package of Chromium: the test that looks at reports in a browser is skipped',
    );
  }
  const missing = wanted(withTests, withBenchmarks);
  if (missing.length === 0) return;
  const hasApt = spawnSync('apt-get', ['--version']).status === 0;
  if (!hasApt || process.getuid?.() !== 0) {
    say(`not installed, and not mine to install here: ${missing.join(', ')}`);
    say('without them the local cluster uses its embedded development seal, and tests of HSMs are');
    say(
      hasApt
        ? `skipped; to have them: sudo apt-get install ${missing.join(' ')}`
        : "skipped; install them, or what they are called here, with the system's package manager",
    );
    return;
  }
  say(`installing ${missing.join(', ')} from the system's packages (once)`);
  if (install(missing).status === 0) return;
  spawnSync('apt-get', ['update', '-qq'], { stdio: 'ignore' });
  if (install(missing).status === 0) return;
  // If this system lacks one package, the others are still installed.
  for (const one of missing) {
    const { status, stderr } = install([one]);
    if (status !== 0) say(`could not install ${one}: ${String(stderr).trim().split('\n').at(-1)}`);
  }
}

/** Programs that are extracted from their packages, because installing those would start a server on this machine. */
const programs = {
  promtool: {
    package: 'prometheus',
    besides: ['prometheus'],
    without: 'tests of alert rules and dashboards are skipped',
  },
  etcd: { package: 'etcd-server', without: 'there is nothing to measure against' },
  sshd: {
    package: 'openssh-server',
    folder: 'usr/sbin',
    without: 'the test of logins by certificates is skipped',
  },
  nginx: {
    package: 'nginx',
    folder: 'usr/sbin',
    without: 'the test of a node behind it is skipped',
  },
};

/** @param name a key of `programs`. It is extracted to where npm's scripts find it, with the files in `besides`. */
export function fetchProgram(name, say) {
  const { package: from, folder: at = 'usr/bin', besides = [], without } = programs[name];
  const all = [name, ...besides];
  const targetOf = (one) => `node_modules/.bin/${one}`;
  if (all.every((one) => runs(one) || existsSync(targetOf(one)))) return;
  const folder = mkdtempSync(join(tmpdir(), 'strongroom-program-'));
  const run = (command, ...args) =>
    spawnSync(command, args, { cwd: folder, stdio: 'ignore' }).status === 0;
  const files = all.map((one) => `./${at}/${one}`).join(' ');
  const isThere =
    run('apt-get', 'download', from) &&
    run('sh', '-c', `dpkg-deb --fsys-tarfile *.deb | tar -x ${files}`);
  if (isThere) for (const one of all) cpSync(join(folder, at, one), targetOf(one));
  else say(`${name} is not there, so ${without}; in Debian it is in the package ${from}`);
  rmSync(folder, { recursive: true });
}

/** While this file exists and returns 101, packages don't start their servers. */
const POLICY = '/usr/sbin/policy-rc.d';

function install(packages) {
  // Without this, the package would create a default directory.
  if (packages.includes('slapd'))
    spawnSync('debconf-set-selections', { input: 'slapd slapd/no_configuration boolean true\n' });
  const isOwn = !existsSync(POLICY);
  if (isOwn) writeFileSync(POLICY, '#!/bin/sh\nexit 101\n', { mode: 0o755 });
  try {
    return spawnSync('apt-get', ['install', '-y', '-qq', '--no-install-recommends', ...packages], {
      stdio: ['ignore', 'ignore', 'pipe'],
      env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
    });
  } finally {
    if (isOwn) rmSync(POLICY);
  }
}
