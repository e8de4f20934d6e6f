import type { Clock } from '../../lib/index.ts';
import type { Gauge } from '../../lib/telemetry/index.ts';
import type { LeaseDeferral } from '../../replication/regions/index.ts';
import type { VaultBackend } from '../contract/vault-backend.ts';
import type { EgressSource } from '../egress/egress.ts';
import type { StorageAccess } from '../storage/storage-access.ts';
import type { Authenticator } from '../tokens/authenticator.ts';
import type { LeaseEnder } from './lease-ender.ts';

export interface LeaseDeps {
  readonly backend: Pick<VaultBackend, 'whenChecked'>;
  readonly ender: LeaseEnder;
  readonly egress: EgressSource;
  readonly deferral: LeaseDeferral;
  readonly storage: StorageAccess;
  readonly authenticator: Authenticator;
  readonly clock: Clock;
  /** Number of leases that should have ended but haven't. */
  readonly overdue: Gauge;
  /** Called when a lease has just become due. */
  readonly wake: () => void;
}
