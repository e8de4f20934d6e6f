import type { CallOperation, messages, ResponseOf } from '../../lib/wire/index.ts';
import type { Progress } from './queries/index.ts';

/** How the checks reach the cluster. Every call has the rights of the user, and no others. */
export interface Source {
  readonly namespace: string;
  /** The flags that a suggested command needs to run in that namespace. */
  readonly flags: readonly string[];
  readonly call: CallOperation;
  /** Has one node answer for itself. */
  readonly callAt: CallOperation<[member: messages.ClusterMember]>;
  wallMs(): number;
  /** Replaces a status without a leader by that of a node that sees one. */
  bestView?(first: ResponseOf<'cluster.status'>): Promise<ResponseOf<'cluster.status'>>;
  /** The names of the alerts in Prometheus, if the user has named a server. */
  alertRules?(): Promise<ReadonlySet<string>> | undefined;
  progress?(): Progress & Disposable;
}
