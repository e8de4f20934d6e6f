import { invalidRequest } from '../../../lib/index.ts';
import { type Operation } from '../../plugin/operations/define-operation.ts';
import { pluginError } from '../../plugin/plugin-errors.ts';
import { ClusterSetting } from '../../plugin/settings/cluster-setting.ts';
import { SingleRecord } from '../../records/single-record.ts';
import type { StorageView } from '../../storage/storage.ts';

export const WAIT_MAX_MS = 32 * 24 * 3_600_000;

const setting = new SingleRecord<{ readonly maxTtlMs: number }>('control-group');

const maxTtlMs = {
  type: 'uint64',
  about: 'Maximum time for a request to be approved and used, whatever its policy says',
} as const;

/** The maximum time that any request may wait. */
export function waitMsMax(storage: Pick<StorageView, 'get'>): number {
  return setting.read(storage)?.maxTtlMs ?? WAIT_MAX_MS;
}

export function configOperations(): readonly Operation[] {
  const path = 'sys/config/control-group';
  const config = new ClusterSetting(setting, { type: 'approval', what: 'Config', path });
  return [
    config.show(
      'Shows the maximum time for requests that need approval',
      { maxTtlMs },
      (stored) => {
        if (stored !== undefined) return stored;
        throw pluginError(
          'approval.not-found',
          'No maximum time for approval requests is configured',
        );
      },
    ),
    config.put({
      name: 'configure',
      summary: 'Sets the maximum time for requests that need approval',
      requestFields: { maxTtlMs },
      ignoresStored: true,
      changed(_, request) {
        if (request.maxTtlMs < 1 || request.maxTtlMs > WAIT_MAX_MS)
          throw invalidRequest('max_ttl must be from 1 second to 32 days');
        return { maxTtlMs: request.maxTtlMs };
      },
    }),
    config.remove('Removes the maximum time for requests that need approval'),
  ];
}
