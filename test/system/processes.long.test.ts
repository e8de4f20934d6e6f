import { readFileSync, writeFileSync } from 'node:fs';
import { connect as connectTcp, type Socket } from 'node:net';
import { join } from 'node:path';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { expect, test } from 'vitest';
import type { StrongroomClient } from '../../src/client/index.ts';
import { issue } from '../harness/certificates.ts';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';

/** Enough connections for each process to get some of them. */
const CLIENTS = 6;
const SERVERS = '1.3.6.1.5.5.7.3.1';

const each = <T>(act: () => Promise<T>) => Promise.all(Array.from({ length: CLIENTS }, act));

interface Visit {
  /** The address that a proxy names. */
  readonly from?: string;
  readonly cert?: string;
  readonly key?: string;
}

/** Connects, as through a proxy with the PROXY protocol. */
async function visit(address: string, { from, ...own }: Visit): Promise<TLSSocket> {
  const [host = '', port] = address.split(':');
  const socket: Socket = connectTcp(Number(port), host);
  if (from !== undefined) socket.write(`PROXY TCP4 ${from} ${host} 5555 ${port}\r\n`);
  // The certificate is compared by the test.
  const secure = connectTls({ socket, rejectUnauthorized: false, ...own });
  await new Promise<void>((resolve, reject) => {
    secure.once('secureConnect', resolve);
    secure.once('error', reject);
  });
  return secure;
}

/** Sends one request on a connection of its own. */
async function ask(address: string, line: string, token: string, body = '', by: Visit = {}) {
  const secure = await visit(address, by);
  secure.write(
    `${line} HTTP/1.1\r\nhost: a\r\nconnection: close\r\nx-vault-token: ${token}\r\ncontent-length: ${body.length}\r\n\r\n${body}`,
  );
  let answer = '';
  for await (const part of secure) answer += String(part);
  const text = answer.slice(answer.indexOf('\r\n\r\n') + 4);
  return { status: Number(answer.split(' ')[1]), body: text === '' ? undefined : JSON.parse(text) };
}

/** @param times how often each node was started. */
const untilShared = (cluster: TestCluster, times = 1) =>
  eventually(() => {
    const logs = cluster.nodes.map(({ logFile }) => readFileSync(logFile, 'utf8'));
    const isShared = (log: string) => log.split('A worker serves clients').length > times;
    return Promise.resolve(logs.every(isShared));
  }, 'each node has a second process');

test('every process identifies clients by their proxy and certificate, and serves a new certificate', async () => {
  await using cluster = await TestCluster.start({ voters: 1, config: { processes: 2 } });
  const node = cluster.node(1);
  const files = {
    certificateFile: join(cluster.folder, 'own.pem'),
    keyFile: join(cluster.folder, 'own.key'),
  };
  const renew = async (serial: string) => {
    const options = { name: 'CN=vault', serial, usages: [SERVERS], ips: ['127.0.0.1'] };
    const { certificate, privateKey } = await issue(options, Date.now());
    writeFileSync(files.keyFile, privateKey);
    writeFileSync(files.certificateFile, certificate);
  };
  await renew('0a');
  await untilShared(cluster);
  await node.stop();
  const proxyProtocol = { proxies: ['127.0.0.1'] };
  node.configure({ ...node.config, api: { ...node.config.api, tls: files, proxyProtocol } });
  await node.start();
  const { apiAddress } = node.ready;
  const by = (line: string, body?: object, who?: Visit) =>
    ask(apiAddress, line, cluster.rootToken, body && JSON.stringify(body), who);

  await untilShared(cluster, 2);
  const seen = await each(() =>
    by('GET /v1/sys/in-flight-req', undefined, { from: '10.1.2.3' }).then(({ body }) =>
      JSON.stringify(body),
    ),
  );
  for (const text of seen) expect(text).toContain('10.1.2.3');

  const web = await issue({ name: 'CN=web' }, Date.now());
  await by('POST /v1/sys/auth/cert', { type: 'cert' });
  await by('POST /v1/auth/cert/certs/web', { certificate: web.certificate });
  const own = { cert: web.certificate, key: web.privateKey };
  const logins = await each(() => by('POST /v1/auth/cert/login', {}, own));
  expect(logins.map(({ status }) => status)).toEqual(Array(CLIENTS).fill(200));
  const others = await each(() => by('POST /v1/auth/cert/login', {}));
  expect(others.every(({ status }) => status >= 400)).toBe(true);

  await renew('0b');
  await node.signal('SIGHUP');
  await expect
    .poll(() =>
      each(async () => {
        const connection = await visit(apiAddress, {});
        const { serialNumber } = connection.getPeerCertificate();
        connection.destroy();
        return serialNumber;
      }),
    )
    .toEqual(Array(CLIENTS).fill('0B'));
});

test('voters and a read replica with several processes read every write, and name the same leader', async () => {
  await using cluster = await TestCluster.start({
    voters: 3,
    replicas: ['west'],
    config: { processes: 2 },
  });
  const addresses = cluster.nodes.map(({ ready }) => ready.apiAddress);
  await untilShared(cluster);
  const client = await cluster.client();
  const everywhere = (line: string, asked = addresses) =>
    Promise.all(
      asked.map((address) =>
        each(() => ask(address, line, cluster.rootToken).then(({ body }) => body)),
      ),
    );
  for (let round = 1; round <= 5; round++) {
    await client.kv.put('counter', { round });
    const read = await everywhere('GET /v1/secret/data/counter');
    expect(read.flat().map(({ data }) => data.data.round)).toEqual(
      Array(addresses.length * CLIENTS).fill(round),
    );
  }
  const leaderNow = async () => {
    // A read replica names none.
    const shown = (await everywhere('GET /v1/sys/leader', addresses.slice(0, 3))).flat();
    return [...new Set(shown.map((one) => one.leader_address))];
  };
  const [before] = await leaderNow();
  const leader = cluster.nodes.findIndex(({ ready }) => before?.endsWith(ready.apiAddress));
  expect(leader).toBeGreaterThanOrEqual(0);
  await client.call('cluster.stepDown', { node: leader === 0 ? 2 : 1 });
  await eventually(async () => {
    const found = await leaderNow();
    return found.length === 1 && found[0] !== before && found[0] !== '';
  }, 'all processes name the new leader');
});

test.skipIf(!softHsmInstalled)(
  'a seal-wrapped mount is read and watched at every process, though one alone has its key',
  async () => {
    using hsm = new SoftHsm();
    const { module, label, environment = {} } = await hsm.makeToken('main');
    const token = { module, token: label, pinFile: hsm.pinFile(), environment: { ...environment } };
    await using cluster = await TestCluster.start({
      voters: 1,
      slots: [{ name: 'main', kind: 'pkcs11', ...token }],
      config: { processes: 2 },
    });
    await untilShared(cluster);
    const client = await cluster.client();
    await client.call('namespace.mount', { path: 'bank', type: 'kv', sealWrap: true });
    const firstEvent = async (own: StrongroomClient, begun: () => void) => {
      for await (const { events } of own.watch({ mount: 'bank', path: '' })) {
        begun();
        if (events.length > 0) return events[0]?.path;
      }
      return undefined;
    };
    const clients = await each(() => cluster.client());
    let watching = 0;
    const watched = clients.map((own) => {
      let isBegun = false;
      return firstEvent(own, () => {
        if (!isBegun) watching++;
        isBegun = true;
      });
    });
    await eventually(() => Promise.resolve(watching === CLIENTS), 'all of them watch');
    await client.kv.put('db', { a: 1 }, { mount: 'bank' });
    expect(await Promise.all(watched)).toEqual(Array(CLIENTS).fill('db'));
    const read = clients.map((own) => own.kv.get('db', { mount: 'bank' }));
    expect((await Promise.all(read)).map(({ data }) => data)).toEqual(
      Array(CLIENTS).fill({ a: 1 }),
    );
    await client.call('seal.rotateRoot', {});
    await client.kv.put('db', { a: 2 }, { mount: 'bank' });
    const later = await Promise.all(clients.map((own) => own.kv.get('db', { mount: 'bank' })));
    expect(later.map(({ data }) => data)).toEqual(Array(CLIENTS).fill({ a: 2 }));
  },
);
