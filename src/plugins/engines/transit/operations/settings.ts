import {
  decodeRecord,
  type MessageSpec,
  MountRecords,
  MountSetting,
  type Operation,
  type ReadsMount,
} from '../../../../vault/index.ts';
import { invalid } from '../keys/faults.ts';
import { type InMount, SETTING } from '../keys/key-record.ts';
import { ENGINE } from '../messages.ts';

/** The settings of a transit mount. */
interface Settings {
  readonly disableUpsert: boolean;
  readonly size: number;
}

const NAME = 'settings';
const defaults: Settings = { disableUpsert: false, size: 0 };

export function settingsOf({ storage, mount }: InMount): Settings {
  const stored = storage.read(mount.area(SETTING), [NAME], decodeRecord<Partial<Settings>>);
  return { ...defaults, ...stored };
}

const disableUpsert = {
  type: 'bool',
  about: 'Refuse to encrypt with a missing key instead of creating it',
} as const;
const size = {
  type: 'uint32',
  about: 'No effect; stored for tools that set it',
} as const;

/** Both paths share one record. */
const shared = { type: ENGINE, kind: SETTING, onlyName: NAME, ifUnset: 'defaults' } as const;
const records = new MountRecords<Partial<Settings>>(SETTING);

function part(what: string, path: string, readableFields: MessageSpec) {
  // A write at the other path must not make this one exist for `cas=0`.
  const stored = (c: ReadsMount) =>
    Object.entries(records.read(c, NAME) ?? {}).find(
      ([name, value]) => name in readableFields && value,
    );
  return new MountSetting<Settings>({
    ...shared,
    what,
    path,
    readableFields,
    defaults,
    setting: { stored },
  });
}
const keyConfig = part('Settings', '{mount}/config/keys', { disableUpsert });
const cacheConfig = part('CacheSettings', '{mount}/cache-config', { size });

export const settingOperations: readonly Operation[] = [
  keyConfig.show('Shows the settings for all keys of the mount'),
  keyConfig.configure({
    ...keyConfig.echo,
    summary: 'Changes the settings for all keys of the mount',
    moreFields: { disableUpsert },
    checked: (stored, { request }) => ({ ...stored, disableUpsert: request.disableUpsert }),
  }),
  cacheConfig.show('Shows the cache size'),
  cacheConfig.configure({
    ...cacheConfig.echo,
    summary: 'Stores a cache size, which has no effect',
    moreFields: { size },
    checked(stored, { request }) {
      if (request.size > 0 && request.size < 10) throw invalid('"size" must be 0, or at least 10');
      return { ...stored, size: request.size };
    },
  }),
];
