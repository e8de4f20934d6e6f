import dns from 'node:dns';
import { rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createServer } from 'node:tls';
import { expect, it, onTestFinished, vi } from 'vitest';
import { type Clock, SystemRandom, systemClock } from '../../../../src/lib/index.ts';
import { quietLogger } from '../../../../src/lib/telemetry/index.ts';
import {
  createCertificateRequest,
  createClusterCa,
  issueNodeCertificate,
} from '../../../../src/server/cluster/certificates/index.ts';
import { parseNodeConfig } from '../../../../src/server/config/index.ts';
import { founds } from '../../../../src/server/members/joining/found-or-join.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

const clusterId = 'c1'.repeat(16);
const random = new SystemRandom();

/** A server with the certificate of a cluster's node. */
async function member(): Promise<{ address: string } & AsyncDisposable> {
  const ca = await createClusterCa({ clusterId, clock: systemClock, random });
  const { csrPem, privateKeyPem } = await createCertificateRequest({ name: 'b' });
  const names = { dnsNames: ['localhost'], ips: ['127.0.0.1'] };
  const identity = { clusterId, node: 2, clock: systemClock, random };
  const cert = await issueNodeCertificate(ca, { ...identity, ...names, csrPem });
  const server = createServer({ cert, key: privateKeyPem, ALPNProtocols: ['h2'] });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    async [Symbol.asyncDispose]() {
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

/** A clock that only advances during waits. */
function quickClock(): Clock {
  let nowMs = 0;
  return {
    monotonicMs: () => nowMs,
    wallMs: () => systemClock.wallMs(),
    after(delayMs, callback) {
      nowMs += delayMs;
      return systemClock.after(0, callback);
    },
  };
}

function founder(addresses: readonly string[] | undefined, dataDir = temporaryFolder()) {
  const tokenFile = join(temporaryFolder(), 'token');
  const config = parseNodeConfig(
    JSON.stringify({
      name: 'a',
      dataDir,
      api: { listen: '127.0.0.1:1' },
      peer: { listen: '127.0.0.1:2' },
      bootstrap: true,
      ...(addresses === undefined ? {} : { join: { tokenFile, addresses } }),
      seal: { slots: [{ name: 'paper', kind: 'shamir' }] },
    }),
    'test',
  );
  const options = { clock: quickClock(), log: quietLogger, signal: new AbortController().signal };
  return { tokenFile, founds: () => founds(config, options) };
}

it('a node with an empty volume founds no second cluster beside the one that runs', async () => {
  await using other = await member();
  const node = founder(['127.0.0.1:1', other.address]);
  await expect(node.founds()).rejects.toThrow(
    `${other.address} belongs to cluster ${clusterId}, so it does not bootstrap a new cluster`,
  );
  writeFileSync(node.tokenFile, 'a join token');
  expect(await node.founds()).toBe(false);
});

it('under an orchestrator, a node that has seen a cluster founds none until its marker is deleted', async () => {
  const dataDir = temporaryFolder();
  const marker = join(dataDir, 'existing-cluster');
  await using other = await member();
  await expect(founder([other.address], dataDir).founds()).rejects.toThrow(clusterId);
  const alone = founder(['127.0.0.1:1'], dataDir);
  expect(await alone.founds()).toBe(true);
  vi.stubEnv('STRONGROOM_MEMBERS_FILE', join(dataDir, 'members.json'));
  await expect(founder([other.address], dataDir).founds()).rejects.toThrow(clusterId);
  await expect(alone.founds()).rejects.toThrow(`delete ${marker}`);
  rmSync(marker);
  expect(await alone.founds()).toBe(true);
});

it('the first node founds a cluster, at once or when nobody answers', async () => {
  expect(await founder(undefined).founds()).toBe(true);
  expect(await founder(['127.0.0.1:1']).founds()).toBe(true);
});

/** The only pod that the orchestrator still lists. Only the names in `addresses` resolve. */
function lastPod(port: string, addresses: Map<string, string>) {
  const resolve = async (host: string) => {
    const address = addresses.get(host);
    if (address === undefined) throw new Error(`${host} does not resolve`);
    return { address, family: 4 };
  };
  const spies = [
    vi.spyOn(dns.promises, 'lookup').mockImplementation(resolve as never),
    vi.spyOn(dns, 'lookup').mockImplementation(((
      host: string,
      _: unknown,
      done: (...result: unknown[]) => void,
    ) => {
      resolve(host).then((found) => done(null, [found]), done);
    }) as never),
  ];
  syncBuiltinESMExports();
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
    syncBuiltinESMExports();
  });
  const dataDir = temporaryFolder();
  writeFileSync(join(dataDir, 'members.json'), '{"pod-*.test:8201": 1}');
  vi.stubEnv('STRONGROOM_MEMBERS_FILE', join(dataDir, 'members.json'));
  const advertise = `pod-0.test:${port}`;
  const config = parseNodeConfig(
    JSON.stringify({
      name: 'pod-0',
      dataDir,
      api: { listen: '127.0.0.1:1', advertise },
      peer: { listen: '127.0.0.1:2' },
      bootstrap: true,
      join: { keyFile: 'join-key', addresses: [advertise] },
      seal: { slots: [{ name: 'paper', kind: 'shamir' }] },
    }),
    'test',
  );
  const info = vi.fn<(typeof quietLogger)['info']>();
  const log = { ...quietLogger, info };
  const options = { clock: quickClock(), log, signal: new AbortController().signal };
  const waitsFor = (host: string) =>
    expect.poll(() => info.mock.lastCall?.[0]).toEqual({ silent: [`${host}:${port}`] });
  return { founds: founds(config, options), waitsFor };
}

it('the first pod waits for its own name, and for an unlisted pod as long as that has a name', async () => {
  const addresses = new Map([['pod-1.test', '127.0.0.1']]);
  const pod = lastPod('1', addresses);
  await pod.waitsFor('pod-0.test');
  addresses.set('pod-0.test', '127.0.0.1');
  await pod.waitsFor('pod-1.test');
  addresses.delete('pod-1.test');
  expect(await pod.founds).toBe(true);
});

it('the first pod joins the cluster of an unlisted pod', async () => {
  await using other = await member();
  const addresses = new Map(['pod-0.test', 'pod-2.test'].map((host) => [host, '127.0.0.1']));
  expect(await lastPod(other.address.replace(/.*:/, ''), addresses).founds).toBe(false);
});
