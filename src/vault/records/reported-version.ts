import { utf8Text } from '../../lib/index.ts';
import type { Store } from '../../store/index.ts';
import { systemKey } from '../storage/system-record.ts';
import { Setting } from './setting.ts';

/** The version of Vault that the cluster reports. Absent in a cluster of an earlier release, until an operator sets it. */
export const reportedVersion = new Setting<{ readonly version: string }>('vault-version');

/** A plain copy for sealed nodes. The leader writes it, and nothing else depends on it. */
export const REPORTED_VERSION_RECORD = 'content/vault-version';

export function copiedVersion(store: Store): string | undefined {
  using view = store.view();
  const copy = view.get(systemKey(REPORTED_VERSION_RECORD));
  return copy && utf8Text(copy.value);
}
