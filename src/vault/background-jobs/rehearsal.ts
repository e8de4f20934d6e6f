import type { Store } from '../../store/index.ts';
import { systemKey } from '../storage/system-record.ts';

/** The record that marks a copy of a cluster which may still run. The next ordinary restore removes it. */
export const REHEARSAL_RECORD = 'cluster/rehearsal';

/** Whether background jobs must rest, because they would rotate the original's passwords and revoke its leases. */
export function isRehearsal(store: Pick<Store, 'view'>): boolean {
  using view = store.view();
  return view.get(systemKey(REHEARSAL_RECORD)) !== undefined;
}
