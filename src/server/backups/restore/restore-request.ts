import { hash } from 'node:crypto';
import type { RestoreOptions } from '../../../api/index.ts';
import type { Cancellation } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { MarkedFeature, Permit, Restores, Sight, Survival } from '../../../vault/index.ts';
import type { SystemCommit } from '../../cluster/records/system-records.ts';
import type { FormatDeps } from '../../cluster/upgrades/formats-in-use.ts';
import type { KeepDeps } from '../replaced/keep-state.ts';
import type { ForeignSeals } from '../snapshots/foreign-seal.ts';

export interface RestoreDeps extends KeepDeps {
  /** See `RestoreFence.admitRestore`. */
  readonly admit: () => SystemCommit;
  /** The folder in which a snapshot is staged and verified before anything changes. */
  readonly folder: string;
  readonly foreignSeals: Pick<ForeignSeals, 'authenticate' | 'open' | 'takeOver' | 'resealer'>;
  readonly reports: FormatDeps['reports'];
  readonly survival: Pick<
    Survival,
    'keyOf' | 'survives' | 'spendable' | 'counters' | 'continueCounters'
  >;
  readonly restores: Pick<Restores, 'waitingMs' | 'listStates' | 'checkPasswords'>;
  /** Runs before a snapshot with a newer format is restored. @throws StrongroomError `cluster.change-refused` */
  readonly prepareFormat?: (feature: MarkedFeature, signal: Cancellation) => Promise<void>;
  /** Whether a text proves access to this node's data directory. */
  readonly isControlKey?: (text: string) => boolean;
  readonly log: Logger;
}

/** The facts that custodians consent to. Newer ones are absent unless set, so that an upgrade keeps a consent valid. */
export interface RestoreFacts
  extends Pick<
    RestoreOptions,
    'foreign' | 'reviveTokens' | 'carryForward' | 'rehearsal' | 'replacedState' | 'except'
  > {
  /** Of the snapshot, without an archive around it. */
  readonly sha256?: string;
  readonly ofCluster: string;
  readonly takenAt: string;
  /** Whether the restore cannot be taken back. Absent before data format 6, where none can. */
  readonly keepsNoState?: boolean;
  /** Whether the caller's token stays, although it is newer than the snapshot. */
  readonly keepsToken?: boolean;
}

export interface RestoreRequest extends RestoreOptions {
  /** Set under dual control. @throws StrongroomError `seal.consent-needed`, `seal.dual-control` */
  readonly permit?: ((facts: RestoreFacts) => Promise<Permit>) | undefined;
  readonly token: string | undefined;
  /** See `Restores.keepableHash`. */
  readonly keepableHash?: string | undefined;
  /** The names that the report may show. Default: none. */
  readonly sight?: Sight | undefined;
  readonly signal: Cancellation;
}

/** Identifies the token that began a restore, and its kind. The hash has no key, so a chosen token could be guessed from it. */
export function markerOf(token: string, kind: 'any' | 'plain'): Uint8Array {
  return hash('sha256', `strongroom/restore${kind === 'any' ? '' : '/plain'} ${token}`, 'buffer');
}
