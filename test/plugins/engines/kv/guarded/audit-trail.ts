import { createHmac } from 'node:crypto';
import { openFileSink } from '../../../../../src/plugins/audit-sinks/index.ts';
import { findRecords } from '../../../../../src/server/audit/audit-search.ts';
import type { TellingRecord } from '../../../../harness/vault.ts';
import { sinkOptions } from '../../../audit-sinks/chain-fixture.ts';

const EVERYTHING = {
  who: '',
  entityIds: [],
  correlationId: '',
  operation: '',
  remoteAddress: '',
  fromMs: 0,
  untilMs: 0,
  before: 0,
  limit: 0,
  below: false,
};

/** The hash in the audit records of `startVault`. */
export const auditHash = (value: string) =>
  `hmac-sha256:${createHmac('sha256', 'audit').update(value).digest('hex')}`;

/** Writes records to a new audit file, and returns the search that a node would run on it. */
export async function auditTrail(file: string, records: readonly TellingRecord[]) {
  const sink = await openFileSink(sinkOptions(file));
  await Promise.all(
    records.map(({ type, fields }) =>
      sink.append({ type, members: [JSON.stringify(fields).slice(1, -1)] }),
    ),
  );
  await sink.close();
  return async (path: string, only = '') =>
    (await findRecords(file, { ...EVERYTHING, path, only }, auditHash)).records ?? [];
}
