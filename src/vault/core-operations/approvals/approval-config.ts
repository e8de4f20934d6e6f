import { invalidRequest } from '../../../lib/index.ts';
import { revision } from '../../plugin/messages/common-fields.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';
import { pluginError } from '../../plugin/plugin-errors.ts';
import { Setting } from '../../records/setting.ts';
import type { StorageView } from '../../storage/storage.ts';

export const WAIT_MAX_MS = 32 * 24 * 3_600_000;

const setting = new Setting<{ readonly maxTtlMs: number }>('control-group');

const nothing = {} as const satisfies MessageSpec;
const maxTtlMs = {
  type: 'uint64',
  about: 'Maximum time for a request to be approved and used, whatever its policy says',
} as const;

/** The maximum time that any request may wait. */
export function waitMsMax(storage: Pick<StorageView, 'get'>): number {
  return setting.read(storage)?.maxTtlMs ?? WAIT_MAX_MS;
}

export function configOperations(): readonly Operation[] {
  const shared = { pathTemplate: 'sys/config/control-group', rootNamespaceOnly: true } as const;
  return [
    defineOperation({
      ...shared,
      name: 'approval.getConfig',
      summary: 'Shows the maximum time for requests that need approval',
      capability: 'read',
      request: nothing,
      response: { revision, maxTtlMs },
      run: {
        kind: 'read',
        handle({ storage }) {
          const config = setting.read(storage);
          if (config !== undefined) return config;
          throw pluginError(
            'approval.not-found',
            'No maximum time for approval requests is configured',
          );
        },
      },
    }),
    defineOperation({
      ...shared,
      name: 'approval.configure',
      summary: 'Sets the maximum time for requests that need approval',
      capability: 'update',
      setting: {},
      request: { maxTtlMs },
      response: { revision },
      run: {
        kind: 'write',
        handle({ storage }, request) {
          if (request.maxTtlMs < 1 || request.maxTtlMs > WAIT_MAX_MS)
            throw invalidRequest('max_ttl must be from 1 second to 32 days');
          setting.put(storage, { maxTtlMs: request.maxTtlMs });
          return {};
        },
      },
    }),
    defineOperation({
      ...shared,
      name: 'approval.deleteConfig',
      summary: 'Removes the maximum time for requests that need approval',
      capability: 'delete',
      request: nothing,
      response: { revision },
      run: {
        kind: 'write',
        handle({ storage }) {
          setting.delete(storage);
          return {};
        },
      },
    }),
  ];
}
