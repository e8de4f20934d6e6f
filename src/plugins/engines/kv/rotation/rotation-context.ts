import type { Random } from '../../../../lib/index.ts';
import type { Logger } from '../../../../lib/telemetry/index.ts';
import type { MountRef, RecordsDeliveries, StorageTransaction } from '../../../../vault/index.ts';
import type {
  PasswordRotator,
  RotationOrder,
  RotationResult,
} from '../../../account-rotation/index.ts';
import type { Hooks } from './hooks.ts';

/** Objects that all rotations of secrets on a node share. */
export interface RotationDeps {
  readonly rotator: PasswordRotator;
  readonly order: RotationOrder;
  readonly hooks: Pick<Hooks, 'of' | 'gateOf' | 'requireProgram'>;
  readonly random: Random;
  readonly count: (result: RotationResult) => void;
}

/** The context that requests and background jobs have in common. */
export interface SecretRotationContext extends RecordsDeliveries {
  readonly nowMs: number;
  readonly log: Logger;
  readonly namespace: Uint8Array;
  readonly mount: MountRef;
  transact<T>(run: (storage: StorageTransaction) => T | Promise<T>): Promise<T>;
}
