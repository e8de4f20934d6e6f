import type { Random } from '../../../lib/index.ts';
import type { PasswordRotator, RotationOrder } from '../../account-rotation/index.ts';
import type { Directories } from './directories.ts';
import type { DirectoryLogins } from './directory-logins.ts';

/** Objects that the engine's operations share. */
export interface Parts {
  readonly directories: Directories;
  /** The kinds of mounts that log in to directories: this engine and auth methods. */
  readonly logins: readonly DirectoryLogins[];
  readonly rotator: PasswordRotator;
  /** The order of rotations, which may include other engines. */
  readonly order: RotationOrder;
  readonly random: Random;
}
