import { z } from 'zod';
import { utf8Text } from '../../../lib/index.ts';
import type { SystemRecords } from '../records/system-records.ts';

export const VERSIONS_RECORD = 'cluster/versions';

const versionsSchema = z.array(z.object({ version: z.string(), installedAtMs: z.number() }));

/** Versions of the program that have led the cluster, oldest first. */
export function knownVersions(records: Pick<SystemRecords, 'get'>) {
  const record = records.get(VERSIONS_RECORD);
  return record === undefined ? [] : versionsSchema.parse(JSON.parse(utf8Text(record.value)));
}
