/**
 * Turns a role or configuration, as Vault and OpenBao store it, into the request that would have created it. So it
 * passes the checks of our own API. Fields that are not mentioned here are passed on, because the API refuses the
 * restrictions that it cannot obey.
 */
import { invalidRequest, isPayload, type Payload } from '../../../../lib/index.ts';
import { type Converter, eachEntry, type Item, type OldMount } from '../converter.ts';
import type { OldStorage } from '../reader/old-storage.ts';

export type Fields = Record<string, unknown>;

/** One kind of stored JSON object. Lists of field names are separated by spaces. */
export interface StoredSetting {
  /** Its storage path below the mount, or their folder with "/" at the end. */
  readonly stored: string;
  /** The same in the API, if it differs. */
  readonly path?: string;
  /** The kind of items in the report, if its path doesn't say it. */
  readonly what?: string;
  /** The name of an object inside it whose fields are its own in the API. */
  readonly inner?: string;
  /** Values of fields that are not stored while they are empty, so that a later import clears them. */
  readonly absent?: Payload;
  /** Pairs "stored:api". If several stored fields have one name in the API, the first that has a value counts. */
  readonly renamed?: string;
  /** Fields in nanoseconds, by their names in the API. */
  readonly durations?: string;
  /** Internal state, and settings that change nothing for clients. */
  readonly dropped?: string;
  /** Fields that keep the object out if they have a value, other than one that follows "=". */
  readonly refused?: string;
  /** Settings that restrict nothing and cannot come, with the reason. They are reported if they have a value. */
  readonly left?: Readonly<Record<string, string>>;
  /** @throws StrongroomError if the object cannot come. */
  adjust?(fields: Fields): Fields;
  /** Returns the item that completes a written object, with what the API cannot set. */
  completed?(name: string, fields: Fields): Item | undefined;
}

/** The converter of a mount with settings. @param others its other entries: indexes, and those of `otherItems`. */
export function settingsConverter(
  settings: readonly StoredSetting[],
  others: readonly string[] = [],
  otherItems: (mount: OldMount) => Iterable<Item> = () => [],
): Converter {
  return {
    knows: [...settings.map(({ stored }) => stored), ...others],
    *convert(mount) {
      yield* settingItems(mount.storage, settings);
      yield* otherItems(mount);
    },
  };
}

export function* settingItems(
  storage: OldStorage,
  settings: readonly StoredSetting[],
): Generator<Item> {
  for (const setting of settings) {
    const { stored, path: base = stored } = setting;
    const isFolder = stored.endsWith('/');
    const folder = base.split('/').at(-2) ?? '';
    const what =
      setting.what ?? (isFolder ? folder.replace('-', ' ').replace(/s?$/, 's') : 'settings');
    yield* eachEntry(storage, stored, what, ({ name, json }) => {
      if (!isFolder && name !== '') return undefined;
      const path = base + name;
      const { fields, left } = fieldsOf(setting, json());
      const body = setting.adjust?.(fields) ?? fields;
      return [
        {
          kind: 'write',
          what,
          path,
          body,
          grantsAccess: ['roles', 'users'].includes(what),
          ...(isFolder ? {} : { stays: true }),
        },
        ...left.map((why) => ({ kind: 'left', what: 'fields', path, why }) as const),
      ];
    });
    if (setting.completed === undefined) continue;
    // What cannot be converted was reported above.
    for (const item of eachEntry(storage, stored, what, ({ name, json }) => {
      const { fields } = fieldsOf(setting, json());
      setting.adjust?.(fields);
      return setting.completed?.(name, fields);
    }))
      if (item.kind !== 'left') yield item;
  }
}

/** Returns the fields by their names in the API, and the reason for each that is left out. */
function fieldsOf(setting: StoredSetting, { [setting.inner ?? '']: inner, ...outer }: Payload) {
  const fields: Fields = { ...setting.absent };
  for (const [name, value] of Object.entries({ ...outer, ...(inner as Payload | undefined) }))
    fields[snakeCase(name)] = value;
  for (const pair of words(setting.renamed)) {
    const [from = '', to = ''] = pair.split(':');
    if (!Object.hasOwn(fields, from)) continue;
    if (!Object.hasOwn(fields, to) || isEmpty(fields[to])) fields[to] = fields[from];
    delete fields[from];
  }
  for (const name of words(setting.durations))
    if (typeof fields[name] === 'number') fields[name] = Math.round(fields[name] / 1e9);
  for (const [name = '', usual] of words(setting.refused).map((entry) => entry.split('=')))
    if (!isEmpty(fields[name]) && fields[name] !== usual)
      throw invalidRequest(`its setting ${name} is not supported`);
  const left = Object.entries(setting.left ?? {}).filter(([name]) => !isEmpty(fields[name]));
  for (const name of [...words(setting.dropped), ...Object.keys(setting.left ?? {})])
    delete fields[name];
  return {
    fields,
    left: left.map(([name, why]) => `its ${name} is left out, because ${why}`),
  };
}

/** A folder of objects that cannot come. */
export function unsupported(stored: string, why: string): StoredSetting {
  return {
    stored,
    adjust() {
      throw invalidRequest(why);
    },
  };
}

const TOKEN_TYPES = ['default', 'service', 'batch', 'default-service', 'default-batch'];

/** Adds the settings of tokens, which all auth methods store alike, some under older names. */
export function issuingTokens(setting: StoredSetting): StoredSetting {
  const older = ['policies', 'ttl', 'max_ttl', 'period', 'num_uses', 'bound_cidrs'];
  return {
    ...setting,
    renamed: `${setting.renamed ?? ''} ${older.map((name) => `${name}:token_${name}`).join(' ')}`,
    refused: `${setting.refused ?? ''} token_strictly_bind_ip alias_metadata`,
    durations: `${setting.durations ?? ''} token_ttl token_max_ttl token_explicit_max_ttl token_period`,
    adjust(fields) {
      const type = fields['token_type'] ?? 0;
      const named = { ...fields, token_type: TOKEN_TYPES[Number(type)] ?? type };
      return setting.adjust?.(named) ?? named;
    },
  };
}

export const ROTATION_STATE = 'rotation_window rotation_id disable_automated_rotation';

/** What Azure's plug-ins store about a change of their own secret. */
export const AZURE_SECRET_STATE =
  'client_secret_key_id new_client_secret new_client_secret_created new_client_secret_expiration_date new_client_secret_key_id root_password_expiration_date';

export function isEmpty(value: unknown): boolean {
  return typeof value === 'object' && value !== null ? Object.keys(value).length === 0 : !value;
}

/** Whether Go has stored the zero value of a type, also of a time or a struct. Such a setting asks for nothing. */
export function isZero(value: unknown): boolean {
  if (isPayload(value)) return Object.values(value).every(isZero);
  return isEmpty(value) || value === '0001-01-01T00:00:00Z' || value === '0s';
}

const words = (list = ''): readonly string[] => list.split(' ').filter((word) => word !== '');

/** Fields without a name for JSON are stored under their name in Go, such as "AllowedDNSSANs". */
function snakeCase(name: string): string {
  return name
    .replace(/(SAN|CIDR)s/, (_, word: string) => `${word[0]}${word.slice(1).toLowerCase()}s`)
    .replace(/(?<=[a-z\d])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/g, '_')
    .toLowerCase();
}
