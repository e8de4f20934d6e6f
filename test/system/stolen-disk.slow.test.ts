import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { StrongroomClient } from '../../src/client/index.ts';
import { systemClock } from '../../src/lib/index.ts';
import { quietLogger } from '../../src/lib/telemetry/index.ts';
import type { NodeId } from '../../src/raft/index.ts';
import {
  identityInAltNames,
  loadNodeTls,
  type NodeTls,
} from '../../src/server/cluster/certificates/index.ts';
import { peerChannelCredentials } from '../../src/server/cluster/peers/peer-credentials.ts';
import { PeerCalls } from '../../src/server/cluster/peers/peer-exchange.ts';
import { PeerLinks } from '../../src/server/cluster/peers/peer-links.ts';
import type { VaultRequest } from '../../src/vault/index.ts';
import { type Issued, issue } from '../harness/certificates.ts';
import { TestCluster } from '../harness/cluster.ts';

const data = new TextEncoder().encode('{"value":"there"}');

describe('the disk of a read replica', () => {
  let cluster: TestCluster;
  let client: StrongroomClient;
  /** A machine that logs in with its certificate, which is public. */
  let machine: Issued;
  let stolen: NodeTls;
  beforeAll(async () => {
    cluster = await TestCluster.start({ voters: 1, replicas: ['west'] });
    client = await cluster.client();
    machine = await issue({ name: 'CN=machine' }, Date.now());
    await client.call('kv.put', { mount: 'secret', path: 'team/db', data });
    const policy = 'path "secret/*" { capabilities = ["read"] }';
    await client.call('policy.put', { name: 'team', policy });
    await client.call('namespace.enableAuth', { path: 'cert', type: 'cert' });
    await client.call('cert.putRole', {
      mount: 'cert',
      name: 'machines',
      certificate: machine.certificate,
      tokenPolicies: { items: ['team'] },
    });
    const tls = await loadNodeTls(cluster.node(2).dataDir);
    if (tls === undefined) throw new Error('The replica has no certificate');
    stolen = tls;
  });
  afterAll(() => cluster?.[Symbol.asyncDispose]());

  /** Sends a request to the leader like the replica, with only the data on its disk. */
  async function askByDisk(
    asked: Pick<VaultRequest, 'operation' | 'payload'> & Partial<VaultRequest>,
  ) {
    const { clusterId = '', node = 0 } =
      identityInAltNames(new X509Certificate(stolen.certificatePem).subjectAltName) ?? {};
    await using links = new PeerLinks({
      self: { clusterId, node: node as NodeId, incarnation: 99 },
      credentials: (peer) => peerChannelCredentials(stolen, { clusterId, node: peer }),
      addressOf: () => cluster.node(1).ready.peerAddress,
      clock: systemClock,
      log: quietLogger,
    });
    return await new PeerCalls(links).forward(1, {
      token: undefined,
      namespace: '',
      consistency: undefined,
      requestId: undefined,
      correlationId: 'thief',
      remoteAddress: '192.0.2.1:5',
      signal: AbortSignal.timeout(120_000),
      ...asked,
    });
  }

  test("cannot log in with a client's public certificate, while the replica itself forwards logins", async () => {
    const agent = new Agent({
      ca: readFileSync(cluster.caFile, 'utf8'),
      cert: machine.certificate,
      key: machine.privateKey,
    });
    const url = `https://${cluster.node(2).ready.apiAddress}/v1/auth/cert/login`;
    const asked = request(url, { method: 'POST', agent }).end('{}');
    const [answer] = await once(asked, 'response');
    const { auth } = JSON.parse(await text(answer));
    agent.destroy();
    expect(auth.policies).toContain('team');

    const payload = { mount: 'cert', name: 'machines' };
    const clientCertificates = [new X509Certificate(machine.certificate).raw];
    const refused = askByDisk({ operation: 'cert.login', payload, clientCertificates });
    await expect(refused).rejects.toMatchObject({ code: 'seal.sealed' });
  });

  test("cannot use a token from a made-up address, while the replica reports its clients' addresses", async () => {
    const bound = async (role: string, network: string) => {
      const items = [network];
      await client.call('token.putRole', { role, tokenBoundCidrs: { items } });
      const { token } = await client.call('token.create', { role, policies: ['team'] });
      return token;
    };
    const payload = { mount: 'secret', path: 'team/db' };
    const elsewhere = await bound('elsewhere', '192.0.2.0/24');
    const refused = askByDisk({ operation: 'kv.get', payload, token: elsewhere });
    await expect(refused).rejects.toMatchObject({ code: 'seal.sealed' });
    const address = cluster.node(2).ready.apiAddress;
    const here = await cluster.client({
      token: await bound('here', '127.0.0.0/8'),
      addresses: [address],
    });
    // The leader renews the token, and checks its owner's address.
    await here.call('token.renewSelf', {});
    expect((await here.kv.get('team/db')).data).toEqual({ value: 'there' });
  });
});
