import { VAULT_CURRENT } from '../../lib/index.ts';
import type { StorageView } from '../storage/storage.ts';
import type { Caller } from './caller.ts';
import { reportedVersion } from './reported-version.ts';

/** Whether the caller is Terraform, in a cluster that has opted for responses that differ from those of earlier releases. */
export function servesTerraform(c: {
  readonly storage: StorageView;
  readonly caller: Caller;
}): boolean {
  return (
    isOfTerraform(c.caller.record) && reportedVersion.read(c.storage)?.version === VAULT_CURRENT
  );
}

export function isOfTerraform(record: Caller['record']): boolean {
  const isForOneRun = !record.renewable && record.explicitMaxTtlMs > 0 && record.role === undefined;
  // A broker may hand such tokens to different people, so the name must say that they are Terraform's.
  return isForOneRun && record.displayName.includes('terraform');
}
