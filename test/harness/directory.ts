import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from 'ldapts';
import { freePort } from './free-port.ts';
import { requirement } from './requirements.ts';
import { systemFile, systemProgram } from './system-files.ts';
import { type TestIdentity, testIdentity } from './tls.ts';

const SLAPD = systemProgram('/usr/sbin/slapd');
const ROOT = 'cn=admin,dc=shop,dc=example';
/** An account that may write everything, once it is created. */
const MANAGER = 'cn=vault,dc=shop,dc=example';

export const hasDirectory = requirement('an LDAP server', existsSync(SLAPD), 'install slapd');

export interface Directory extends AsyncDisposable {
  readonly url: string;
  /** With TLS from the first byte. */
  readonly secureUrl: string;
  readonly ca: string;
  readonly base: string;
  readonly root: string;
  readonly rootPassword: string;
  /** It isn't created yet, but may write everything. */
  readonly manager: string;
  /** A connection as the administrator. */
  readonly admin: Client;
}

/** A real OpenLDAP server on loopback, in a temporary folder. */
export async function startDirectory(given?: TestIdentity): Promise<Directory> {
  const identity = given ?? (await testIdentity());
  const folder = await mkdtemp(join(tmpdir(), 'strongroom-directory-'));
  const file = (name: string) => join(folder, name);
  const [port, securePort] = [await freePort(), await freePort()];
  await mkdir(file('db'));
  await writeFile(file('ca.pem'), identity.ca);
  await writeFile(file('cert.pem'), identity.certificate);
  await writeFile(file('key.pem'), identity.privateKey);
  const schemas = ['core', 'cosine', 'inetorgperson', 'nis'];
  const lines = [
    ...schemas.map((one) => `include ${systemFile(`/etc/ldap/schema/${one}.schema`)}`),
    // Attributes of Active Directory.
    "attributetype ( 1.2.840.113556.1.2.102 NAME 'memberOf' EQUALITY distinguishedNameMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.12 )",
    "attributetype ( 1.2.840.113556.1.4.656 NAME 'userPrincipalName' EQUALITY caseIgnoreMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.15 SINGLE-VALUE )",
    "attributetype ( 1.2.840.113556.1.4.90 NAME 'unicodePwd' SYNTAX 1.3.6.1.4.1.1466.115.121.1.40 SINGLE-VALUE )",
    // An attribute of 389 Directory Server.
    "attributetype ( 2.16.840.1.113730.3.1.610 NAME 'nsAccountLock' SYNTAX 1.3.6.1.4.1.1466.115.121.1.15 SINGLE-VALUE )",
    // Attributes of RACF.
    ...['racfPassword', 'racfPassPhrase', 'racfAttributes'].map(
      (name, at) =>
        `attributetype ( 1.1.2.${at + 1} NAME '${name}' SYNTAX 1.3.6.1.4.1.1466.115.121.1.15 )`,
    ),
    `modulepath ${systemFile('/usr/lib/ldap')}`,
    'moduleload back_mdb',
    'moduleload ppolicy',
    `TLSCACertificateFile ${file('ca.pem')}`,
    `TLSCertificateFile ${file('cert.pem')}`,
    `TLSCertificateKeyFile ${file('key.pem')}`,
    'database mdb',
    'suffix "dc=shop,dc=example"',
    `rootdn "${ROOT}"`,
    'rootpw admin',
    `directory ${file('db')}`,
    'dbnosync',
    'overlay ppolicy',
    `access to attrs=userPassword by dn.exact="${MANAGER}" write by anonymous auth by * none`,
    'access to dn.subtree="ou=public,dc=shop,dc=example" by * read',
    `access to * by dn.exact="${MANAGER}" write by users read by * none`,
  ];
  await writeFile(file('slapd.conf'), `${lines.join('\n')}\n`);
  const url = `ldap://127.0.0.1:${port}`;
  const secureUrl = `ldaps://127.0.0.1:${securePort}`;
  const child = spawn(SLAPD, ['-f', file('slapd.conf'), '-h', `${url} ${secureUrl}`, '-d', '0'], {
    stdio: 'ignore',
  });
  const ended = once(child, 'exit');
  const admin = await until(child, async () => {
    const client = new Client({ url, timeout: 120_000 });
    await client.bind(ROOT, 'admin');
    return client;
  });
  await admin.add('dc=shop,dc=example', { objectClass: ['dcObject', 'organization'], o: 'Shop' });
  return {
    url,
    secureUrl,
    ca: identity.ca,
    base: 'dc=shop,dc=example',
    root: ROOT,
    rootPassword: 'admin',
    manager: MANAGER,
    admin,
    async [Symbol.asyncDispose]() {
      await admin.unbind();
      child.kill();
      await ended;
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** Retries until it answers, or its process has ended. */
async function until<T>(child: { readonly exitCode: number | null }, ask: () => Promise<T>) {
  for (;;) {
    try {
      return await ask();
    } catch (error) {
      if (child.exitCode !== null) throw new Error('slapd has ended', { cause: error });
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }
}
