// The Debian packages that each command needs. Servers are unpacked, so that they never become services of this
// machine. Tools are installed as root, and unpacked for other users.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname } from 'node:path';
import { libraryPaths, MULTIARCH, UNPACKED, unpackPackages } from './debian-packages.mjs';
import { isBindingCompiled, toolsMissing } from './native-modules.mjs';

const LIB = `/usr/lib/${MULTIARCH}`;
const PYTHON_LIB = '/usr/lib/python3/dist-packages';

// A package is needed if one of its files is missing. `*` stands for a version.
const kind =
  (mayInstall, mayUnpack) =>
  (name, ...files) => ({ name, files, mayInstall, mayUnpack });
const tool = kind(true, true);
/** It is a service, or depends on one. */
const server = kind(false, true);
/** It only works at its usual path. */
const fixed = kind(true, false);

const postgres = [
  server('postgresql', '/usr/lib/postgresql/*/bin/initdb', '/usr/lib/postgresql/*/bin/pg_ctl'),
  tool('postgresql-client', '/usr/lib/postgresql/*/bin/psql'),
];
// Tests simulate broken devices and disks with small libraries that they compile.
const compiler = [fixed('gcc', '/usr/bin/cc'), fixed('libc6-dev', '/usr/include/stdio.h')];
const python = tool('python3', '/usr/bin/python3');

const chaos = [
  ...compiler,
  ...postgres,
  fixed('p11-kit', '/usr/bin/p11-kit'),
  fixed('p11-kit-modules', `${LIB}/pkcs11/p11-kit-client.so`),
  // Simulated network faults have rules of their own, in namespaces that the test creates.
  fixed('iptables', '/usr/sbin/iptables'),
  fixed('iproute2', '/usr/bin/ip'),
];

/** By the flag of `setup.mjs` that asks for them. */
const PACKAGES = {
  // It holds the root key of the local cluster.
  system: [tool('softhsm2', '/usr/bin/softhsm2-util')],
  test: [
    ...compiler,
    tool('openssl', '/usr/bin/openssl'),
    tool('curl', '/usr/bin/curl'),
    // It opens exported archives, as their users do.
    tool('age', '/usr/bin/age', '/usr/bin/age-keygen'),
    tool('openssh-client', '/usr/bin/ssh', '/usr/bin/ssh-keygen'),
  ],
  chaos,
  // HashiCorp Vault runs in a network namespace, and is compared on a database.
  vault: [...postgres, fixed('iproute2', '/usr/bin/ip')],
  bench: [...postgres, python, server('etcd-server', '/usr/bin/etcd'), tool('wrk', '/usr/bin/wrk')],
  long: [
    ...chaos,
    // debootstrap downloads with it.
    tool('wget', '/usr/bin/wget'),
    python,
    // Its token is a service of the whole machine, with a group and folders that are compiled in.
    fixed('opencryptoki', '/usr/sbin/pkcsslotd'),
    tool('opensc', '/usr/bin/pkcs11-tool'),
    // It contains the spy that counts how often a PIN is presented.
    tool('opensc-pkcs11', `${LIB}/pkcs11/pkcs11-spy.so`),
    // A software TPM, with the manager that the kernel is to a real one.
    server('swtpm', '/usr/bin/swtpm'),
    server('tpm2-abrmd', '/usr/sbin/tpm2-abrmd'),
    server('libtss2-tcti-tabrmd0', `${LIB}/libtss2-tcti-tabrmd.so.0`),
    server('libtpm2-pkcs11-1', `${LIB}/pkcs11/libtpm2_pkcs11.so`),
    server('dbus-daemon', '/usr/bin/dbus-daemon'),
    tool('libnss3', `${LIB}/libsoftokn3.so`),
    // A whole S3 store, in one process on loopback.
    server('python3-swift', `${PYTHON_LIB}/swift`),
    // A gRPC client in another language.
    tool('python3-grpcio', `${PYTHON_LIB}/grpc`),
    tool('python3-pip', `${PYTHON_LIB}/pip`),
    // Most programs that use Vault's API are written with it, or call curl.
    tool('python3-hvac', `${PYTHON_LIB}/hvac`),
    // The example that reads backups without Strongroom decrypts with these.
    tool('python3-nacl', `${PYTHON_LIB}/nacl`),
    tool('python3-cryptography', `${PYTHON_LIB}/cryptography`),
    // Programs with a broker run in its sandbox, and these use the broker.
    tool('bubblewrap', '/usr/bin/bwrap'),
    tool('python3-requests', `${PYTHON_LIB}/requests`),
    tool('ansible', '/usr/bin/ansible-playbook'),
    tool('jq', '/usr/bin/jq'),
    // Most web servers get their certificates by ACME with it.
    server('certbot', '/usr/bin/certbot'),
    // The vault orders certificates from this ACME server, and proves its names in this DNS server.
    server('pebble', '/usr/bin/pebble'),
    server('knot', '/usr/sbin/knotd'),
    // Two clients for SCEP, with which devices get certificates.
    server('certmonger', '/usr/lib/certmonger/scep-submit'),
    fixed('strongswan-pki', '/usr/bin/pki'),
    fixed('libstrongswan-standard-plugins', '/usr/lib/ipsec/plugins/libstrongswan-openssl.so'),
    fixed('libstrongswan-extra-plugins', '/usr/lib/ipsec/plugins/libstrongswan-curl.so'),
    server('openssh-server', '/usr/sbin/sshd'),
    server('nginx', '/usr/sbin/nginx'),
    server('slapd', '/usr/sbin/slapd'),
    // A domain controller that speaks Active Directory's LDAP, and the files from which it creates its domain.
    server('samba-ad-dc', '/usr/sbin/samba'),
    server('samba-ad-provision', '/usr/share/samba/setup/provision.ldif'),
    // The vault creates logins in these.
    server('mariadb-server', '/usr/sbin/mariadbd', '/usr/bin/mariadb'),
    server(
      'mariadb-plugin-hashicorp-key-management',
      '/usr/lib/mysql/plugin/hashicorp_key_management.so',
    ),
    server('redis-server', '/usr/bin/redis-server'),
    server('rabbitmq-server', '/usr/lib/rabbitmq/bin/rabbitmq-server'),
    server('prometheus', '/usr/bin/prometheus', '/usr/bin/promtool'),
    server('prometheus-alertmanager', '/usr/bin/prometheus-alertmanager', '/usr/bin/amtool'),
    // People write the Kubernetes objects for their pods' secrets with it.
    tool('kubernetes-client', '/usr/bin/kubectl'),
    // It depends on D-Bus. Ubuntu only has it as a snap, so there the tests use an installed Chrome or are skipped.
    server('chromium-headless-shell', '/usr/lib/chromium/chromium-headless-shell'),
  ],
};

const isRoot = process.getuid?.() === 0;
const hasApt = () => spawnSync('apt-get', ['--version']).status === 0;

/**
 * Installs the missing tools as root. Never fails, because the tests that need a missing one are skipped.
 * @param purposes keys of `PACKAGES`.
 */
export function installTools(purposes, say) {
  const tools = missingFor(purposes).filter((one) => one.mayInstall);
  const names = [...new Set([...namesOf(tools), ...compilerMissing()])];
  if (names.length === 0 || !isRoot || !hasApt()) return;
  say(`installing ${names.join(', ')} from the system's packages (once)`);
  spawnSync('apt-get', ['update', '-qq'], { stdio: 'ignore' });
  tryTogether(names, install, say);
}

/** Unpacks what is still missing, and reports the rest. It must follow npm, which empties `node_modules/`. */
export function unpackMissing(purposes, say) {
  const names = namesOf(missingFor(purposes).filter((one) => one.mayUnpack));
  if (names.length > 0 && hasApt()) {
    say(`unpacking ${names.join(', ')} into ${createFolder()} (once)`);
    tryTogether(names, unpackPackages, say);
  }
  if (existsSync(UNPACKED)) addCommands(packagesFor(purposes));
  const missing = [...new Set([...namesOf(missingFor(purposes)), ...compilerMissing()])];
  if (missing.length === 0) return;
  const remedy = hasApt()
    ? `sudo apt-get install ${missing.join(' ')}`
    : `install what Debian calls ${missing.join(', ')}`;
  say(`some programs are missing, so tests that need them are skipped; to have them: ${remedy}`);
}

const packagesFor = (purposes) => purposes.flatMap((purpose) => PACKAGES[purpose] ?? []);
const namesOf = (packages) => [...new Set(packages.map(({ name }) => name))];
const compilerMissing = () => (isBindingCompiled() ? [] : toolsMissing());
const isProgram = (file) => /\/s?bin\/|\/chromium-headless-shell$/.test(file);

function missingFor(purposes) {
  // Other systems have their programs in other folders.
  const folders = (process.env.PATH ?? '').split(':').filter((one) => !/node_modules/.test(one));
  const isInPath = (file) =>
    !hasApt() && isProgram(file) && folders.some((one) => existsSync(`${one}/${basename(file)}`));
  const has = (file) => find('', file) || find(UNPACKED, file) || isInPath(file);
  return packagesFor(purposes).filter(({ files }) => !files.every(has));
}

/** @returns the path of the file within `root`, or undefined. */
function find(root, file) {
  const [before, after] = file.split('*');
  if (!existsSync(root + before)) return undefined;
  if (after === undefined) return file;
  const paths = readdirSync(root + before).map((version) => before + version + after);
  return paths.findLast((path) => existsSync(root + path));
}

/** If this system lacks one package, the others still arrive. */
function tryTogether(names, get, say) {
  try {
    get(names);
  } catch (error) {
    if (names.length > 1) for (const name of names) tryTogether([name], get, say);
    else say(`could not get ${names[0]}: ${error.message.trim().split('\n').at(-1)}`);
  }
}

/** Root runs servers as `nobody`. If that user cannot enter the checkout, the folder is a link to one that it can. */
function createFolder() {
  const nobody = { uid: 65_534, gid: 65_534 };
  if (existsSync(UNPACKED)) return realpathSync(UNPACKED);
  if (!isRoot || spawnSync('/bin/ls', [dirname(UNPACKED)], nobody).status === 0) return UNPACKED;
  const name = createHash('sha256').update(UNPACKED).digest('hex').slice(0, 12);
  const folder = `/var/cache/strongroom-tests-${name}`;
  mkdirSync(folder, { recursive: true });
  rmSync(UNPACKED, { force: true });
  symlinkSync(folder, UNPACKED);
  return folder;
}

/**
 * Writes a script for each program that starts it with its libraries. Those of unpacked programs are linked to where
 * npm's scripts find them. The scripts have no absolute path of the checkout, so it can be moved.
 */
function addCommands(packages) {
  const variables = Object.entries(libraryPaths('$root')).map(
    ([name, to]) => `${name}="\${${name}:+$${name}:}${to}"`,
  );
  mkdirSync(`${UNPACKED}/commands`, { recursive: true });
  for (const file of packages.flatMap(({ files }) => files).filter(isProgram)) {
    const [own, system] = [find(UNPACKED, file), find('', file)];
    const name = basename(file);
    const [script, link] = [`${UNPACKED}/commands/${name}`, `node_modules/.bin/${name}`];
    if (own === undefined && system === undefined) continue;
    const lines = [
      '#!/bin/sh',
      'root=$(/usr/bin/readlink -f "$0"); root=${root%/commands/*}',
      `export ${variables.join(' ')}`,
      // Chromium does not start without fonts.
      '[ -d /etc/fonts ] || export FONTCONFIG_PATH="$root/etc/fonts" XDG_DATA_HOME="$root/usr/share"',
      `exec "${own === undefined ? system : `$root${own}`}" "$@"\n`,
    ];
    if (!existsSync(script)) writeFileSync(script, lines.join('\n'), { mode: 0o755 });
    if (own === undefined || existsSync(link)) continue;
    rmSync(link, { force: true });
    symlinkSync(`../.debian/commands/${name}`, link);
  }
}

/** While this file exists and returns 101, packages don't start their servers. */
const POLICY = '/usr/sbin/policy-rc.d';

function install(names) {
  const isOwn = !existsSync(POLICY);
  if (isOwn) writeFileSync(POLICY, '#!/bin/sh\nexit 101\n', { mode: 0o755 });
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
  const args = ['install', '-y', '-qq', '--no-install-recommends', ...names];
  const { status, stderr } = spawnSync('apt-get', args, {
    stdio: ['ignore', 'ignore', 'pipe'],
    env,
  });
  if (isOwn) rmSync(POLICY);
  if (status !== 0) throw new Error(String(stderr));
  if (!names.includes('opencryptoki')) return;
  // Its package has enabled its daemon for the next boot.
  spawnSync('deb-systemd-helper', ['disable', 'pkcsslotd.service'], {
    env: { ...env, DPKG_MAINTSCRIPT_PACKAGE: 'opencryptoki' },
  });
  spawnSync('update-rc.d', ['pkcsslotd', 'disable']);
}
