import {
  type MessageOf,
  MountRecords,
  type OutsideOnly,
  type ReadsMount,
} from '../../../vault/index.ts';
import type { MountIdentity } from '../../features/index.ts';
import type { rootFields } from './root-fields.ts';

/** The numbers of the AWS engine's kinds of records. They are stored on disk, so never change them. */
export const kinds = {
  /** The settings of the AWS account. */
  root: 1,
  /** The access key with which the vault manages the AWS account. */
  rootKey: 2,
  /** The configured lifetime of IAM users. */
  times: 3,
  /** Roles, by name. */
  role: 4,
  /** The lease of each user, by the user's name. */
  user: 5,
  /** Static roles, by name. */
  staticRole: 6,
  /** The keys of static roles, by the user's name. */
  staticKey: 7,
} as const;

/** The key of the only record of a kind. */
export const ONLY = 'config';

/** The stored settings of an AWS account. The access key has its own record, because it is rotated. */
export interface AwsRoot extends Omit<MessageOf<typeof rootFields>, 'accessKey'> {
  /** The number of the AWS account; "" if it is unknown. */
  readonly account: string;
  readonly isOutsideOnly: OutsideOnly;
  /** The identity in the tokens with which the vault assumes `roleArn`. */
  readonly identity?: MountIdentity;
}

export const roots = new MountRecords<AwsRoot>(kinds.root);
export const userLeases = new MountRecords<{ readonly lease: string }>(kinds.user);

export function rootOf(c: ReadsMount): AwsRoot | undefined {
  return roots.read(c, ONLY);
}
