import type { Payload } from '../../../lib/index.ts';
import {
  decodeRecord,
  defineOperation,
  encodeRecord,
  type MessageSpec,
  type Operation,
  revision,
} from '../../../vault/index.ts';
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

export const settingOperations: readonly Operation[] = [
  ...settingPair('Settings', 'config/keys', { disableUpsert }),
  ...settingPair('CacheSettings', 'cache-config', { size }, ({ size: request = 0 }) => {
    if (request > 0 && request < 10) throw invalid('"size" is less than 10, and not 0');
  }),
];

/** Operations that read and change some of the settings. Both return the current values. */
function settingPair(
  what: string,
  path: string,
  fields: MessageSpec,
  check: (request: Partial<Settings>) => void = () => {},
): readonly Operation[] {
  const response: MessageSpec = { revision, ...fields };
  const face = {
    pathTemplate: `{mount}/${path}`,
    engine: ENGINE,
    response,
  };
  return [
    defineOperation({
      ...face,
      name: `transit.get${what}`,
      summary: `Reads settings at ${path}`,
      capability: 'read',
      request: { mount },
      run: { kind: 'read', handle: (c) => ({ ...settingsOf(c) }) },
    }),
    defineOperation({
      ...face,
      name: `transit.put${what}`,
      summary: `Changes settings at ${path}`,
      capability: 'update',
      request: { mount, ...fields },
      run: {
        kind: 'write',
        handle(c, request: Payload) {
          const changes: Partial<Settings> = Object.fromEntries(
            Object.keys(fields).map((name) => [name, request[name]]),
          );
          check(changes);
          const changed = { ...settingsOf(c), ...changes };
          c.storage.put(c.mount.area(SETTING), [NAME], encodeRecord(changed));
          return changed;
        },
      },
    }),
  ];
}
