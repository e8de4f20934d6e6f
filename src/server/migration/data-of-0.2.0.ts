import { ALLOWED_FORMAT_RECORD, FROM_020_RECORD } from '../../vault/index.ts';

/** The records that {@link isOf020} reads. */
export const ORIGIN_RECORDS = [ALLOWED_FORMAT_RECORD, FROM_020_RECORD];

/** Why a node with such data does not serve. */
export const AWAITS_MIGRATION =
  'its data is not migrated yet. That begins by itself once a voter with this release is unsealed and has a majority, so update a voter before the read replicas';

/**
 * Whether a state's policies and roles without a mark come from 0.2.0 or earlier. These releases stored no format, and
 * whichever release first gives such data a format writes `FROM_020_RECORD` in the same entry.
 */
export function isOf020(has: (record: string) => boolean): boolean {
  return has(FROM_020_RECORD) || !has(ALLOWED_FORMAT_RECORD);
}
