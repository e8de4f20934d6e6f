import type { Clock, SecretBytes } from '../../../lib/index.ts';
import type { ExportControls } from '../../../plugins/features/index.ts';
import { checkRootProof, type Seal } from '../../../seal/index.ts';
import type { SystemRecords } from '../../cluster/records/system-records.ts';
import { allowedFormat } from '../../cluster/upgrades/formats-in-use.ts';

/** Connects the operations `export.*` to the seal and to the cluster's format. */
export function createExportControls(deps: {
  readonly seal: Seal;
  readonly records: SystemRecords;
  readonly clock: Clock;
}): ExportControls {
  let root: SecretBytes | undefined;
  deps.seal.onUnsealed((opened) => {
    root = opened;
  });
  deps.seal.onSealed(() => {
    root = undefined;
  });
  return {
    isRootProof: (answer) =>
      root !== undefined && checkRootProof(root, answer, deps.clock) === 'proved',
    dataFormat: () => allowedFormat(deps.records),
  };
}
