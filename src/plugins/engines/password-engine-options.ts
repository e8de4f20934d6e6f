import type { Random } from '../../lib/index.ts';
import type { RotationOrder, RotationResult } from '../account-rotation/index.ts';

/** The options of an engine that changes passwords at other servers. */
export interface PasswordEngineOptions {
  readonly random?: Random;
  /** Called after each attempt to change a password. */
  readonly countRotation?: (result: RotationResult) => void;
  /** The order of rotations, which may include other engines. */
  readonly order?: RotationOrder;
}
