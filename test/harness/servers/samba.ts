import { randomInt } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { Client } from 'ldapts';
import { requirement } from '../requirements.ts';
import { atUsualPaths, hasUsualPath } from '../system-files.ts';
import { ended, ServerFolder, serverIdentity, untilAnswering } from './own-server.ts';

const SERVER = '/usr/sbin/samba';
const REALM = 'CORP.EXAMPLE';

export const hasDomainController = requirement(
  'a domain controller',
  process.getuid?.() === 0 && hasUsualPath(SERVER),
  'install samba-ad-dc and samba-ad-provision, and run the tests as root',
);

export interface DomainController extends AsyncDisposable {
  /** Without TLS, but clients can switch to it (StartTLS). */
  readonly url: string;
  /** With TLS from the first byte. */
  readonly secureUrl: string;
  readonly ca: string;
  readonly domain: string;
  /** The base of the whole domain. */
  readonly base: string;
  /** A connection as the administrator. */
  readonly admin: Client;
  readonly password: string;
}

/**
 * A real domain controller, which speaks LDAP like Active Directory. Creating its domain takes about 10 s of
 * processor time. Its ports are fixed, so it has a loopback address of its own.
 */
export async function startDomainController(): Promise<DomainController> {
  // Only root can use these ports.
  const folder = new ServerFolder('samba', 0);
  const address = `127.${randomInt(1, 255)}.${randomInt(256)}.${randomInt(1, 255)}`;
  const identity = await serverIdentity(address);
  const files = folder.writeIdentity(identity);
  const settings = [
    '[global]',
    `realm = ${REALM}`,
    'workgroup = CORP',
    'netbios name = DC',
    'server role = active directory domain controller',
    // No file, name or Kerberos service.
    'server services = ldap',
    `interfaces = ${address}/8`,
    'bind interfaces only = yes',
    ...['private', 'ncalrpc', 'binddns'].map((one) => `${one} dir = ${folder.file(one)}`),
    ...['state', 'cache', 'lock', 'pid'].map((one) => `${one} directory = ${folder.file(one)}`),
    `log file = ${folder.file('log')}`,
    // Some disks don't support file attributes.
    `posix:eadb = ${folder.file('attributes.tdb')}`,
    `tls cafile = ${files.ca}`,
    `tls certfile = ${files.certificate}`,
    `tls keyfile = ${files.privateKey}`,
    ...['sysvol', 'netlogon'].flatMap((one) => [`[${one}]`, `path = ${folder.file(one)}`]),
  ];
  writeFileSync(folder.file('smb.conf'), `${settings.join('\n')}\n`);
  const password = 'First-root-password';
  const configuration = `--configfile=${folder.file('smb.conf')}`;
  folder.run(
    ...atUsualPaths(SERVER, 'samba-tool', [
      'domain',
      'provision',
      configuration,
      `--realm=${REALM}`,
      '--domain=CORP',
      '--host-name=dc',
      `--host-ip=${address}`,
      `--adminpass=${password}`,
      '--dns-backend=NONE',
      '--server-role=dc',
      '--quiet',
    ]),
  );
  const child = folder.spawn(
    ...atUsualPaths(SERVER, SERVER, [
      '--foreground',
      '--no-process-group',
      '--model=single',
      configuration,
    ]),
  );
  const secureUrl = `ldaps://${address}`;
  const admin = await untilAnswering(child, async () => {
    const client = new Client({
      url: secureUrl,
      tlsOptions: { ca: identity.ca },
      timeout: 120_000,
    });
    await client.bind('administrator@corp.example', password);
    return client;
  });
  return {
    url: `ldap://${address}`,
    secureUrl,
    ca: identity.ca,
    domain: 'corp.example',
    base: 'DC=corp,DC=example',
    admin,
    password,
    async [Symbol.asyncDispose]() {
      await admin.unbind();
      await ended(child, 'SIGKILL');
      folder[Symbol.dispose]();
    },
  };
}
