import { type MessageSpec, MountSetting, type MountSettingOptions } from '../../../vault/index.ts';
import { type IssuersConfig, type KeysConfig, kinds } from './records.ts';

/** Declares the setting at `MOUNT/config/NAME`. */
export function pkiSetting<Stored extends object>(
  name: string,
  options: Partial<MountSettingOptions<Stored>>,
): MountSetting<Stored> {
  const location = { path: `{mount}/config/${name}`, kind: kinds.config, onlyName: name };
  return new MountSetting<Stored>({ type: 'pki', ifUnset: 'defaults', ...location, ...options });
}

const text = (about: string) => ({ type: 'string', max: 512, about }) as const;

export const issuersFields = {
  default: text('The default issuer: its id or name'),
  defaultFollowsLatestIssuer: {
    type: 'bool',
    about: 'A new issuer with a key becomes the default',
  },
} as const satisfies MessageSpec;
export const keysFields = { default: text('The default key: its id or name') } as const;

export const describeIssuers = ({ defaultId, followsLatest }: IssuersConfig) => ({
  default: defaultId,
  defaultFollowsLatestIssuer: followsLatest,
});

export const issuersConfig = pkiSetting<IssuersConfig>('issuers', {
  what: 'IssuersConfig',
  setting: { isOfKeys: true, refersTo: { default: 'pki.putIssuer' } },
  readableFields: issuersFields,
  defaults: { defaultId: '', followsLatest: false },
  describe: describeIssuers,
});

export const keysConfig = pkiSetting<KeysConfig>('keys', {
  what: 'KeysConfig',
  setting: { isOfKeys: true },
  readableFields: keysFields,
  defaults: { defaultId: '' },
  describe: ({ defaultId }) => ({ default: defaultId }),
});
