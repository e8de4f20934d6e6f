import type { Operation } from '../plugin/operations/define-operation.ts';

/** The verbs of operations that only end access or free space. A test lists all operations that match. */
const REMOVAL =
  /\.(?!undelete)(?:\w*(?:revoke|destroy|purge|delete|remove|trim|tidy|sweep|checkIn)\w*|lock|end)$/i;

/** Whether an operation revokes or deletes. No limit of a tenant stands in its way. */
export function isRemoval({ capability, effect, name, setting }: Operation): boolean {
  return capability === 'delete' || (effect === 'write' && !setting && REMOVAL.test(name));
}
