import {
  ClusterSetting,
  changedFields,
  changeOf,
  defineOperation,
  type MessageOf,
  type MessageSpec,
  type Operation,
  revision,
  steeringFields,
} from '../../../vault/index.ts';
import { SingleRecord } from '../../../vault/records/index.ts';
import type { RecordCache } from '../../../vault/storage/index.ts';

const PATH = 'sys/sync/config';
const fields = {
  isDisabled: {
    type: 'bool',
    httpName: 'disabled',
    about: 'Pause secret sync. Changes in the meantime are synced when this is false again',
  },
  queueCapacity: {
    type: 'uint32',
    about: 'Secrets that can wait to be synced to a destination; the others are queued later',
  },
} as const satisfies MessageSpec;

type SyncSettings = MessageOf<typeof fields>;

/** The default settings for copies, as in Vault. */
const USUAL: SyncSettings = { isDisabled: false, queueCapacity: 1_000_000 };
const setting = new SingleRecord<SyncSettings>('copies');

export function syncSettings(records: RecordCache): SyncSettings {
  return records.read(setting.kind, '') ?? USUAL;
}

/** @param changed called on the leader after each change. */
export function settingOperations(changed: () => void): readonly Operation[] {
  const shared = { pathTemplate: PATH, rootNamespaceOnly: true } as const;
  const config = new ClusterSetting(setting, { type: 'sync', what: 'Config', path: PATH });
  const change = (name: 'sync.configure' | 'sync.patchConfig', capability: 'update' | 'patch') =>
    defineOperation({
      ...shared,
      name,
      summary: `Pauses or resumes secret sync${capability === 'patch' ? ', by a patch' : ''}`,
      capability,
      setting: capability === 'update' ? { defaults: USUAL } : undefined,
      request: changeOf(fields),
      response: { revision, ...fields },
      run: {
        kind: 'write',
        handle(c, request) {
          const after = changedFields(fields, request, setting.read(c.storage), USUAL);
          setting.put(c.storage, after);
          c.afterCommit(changed);
          return after;
        },
      },
    });
  return [
    change('sync.configure', 'update'),
    change('sync.patchConfig', 'patch'),
    config.show('Shows whether secret sync is enabled', fields, (stored) => stored ?? USUAL),
    defineOperation({
      ...shared,
      name: 'sync.resetConfig',
      summary: 'Restores the default settings of secret sync',
      capability: 'delete',
      request: steeringFields,
      response: { revision },
      run: {
        kind: 'write',
        handle(c) {
          setting.delete(c.storage);
          c.afterCommit(changed);
          return {};
        },
      },
    }),
  ];
}
