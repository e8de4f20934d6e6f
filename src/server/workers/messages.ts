import type { Socket } from 'node:net';
import type { AsideIdentity, NodeFacts, ServerIdentity } from '../../api/index.ts';
import type { NodeConfig } from '../config/index.ts';
import type { LoopTimes } from './load.ts';

/** The first message to a worker. */
export interface WorkerStart {
  readonly kind: 'start';
  /** The worker's number, counted from 1. */
  readonly worker: number;
  readonly node: number;
  readonly clusterId: string;
  readonly region: string;
  readonly config: NodeConfig;
  /** The folder for the worker's copy of the state. No other process ever gets the same one. */
  readonly folder: string;
  /** The socket at which the main process answers. */
  readonly socket: string;
  /** The socket for the read path: see `ReadLink`. */
  readonly readSocket: string;
  /** How many processes of this node serve clients. They share its limits. */
  readonly processes: number;
  /** The CAs of clients' certificates, in PEM. */
  readonly clientCa: string | undefined;
}

/** Facts about the node that a worker reports to clients. */
export interface WorkerFacts {
  readonly kind: 'facts';
  readonly facts: NodeFacts & { readonly clusterId: string };
  readonly healthy: boolean;
  /** The `offsetMs` of the main process's clock. */
  readonly clockErrorMs: number;
  readonly isClockIsolated: boolean;
  readonly clockUnjudgedMs: number;
}

/** The certificates that clients see; without any, they speak plain text. */
export interface WorkerIdentity {
  readonly kind: 'identity';
  readonly own: ServerIdentity;
  readonly aside: AsideIdentity | undefined;
}

export interface RootKey {
  readonly id: string;
  readonly key: Uint8Array;
}

export type Address = Pick<Socket, 'remoteAddress' | 'remotePort'>;

/** Makes a worker remove from its copy what was destroyed up to `revision`, and the expired receipts. */
export interface ScrubOrder {
  readonly revision: number;
  readonly receiptsUpTo: number;
}

export type ToWorker =
  | WorkerStart
  | WorkerFacts
  | WorkerIdentity
  /** The root key; without it, the node is sealed. */
  | { readonly kind: 'root'; readonly root: RootKey | undefined }
  /** A client's connection, sent with its socket. It has a number, because a client may reuse its port at once. */
  | { readonly kind: 'connection'; readonly id: number; readonly isPlain: boolean }
  /** Random bytes into which those of an HSM were mixed, for the keys that a worker generates. */
  | { readonly kind: 'random'; readonly bytes: Uint8Array }
  | { readonly kind: 'cut'; readonly id: number }
  | { readonly kind: 'metrics' }
  | ({ readonly kind: 'scrub' } & ScrubOrder)
  /** Makes the worker's clients reconnect, without losing a request. */
  | { readonly kind: 'shed' }
  | { readonly kind: 'stop'; readonly graceMs: number };

export type FromWorker =
  /** The worker has the whole state, and can serve clients. */
  | { readonly kind: 'ready' }
  /** The worker has overwritten its keys. It answers each `root` without a key. */
  | { readonly kind: 'sealed' }
  | { readonly kind: 'scrubbed' }
  | { readonly kind: 'greeted'; readonly from: Address }
  | { readonly kind: 'closed'; readonly id: number }
  /** A line for the log of the node, as JSON. */
  | { readonly kind: 'log'; readonly line: string }
  /** A heartbeat, sent every second. A worker that stops it is ended, because its clients would wait forever. */
  | { readonly kind: 'alive'; readonly loop?: LoopTimes }
  | { readonly kind: 'metrics'; readonly metrics: readonly object[] };

/** The methods that workers call at the main process, besides those of nodes. */
export const SAVE_SNAPSHOT = '/strongroom.worker/SaveSnapshot';
export const RESTORE_SNAPSHOT = '/strongroom.worker/RestoreSnapshot';
export const WATCH = '/strongroom.worker/Watch';
