import type { Random } from '../../lib/index.ts';
import type { Logger, PromMetrics } from '../../lib/telemetry/index.ts';
import type { Store } from '../../store/index.ts';
import type { LiveConfig, NodeConfig } from '../config/index.ts';
import type { SpaceWatch } from '../machine/data-directory/space-watch.ts';
import type { PortGates } from '../machine/process/port-gate.ts';
import type { NodeTls } from './certificates/index.ts';
import type { ClusterClock } from './clock/cluster-clock.ts';
import type { Participation } from './consensus/participation.ts';
import type { KnownRecoveries } from './lost-majority/known-recoveries.ts';
import type { NoticeExchange } from './lost-majority/notice-exchange.ts';
import type { Exchange } from './peers/peer-exchange.ts';
import type { PeerPort } from './peers/peer-port.ts';
import type { Identity } from './records/identity.ts';
import type { Members } from './records/members.ts';
import type { SystemRecords } from './records/system-records.ts';

/** The dependencies of a part: the basics, and the parts of the cluster that it names. */
export type Needs<Name extends keyof ClusterParts = never> = Pick<ClusterParts, Basics | Name>;
type Basics = 'config' | 'identity' | 'clock' | 'random' | 'log' | 'metrics';

/** What `cluster/` and the folders below offer to those above. No part takes all of it. */
export interface ClusterParts {
  /** The configuration when the node was started. */
  readonly config: NodeConfig;
  /** The configuration with later changes. */
  readonly live: LiveConfig;
  readonly identity: Identity;
  readonly clock: ClusterClock;
  readonly random: Random;
  readonly log: Logger;
  readonly metrics: PromMetrics;
  readonly version: string;
  /** When the sources of this build were last changed. */
  readonly sourceDateMs: number | undefined;
  readonly gates: PortGates;
  readonly space: SpaceWatch;
  readonly store: Store;
  readonly records: SystemRecords;
  readonly members: Members;
  readonly recoveries: KnownRecoveries;
  readonly notices: NoticeExchange;
  readonly participation: Participation;
  readonly peers: OwnPeerPort;
  readonly exchange: Exchange;
  /** Stops this node, with a reason. */
  readonly end: (because: unknown) => void;
}

/** The port for other nodes, and the certificate that this node shows when it calls them. */
export interface OwnPeerPort {
  readonly port: Pick<PeerPort, 'addService' | 'answer' | 'answerExpired'>;
  /** Returns this node's certificate, as of its last renewal. */
  readonly tls: () => NodeTls;
  renewed(tls: NodeTls): void;
  /**
   * Accepts connections. Until `complete` is called, requests wait, except those for Raft and the feed.
   * @param isLearner makes all requests wait until `started` is called.
   */
  listen(isLearner: boolean): Promise<void>;
  complete(): void;
  /** Reports that the start can't fail any more. */
  started(): void;
}
