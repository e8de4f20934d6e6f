import type { Caller } from './caller.ts';

/** Whether this is the token that Terraform's provider creates for a run. */
export function isOfTerraform(record: Caller['record']): boolean {
  const isForOneRun = !record.renewable && record.explicitMaxTtlMs > 0 && record.role === undefined;
  // A broker may hand such tokens to different people, so the name must say that they are Terraform's.
  return isForOneRun && record.displayName.includes('terraform');
}
