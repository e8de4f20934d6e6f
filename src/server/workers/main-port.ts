import { once } from 'node:events';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import {
  type ForwardTo,
  openNodePipeline,
  type RequestOnBehalf,
  type SnapshotControls,
} from '../../api/index.ts';
import { type Cancellation, type Clock, invariant, utf8Bytes, utf8Text } from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import { type messages, methods } from '../../lib/wire/index.ts';
import type { Deliveries } from '../../plugins/features/index.ts';
import type { RunningVault } from '../../vault/index.ts';
import { CallPort } from '../cluster/peers/call-port.ts';
import { copiesFolder } from '../machine/data-directory/state-copies.ts';
import { type AppliedState, handleReads } from './read-link.ts';
import { handleSnapshots } from './snapshot-calls.ts';
import { handleWatches } from './watch-calls.ts';
import { type Refusal, recordRefusal } from './worker-vault.ts';

/** The longest path of a socket on Linux has 107 bytes; on macOS, 103. */
const SOCKET_PATH_MAX = 100;
/** Limit for a worker's streams. It is high, because the worker has limited those of its clients already. */
const STREAMS_MAX = 65_536;
const NOTHING = new Uint8Array();

export interface MainPortDeps {
  readonly dataDir: string;
  readonly node: number;
  readonly vault: Pick<
    RunningVault,
    | 'handle'
    | 'refused'
    | 'watch'
    | 'appendAudit'
    | 'ruleUses'
    | 'traffic'
    | 'reportsAllowances'
    | 'ageLimits'
  >;
  readonly deliveries: Pick<Deliveries, 'requeue'>;
  readonly snapshots: SnapshotControls;
  readonly forwardTo: ForwardTo;
  /** Returns an index that was committed after the call. Callers share rounds, so one can't be cancelled. */
  readonly readIndex: () => Promise<number>;
  readonly state: () => AppliedState;
  /** Adds the feed of the committed log. */
  readonly feed: (port: CallPort) => void;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Where the main process answers its workers: a socket in a folder that only the node's own user can enter. That user
 * could read the node's memory anyway, so a worker needs no other proof.
 */
export class MainPort implements AsyncDisposable {
  /** The socket for everything except the read path. */
  readonly path: string;
  /** The socket for the read path: see `ReadLink`. */
  readonly readPath: string;
  readonly #folder: string;
  readonly #calls: CallPort;
  readonly #servers: readonly Server[];

  private constructor(folder: string, calls: CallPort, deps: MainPortDeps) {
    this.path = join(folder, 'main');
    this.readPath = join(folder, 'read');
    this.#folder = folder;
    this.#calls = calls;
    const { readIndex, state, vault } = deps;
    const reads = { readIndex, state, appendAudit: vault.appendAudit };
    this.#servers = [
      createServer((socket) => {
        socket.on('error', () => {});
        calls.take(socket);
      }),
      createServer((socket) => {
        socket.on('error', () => {});
        handleReads(socket, reads);
      }),
    ];
  }

  static async open(deps: MainPortDeps): Promise<MainPort> {
    const { clock, log } = deps;
    const calls = new CallPort({ clock, callerAt: () => worker, streamsMax: STREAMS_MAX });
    deps.feed(calls);
    handleSnapshots(calls, deps.snapshots, log);
    handleWatches(calls, deps.vault, log);
    calls.answer(methods['pipeline.open'].path, (call) =>
      openNodePipeline(
        call,
        {
          node: deps.node,
          challenge: '',
          requireMember() {},
          knowsClients: () => true,
          // A worker records no traces, so this process treats its clients' requests as its own.
          vault: {
            handle: (request) => deps.vault.handle({ ...request, isTracedByNode: undefined }),
          },
          answer: (pipelineCall, signal) => handleWorker(deps, pipelineCall, signal),
        },
        { clock, log },
      ),
    );
    const folder = await folderFor(deps.dataDir);
    const port = new MainPort(folder, calls, deps);
    const paths = [port.path, port.readPath];
    for (const [at, server] of port.#servers.entries()) {
      server.listen(paths[at]);
      await once(server, 'listening');
    }
    return port;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.#servers) server.close();
    this.#calls.cut();
    await rm(this.#folder, { recursive: true, force: true });
  }
}

const worker = { address: 'a worker of this node', certificate: undefined };

async function folderFor(dataDir: string): Promise<string> {
  const folder = join(copiesFolder(dataDir), 'port');
  if (Buffer.byteLength(folder) + 5 > SOCKET_PATH_MAX)
    return await mkdtemp(join(tmpdir(), 'strongroom-workers-'));
  // An earlier attempt may have left its sockets behind.
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder, { recursive: true, mode: 0o700 });
  return folder;
}

async function handleWorker(
  { vault, deliveries, forwardTo }: MainPortDeps,
  { operation, request }: Pick<messages.PipelineCall, 'operation' | 'request'>,
  signal: Cancellation,
): Promise<Uint8Array> {
  if (operation === 'worker.forward-to') {
    const [node, forwarded] = deserialize(request) as [number, RequestOnBehalf];
    return serialize(await forwardTo(node, { ...forwarded, signal }));
  }
  const text = utf8Text(request);
  switch (operation) {
    case 'worker.refused':
      return utf8Bytes(JSON.stringify(await recordRefusal(vault, JSON.parse(text) as Refusal)));
    case 'worker.deliveries':
      deliveries.requeue(JSON.parse(text) as Parameters<Deliveries['requeue']>[0]);
      return NOTHING;
    case 'worker.traffic':
      vault.traffic.join(JSON.parse(text) as Parameters<RunningVault['traffic']['join']>[0]);
      return NOTHING;
    case 'worker.rule-uses':
      vault.ruleUses.restore(
        JSON.parse(text) as Parameters<RunningVault['ruleUses']['restore']>[0],
      );
      return NOTHING;
    default:
      invariant(false, 'A worker is of the same build', { operation });
  }
}
