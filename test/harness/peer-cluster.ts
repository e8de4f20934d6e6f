import { cp, mkdtemp, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { credentials, Server, ServerCredentials } from '@grpc/grpc-js';
import { DigestMachine } from '../../chaos/simulation/index.ts';
import { SystemRandom, systemClock } from '../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../src/lib/telemetry/index.ts';
import { HighWaterFile } from '../../src/raft/driver/log/high-water.ts';
import { RecoveryRecords } from '../../src/raft/driver/recovery-records.ts';
import {
  GrpcTransport,
  type NodeId,
  nextIncarnation,
  nodeDisk,
  type RaftNode,
  type RaftStatus,
  type RaftTuning,
  startRaftNode,
} from '../../src/raft/index.ts';
import {
  type ClusterCa,
  createClusterCa,
  issueNodeCertificate,
} from '../../src/server/cluster/certificates/authority.ts';
import { createCertificateRequest } from '../../src/server/cluster/certificates/request.ts';
import { takesPart } from '../../src/server/cluster/consensus/takes-part.ts';

const random = new SystemRandom();

export interface NodeTls {
  readonly certificatePem: string;
  readonly privateKeyPem: string;
}

export interface PeerNode {
  readonly node: RaftNode;
  readonly machine: DigestMachine;
  readonly transport: GrpcTransport;
  readonly port: number;
  stop(): Promise<void>;
  /** Like SIGKILL: without a hand-over or a last write. */
  kill(): void;
}

/** A cluster of real drivers with real disks, connected with mutual TLS on loopback. */
export class PeerCluster implements AsyncDisposable {
  readonly clusterId = 'c1'.repeat(16);
  readonly nodes = new Map<number, PeerNode>();
  readonly #addresses = new Map<number, string>();
  readonly #ca: ClusterCa;
  readonly #directory: string;
  readonly #tuning: Partial<RaftTuning>;

  private constructor(ca: ClusterCa, directory: string, tuning: Partial<RaftTuning>) {
    this.#ca = ca;
    this.#directory = directory;
    this.#tuning = tuning;
  }

  static async create(tuning: Partial<RaftTuning> = {}): Promise<PeerCluster> {
    const ca = await createClusterCa({ clusterId: 'c1'.repeat(16), clock: systemClock, random });
    const directory = await mkdtemp(join(tmpdir(), 'raft-cluster-'));
    return new PeerCluster(ca, directory, tuning);
  }

  async tlsOf(node: number, role: 'voter' | 'replica' = 'voter'): Promise<NodeTls> {
    const request = await createCertificateRequest({ name: `node-${node}` });
    const certificatePem = await issueNodeCertificate(this.#ca, {
      clusterId: this.clusterId,
      node,
      role,
      dnsNames: ['localhost'],
      ips: ['127.0.0.1'],
      csrPem: request.csrPem,
      clock: systemClock,
      random,
    });
    return { certificatePem, privateKeyPem: request.privateKeyPem };
  }

  clientCredentials(tls: NodeTls) {
    return credentials.createSsl(
      Buffer.from(this.#ca.certificatePem),
      Buffer.from(tls.privateKeyPem),
      Buffer.from(tls.certificatePem),
    );
  }

  async start(id: number, options: { voters?: readonly number[] } = {}): Promise<PeerNode> {
    const tls = await this.tlsOf(id);
    const disk = await nodeDisk(join(this.#directory, `node-${id}`));
    const identity = { clusterId: this.clusterId, groupId: 1, node: id as NodeId };
    const incarnation = await nextIncarnation(disk, identity);
    const transport = new GrpcTransport({
      self: { clusterId: this.clusterId, node: id as NodeId, incarnation },
      credentials: () => this.clientCredentials(tls),
      addressOf: (node) => this.#addresses.get(node),
      log: quietLogger,
      metrics: quietMetrics,
      requirePeerCertificate: true,
      takesPart: (_node, role) => takesPart(undefined, role),
    });
    const server = new Server();
    transport.register(server);
    const port = await new Promise<number>((resolve, reject) => {
      const secure = ServerCredentials.createSsl(
        Buffer.from(this.#ca.certificatePem),
        [
          {
            cert_chain: Buffer.from(tls.certificatePem),
            private_key: Buffer.from(tls.privateKeyPem),
          },
        ],
        true,
      );
      server.bindAsync('127.0.0.1:0', secure, (error, bound) =>
        error === null ? resolve(bound) : reject(error),
      );
    });
    this.#addresses.set(id, `127.0.0.1:${port}`);
    const machine = new DigestMachine();
    const voters = options.voters as readonly NodeId[] | undefined;
    const node = await startRaftNode({
      id: id as NodeId,
      clusterId: this.clusterId,
      groupId: 1,
      incarnation,
      disk,
      random,
      transport,
      stateMachine: machine,
      log: quietLogger,
      metrics: quietMetrics,
      tuning: this.#tuning,
      ...(voters === undefined ? {} : { bootstrap: { voters, learners: [], removed: [] } }),
    });
    const close = () => {
      transport.close();
      server.forceShutdown();
      this.nodes.delete(id);
    };
    const peer: PeerNode = {
      node,
      machine,
      transport,
      port,
      kill: close,
      stop: async () => {
        await node.stop();
        close();
      },
    };
    this.nodes.set(id, peer);
    return peer;
  }

  /** The last index for which `id` has recorded on its disk that `other` acknowledged it. */
  async pledgeOf(other: number, id: number): Promise<number> {
    const disk = await nodeDisk(join(this.#directory, `node-${id}`));
    const identity = { clusterId: this.clusterId, groupId: 1, node: id as NodeId };
    const mark = (await HighWaterFile.open(disk, identity)).current();
    const pledges = new RecoveryRecords(mark?.pledges ?? '', () => {});
    return pledges.greeted(other as NodeId, Number.MAX_SAFE_INTEGER).index;
  }

  async wipe(id: number): Promise<void> {
    await rm(join(this.#directory, `node-${id}`), { recursive: true });
  }

  /**
   * Copies the disk of a stopped node.
   * @returns a function that restores it.
   */
  async copy(id: number): Promise<() => Promise<void>> {
    const folder = join(this.#directory, `node-${id}`);
    await cp(folder, `${folder}.old`, { recursive: true });
    return async () => {
      await rm(folder, { recursive: true });
      await rename(`${folder}.old`, folder);
    };
  }

  async leader(): Promise<PeerNode> {
    const running = [...this.nodes.values()];
    const waits = running.map((peer) => reached(peer.node, (status) => status.role === 'leader'));
    const status = await Promise.race(waits);
    const leader = running.find((peer) => peer.node.status().node === status.node);
    if (leader === undefined) throw new Error('The leader is gone already');
    return leader;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.nodes.values()].map((peer) => peer.stop()));
    await rm(this.#directory, { recursive: true, force: true });
  }
}

/** Resolves with the first status for which `condition` holds. */
export function reached(
  node: RaftNode,
  condition: (status: RaftStatus) => boolean,
): Promise<RaftStatus> {
  return new Promise((resolve) => {
    if (condition(node.status())) {
      resolve(node.status());
      return;
    }
    const off = node.onStatusChange((status) => {
      if (!condition(status)) return;
      off();
      resolve(status);
    });
  });
}

/** Resolves when `node` has applied `index`. */
export async function appliedUpTo(node: RaftNode, index: number): Promise<void> {
  const end = new AbortController();
  let at = node.status().applied;
  if (at >= index) return;
  for await (const entries of node.committedEntries((at + 1) as never, end.signal)) {
    at = entries.at(-1)?.index ?? at;
    if (at >= index) end.abort();
  }
}
