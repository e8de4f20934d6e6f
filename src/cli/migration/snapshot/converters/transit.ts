import { invalidRequest, type Payload } from '../../../../lib/index.ts';
import { type Converter, eachEntry, type OldNamespace } from '../converter.ts';
import { engineSettings } from './engine-settings.ts';
import { isZero, settingItems } from './stored-setting.ts';

interface OldKey extends Payload {
  readonly type: number;
  readonly keys: Payload | null;
  readonly min_available_version?: number;
}

/** The fields of a key that are obeyed, or that change nothing. Any other may limit its use. */
const KNOWN = new Set(
  `name type keys key_size derived kdf convergent_encryption convergent_version exportable allow_plaintext_backup
  deletion_allowed min_decryption_version min_encryption_version min_available_version latest_version archive_version
  archive_min_version auto_rotate_period Imported AllowImportedKeyRotation backup_info restore_info soft_deleted
  storage_prefix`.split(/\s+/),
);
const what = 'keys';

/** A key and its archive are the two halves of a backup, so they come as one, whether the key allows backups or not. */
export const transitConverter: Converter = {
  // Clients ask for the key that wraps an import each time, so a new one will do.
  knows: ['policy/', 'archive/', 'config/keys', 'config/cache', 'import/'],
  *convert({ storage, namespace }) {
    yield* settingItems(storage, engineSettings.transit);
    yield* eachEntry(storage, 'policy/', what, ({ name, bytes }) => {
      if (name.startsWith('import/')) return undefined;
      const key = parsed<OldKey>(bytes());
      const unknown = Object.keys(key).find((field) => !KNOWN.has(field) && !isZero(key[field]));
      if (unknown !== undefined) throw invalidRequest(`its setting ${unknown} is not supported`);
      const archive = storage.bytes(`archive/${name}`);
      const all = (archive && parsed<{ readonly keys?: readonly Payload[] }>(archive).keys) ?? [];
      const first = key.min_available_version ?? 0;
      // The archive repeats the versions that are in use.
      const older = all.map((version, at) => (key.keys?.[first + at] ? {} : version));
      const policy = { ...key, type: typeOf(key.type, namespace) };
      const whole = JSON.stringify({ policy, archived_keys: { keys: older } }, withoutUnneeded);
      const backup = Buffer.from(whole).toString('base64');
      const value = { backup, isDeleted: key['soft_deleted'] === true };
      return { kind: 'record', what, importer: 'transit.key', name, value };
    });
  },
};

/** Returns OpenBao's number of a type. Vault's differ from 10 on. */
function typeOf(type: number, { product }: OldNamespace): number {
  const [firstOther, hmacOfOpenBao, hmacOfVault] = [10, 10, 11];
  if (product === 'openbao' || type < firstOther) return type;
  if (type === hmacOfVault) return hmacOfOpenBao;
  throw invalidRequest(type === firstOther ? 'it is in an HSM' : 'its type is not supported');
}

/** Long numbers are put in quotes, because JavaScript can't represent them exactly. */
function parsed<T>(bytes: Buffer): T {
  return JSON.parse(bytes.toString().replace(/([:[,]\s*)(\d{16,})(?=\s*[,\]}])/g, '$1"$2"'));
}

function withoutUnneeded(name: string, value: unknown): unknown {
  return value === null || value === '' || name === 'Precomputed' ? undefined : value;
}
