import { once } from 'node:events';
import { createServer as createHttpsServer } from 'node:https';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { freePorts } from '../../../src/cli/local-cluster/index.ts';
import { CancelSource, SystemRandom, systemClock } from '../../../src/lib/index.ts';
import { S3Client } from '../../../src/server/backups/storage/s3-client.ts';
import { s3Settings } from '../../../src/server/backups/storage/s3-settings.ts';
import {
  createCertificateRequest,
  createClusterCa,
  issueNodeCertificate,
} from '../../../src/server/cluster/certificates/index.ts';
import { parseNodeConfig } from '../../../src/server/config/index.ts';
import { checkMachine } from '../../../src/server/node/check-machine.ts';
import { S3Server, s3Installed } from '../../harness/s3-server.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

/** Checks a machine whose node has these fields, and returns one finding. */
async function finding(check: string, fields: object): Promise<string> {
  const [api, peer] = (await freePorts(2)).map((port) => ({ listen: `127.0.0.1:${port}` }));
  const seal = { slots: [{ name: 'paper', kind: 'shamir' }] };
  const text = JSON.stringify({
    name: 'a',
    dataDir: temporaryFolder(),
    api,
    peer,
    seal,
    ...fields,
  });
  const all = await checkMachine(parseNodeConfig(text, 'test'), { isAfterWrongPin: false });
  const found = all.find((one) => one.check === check);
  return `${found?.result}: ${found?.detail}`;
}

async function listening(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it.each([
  [0, /^ok: it agrees/],
  [600, /^trouble: it is (?:59|60)\d s from/],
  [-600, /^trouble: it is (?:59|60)\d s from/],
])("compares the clock with a peer's that is %i seconds ahead", async (seconds, expected) => {
  const shared = { clusterId: 'c1'.repeat(16), clock: systemClock, random: new SystemRandom() };
  const ca = await createClusterCa(shared);
  const { csrPem, privateKeyPem: key } = await createCertificateRequest({ name: 'b' });
  const names = { dnsNames: [], ips: ['127.0.0.1'] };
  const own = await issueNodeCertificate(ca, { ...shared, ...names, node: 2, csrPem });
  const tls = { key, cert: `${own}\n${ca.certificatePem}`, ALPNProtocols: ['h2', 'http/1.1'] };
  const address = await listening(
    createHttpsServer(tls, (_, response) =>
      response.end(JSON.stringify({ server_time_utc: Math.floor(Date.now() / 1000) + seconds })),
    ),
  );
  expect(await finding('clock', { join: { addresses: [address] } })).toMatch(expected);
});

it('connects to a syslog server', async () => {
  const check = (address: string) =>
    finding('audit target logs', {
      audit: { targets: [{ name: 'logs', kind: 'syslog', to: `tcp://${address}` }] },
    });
  expect(await check('127.0.0.1:1')).toMatch(/^trouble/);
  const address = await listening(createServer((socket) => socket.resume()));
  expect(await check(address)).toBe('ok: it accepts a connection');
});

it.runIf(s3Installed)('writes to the bucket for backups, and removes that file', async () => {
  await using server = await S3Server.start();
  vi.stubEnv('AWS_ACCESS_KEY_ID', server.accessKeyId);
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', server.secretAccessKey);
  const backups = { to: 's3://backups', s3: { endpoint: server.endpoint } };
  expect(await finding('backups.to', { backups })).toMatch(/^trouble: .*bucket/i);
  using client = new S3Client(await s3Settings(backups.to, backups.s3, process.env));
  await client.request('make a bucket', { method: 'PUT' }, new CancelSource());
  expect(await finding('backups.to', { backups })).toBe('ok: a file was written and removed');
  await server.fill();
  expect(await finding('backups.to', { backups })).toMatch(/^trouble/);
});
