import { type Clock, StrongroomError } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { SelfIdentity } from '../../../raft/index.ts';
import { handleNodes } from '../peers/handle-nodes.ts';
import type { PeerPort } from '../peers/peer-port.ts';
import type { NodeReport } from '../peers/peer-request.ts';
import type { Members } from '../records/members.ts';

/**
 * Answers other nodes while this one rebuilds its state, until it is disposed. It refuses everything except reports, so
 * that the list of members shows why the node does not answer clients.
 */
export async function openRebuildResponder(options: {
  readonly self: SelfIdentity;
  readonly because: string;
  readonly version: string;
  readonly members: Members;
  readonly applied: () => number;
  /** The peer port, which is disposed of with the responder. */
  readonly port: PeerPort;
  readonly listen: (port: PeerPort) => Promise<void>;
  readonly clock: Clock;
  readonly log: Logger;
}): Promise<Disposable> {
  const { self, members, port, clock, log } = options;
  const refuse = () => {
    throw new StrongroomError(
      'node.stopping',
      'This node is rebuilding its state; retry on another node',
    );
  };
  handleNodes(port, {
    self,
    vault: refuse,
    handlers: { report: () => rebuildReport(options), work: refuse },
    members,
    clock,
    log,
  });
  await options.listen(port);
  return port;
}

function rebuildReport(options: Parameters<typeof openRebuildResponder>[0]): NodeReport {
  return {
    node: options.self.node,
    leader: 0,
    role: 'rebuilding',
    term: 0,
    commit: 0,
    applied: options.applied(),
    lagMs: 0,
    healthy: false,
    reason: `it is rebuilding its state: ${options.because}`,
    version: options.version,
    details: { certificateEndsMs: 0 },
    seal: { state: 'sealed', restartReady: false, reason: '', lastProofAtMs: 0, slots: [] },
  };
}
