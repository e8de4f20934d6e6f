import {
  decodeRecord,
  defineOperation,
  encodeRecord,
  type Operation,
  revision,
  type WriteContext,
} from '../../../../vault/index.ts';
import { invalid } from '../keys/faults.ts';
import { type InMount, SETTING } from '../keys/key-record.ts';
import { ENGINE, keyFields } from '../messages.ts';

/** The settings of a transit mount. */
interface Settings {
  readonly disableUpsert: boolean;
  readonly size: number;
}

const NAME = 'settings';

export function settingsOf({ storage, mount }: InMount): Settings {
  const stored = storage.read(mount.area(SETTING), [NAME], decodeRecord<Partial<Settings>>);
  return { disableUpsert: false, size: 0, ...stored };
}

const { mount } = keyFields;
const disableUpsert = {
  type: 'bool',
  about: 'Refuse to encrypt with a missing key instead of creating it',
} as const;
const size = {
  type: 'uint32',
  about: 'No effect; stored for tools that set it',
} as const;

const keyConfig = {
  pathTemplate: '{mount}/config/keys',
  engine: ENGINE,
  response: { revision, disableUpsert },
} as const;
const cacheConfig = {
  pathTemplate: '{mount}/cache-config',
  engine: ENGINE,
  response: { revision, size },
} as const;

export const settingOperations: readonly Operation[] = [
  defineOperation({
    ...keyConfig,
    name: 'transit.getSettings',
    summary: 'Shows the settings for all keys of the mount',
    capability: 'read',
    request: { mount },
    run: { kind: 'read', handle: (c) => ({ disableUpsert: settingsOf(c).disableUpsert }) },
  }),
  defineOperation({
    ...keyConfig,
    name: 'transit.putSettings',
    setting: {},
    summary: 'Changes the settings for all keys of the mount',
    capability: 'update',
    request: { mount, disableUpsert },
    run: {
      kind: 'write',
      handle: (c, request) => change(c, { disableUpsert: request.disableUpsert }),
    },
  }),
  defineOperation({
    ...cacheConfig,
    name: 'transit.getCacheSettings',
    summary: 'Shows the cache size',
    capability: 'read',
    request: { mount },
    run: { kind: 'read', handle: (c) => ({ size: settingsOf(c).size }) },
  }),
  defineOperation({
    ...cacheConfig,
    name: 'transit.putCacheSettings',
    setting: {},
    summary: 'Stores a cache size, which has no effect',
    capability: 'update',
    request: { mount, size },
    run: {
      kind: 'write',
      handle(c, request) {
        if (request.size > 0 && request.size < 10)
          throw invalid('"size" must be 0, or at least 10');
        return change(c, { size: request.size });
      },
    },
  }),
];

function change<Changes extends Partial<Settings>>(c: WriteContext, changes: Changes): Changes {
  c.storage.put(c.mount.area(SETTING), [NAME], encodeRecord({ ...settingsOf(c), ...changes }));
  return changes;
}
