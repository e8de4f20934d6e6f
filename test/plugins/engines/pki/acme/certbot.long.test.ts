import { execFile, spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePortRow } from '../../../../../src/cli/local-cluster/index.ts';
import type { StrongroomClient } from '../../../../../src/client/index.ts';
import { TestCluster } from '../../../../harness/cluster.ts';
import { type DnsServer, startDnsServer } from '../../../../harness/dns-server.ts';
import { PYTHON } from '../../../../harness/python-modules.ts';
import { requirement } from '../../../../harness/requirements.ts';
import { systemFile } from '../../../../harness/system-files.ts';

const run = promisify(execFile);
const CERTBOT = systemFile('/usr/bin/certbot');
const hasCertbot = requirement('certbot', existsSync(CERTBOT), 'install certbot');

/** Tests Debian's unchanged certbot with nodes over TLS. */
describe.skipIf(!hasCertbot)('certbot', () => {
  let cluster: TestCluster;
  let client: StrongroomClient;
  let dns: DnsServer;
  let folder: string;
  let httpPort: number;
  let server: string;
  /** Adds the DNS records that certbot's hook requests. */
  const hook = createServer((asked, answer) => {
    const { searchParams } = new URL(asked.url ?? '', 'http://hook');
    const name = `_acme-challenge.${searchParams.get('domain')}`;
    const texts = dns.records.get(`TXT ${name}`) ?? [];
    dns.records.set(`TXT ${name}`, [...texts, searchParams.get('value') ?? '']);
    answer.end();
  });

  beforeAll(async () => {
    dns = await startDnsServer();
    dns.records.set('A www.example.com', ['127.0.0.1']);
    httpPort = await freePortRow(1);
    await new Promise<void>((resolve) => hook.listen(0, '127.0.0.1', resolve));
    const acme = { allowAddresses: ['127.0.0.0/8'], httpPort };
    cluster = await TestCluster.start({ voters: 2, replicas: ['west'], config: { acme } });
    client = await cluster.client();
    folder = join(cluster.folder, 'certbot');
    // A read replica, which forwards the requests that it can't answer.
    const mount = `https://${cluster.node(3).ready.apiAddress}/v1/pki`;
    server = `${mount}/acme/directory`;
    await client.call('namespace.mount', { path: 'pki', type: 'pki' });
    await client.call('pki.generateRoot', {
      mount: 'pki',
      exported: 'internal',
      commonName: 'Root',
      keyType: 'ec',
    });
    await client.call('pki.putCluster', { mount: 'pki', path: mount });
    await client.call('pki.putAcmeConfig', {
      mount: 'pki',
      enabled: true,
      dnsResolver: dns.address,
    });
  });
  afterAll(async () => {
    await client.close();
    await cluster[Symbol.asyncDispose]();
    await dns[Symbol.asyncDispose]();
    hook.close();
  });

  /**
   * @returns its output.
   * @throws Error if it fails.
   */
  async function certbot(command: string, ...args: readonly string[]): Promise<string> {
    const folders = ['config', 'work', 'logs'].flatMap((one) => [
      `--${one}-dir`,
      join(folder, one),
    ]);
    const child = spawn(PYTHON, [CERTBOT, command, '-n', ...folders, ...args], {
      env: { ...process.env, REQUESTS_CA_BUNDLE: cluster.caFile },
    });
    let said = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text: Buffer) => {
        said += text.toString();
      });
    const [status] = await once(child, 'close');
    if (status !== 0) throw new Error(said);
    return said;
  }
  const live = (name: string, file: string) => join(folder, 'config/live', name, file);
  const certificate = (name: string) => new X509Certificate(readFileSync(live(name, 'cert.pem')));
  const account = () => ['--server', server, '--agree-tos', '--register-unsafely-without-email'];

  it('gets, renews and revokes a certificate by its own web server', async () => {
    const port = ['--http-01-port', String(httpPort)];
    await certbot('certonly', '--standalone', ...port, ...account(), '-d', 'www.example.com');
    const first = certificate('www.example.com');
    expect(first.checkHost('www.example.com')).toBe('www.example.com');
    const chain = new X509Certificate(readFileSync(live('www.example.com', 'chain.pem')));
    expect(first.verify(chain.publicKey)).toBe(true);

    await certbot('renew', '--force-renewal', '--no-random-sleep-on-renew');
    const second = certificate('www.example.com');
    expect(second.serialNumber).not.toBe(first.serialNumber);

    const path = ['--cert-path', live('www.example.com', 'cert.pem')];
    await certbot('revoke', '--server', server, ...path, '--no-delete-after-revoke');
    const state = async (one: X509Certificate) => {
      const shown = await client.call('pki.getCertificate', {
        mount: 'pki',
        serial: one.serialNumber,
      });
      return Number(shown.revokedAtMs) > 0;
    };
    expect([await state(first), await state(second)]).toEqual([false, true]);

    const issuer = live('www.example.com', 'chain.pem');
    const files = ['-issuer', issuer, '-CAfile', issuer, ...path.with(0, '-cert')];
    const url = server.replace('acme/directory', 'ocsp');
    const { stdout } = await run('/usr/bin/openssl', ['ocsp', ...files, '-url', url]);
    expect(stdout).toContain('cert.pem: revoked');
  });

  it('gets a wildcard by a record in the domain name system', async () => {
    const { port } = hook.address() as AddressInfo;
    const url = `http://127.0.0.1:${port}/?domain=$CERTBOT_DOMAIN&value=$CERTBOT_VALIDATION`;
    const manual = [
      '--manual',
      '--preferred-challenges',
      'dns',
      '--manual-auth-hook',
      `curl -s "${url}"`,
    ];
    await certbot('certonly', ...manual, ...account(), '-d', 'example.com', '-d', '*.example.com');
    expect(certificate('example.com').subjectAltName).toBe('DNS:example.com, DNS:*.example.com');
  });
});
