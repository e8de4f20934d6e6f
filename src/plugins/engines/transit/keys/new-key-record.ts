import { isMlDsa, requireMlDsa } from '../../../../formats/key-pairs/index.ts';
import { invalid } from './faults.ts';
import { isRotatable, type KeyRecord } from './key-record.ts';
import { can, cipherOf, DEFAULT_TYPE, type KeyType, keyTypes } from './key-type.ts';

const HOUR_MS = 3_600_000;

/** The request fields for the settings of a new key, whether it is created here or imported. */
export const keySettingFields = {
  type: { type: 'string', max: 32, about: `"${keyTypes.join('", "')}"; ${DEFAULT_TYPE} if empty` },
  derived: { type: 'bool', about: 'Derive a different key for each context' },
  exportable: { type: 'bool', about: "Allow export; this can't be undone" },
  allowPlaintextBackup: { type: 'bool', about: "Allow plaintext backups; this can't be undone" },
  autoRotatePeriodMs: {
    type: 'uint64',
    about: 'How often it is rotated automatically; at least an hour; 0: never',
  },
} as const;

export interface RequestedKey {
  readonly type: string;
  readonly derived: boolean;
  readonly convergentEncryption?: boolean;
  readonly exportable: boolean;
  readonly allowPlaintextBackup: boolean;
  readonly autoRotatePeriodMs: number;
}

/**
 * The record of a requested key, without versions yet.
 * @throws StrongroomError `request.invalid` for settings that contradict each other.
 */
export function newKeyRecord(request: RequestedKey, keySize = 0): KeyRecord {
  const type = keyTypes.find((candidate) => candidate === (request.type || DEFAULT_TYPE));
  if (type === undefined) throw invalid(`unknown key type ${JSON.stringify(request.type)}`);
  if (isMlDsa(type)) requireMlDsa();
  requireSense(type, request, keySize);
  requirePeriod(request.autoRotatePeriodMs);
  return {
    type,
    latest: 0,
    latestAtMs: 0,
    minDecryption: 1,
    ...(request.derived && { isDerived: true }),
    ...(request.convergentEncryption === true && { isConvergent: true }),
    ...(request.exportable && { isExportable: true }),
    ...(request.allowPlaintextBackup && { mayBackUp: true }),
    ...(request.autoRotatePeriodMs > 0 && { rotateMs: request.autoRotatePeriodMs }),
    ...(type === 'hmac' && { keyBytes: keySize || 32 }),
  };
}

function requireSense(type: KeyType, request: RequestedKey, keySize: number): void {
  const { derived, convergentEncryption: isConvergent = false } = request;
  if (derived && !can.derive(type)) throw invalid(`keys of the type ${type} cannot be derived`);
  if (isConvergent && !derived)
    throw invalid('convergent encryption requires derivation to be enabled');
  if (isConvergent && cipherOf(type) === undefined)
    throw invalid(`keys of the type ${type} do not support convergent encryption`);
  if (keySize !== 0 && type !== 'hmac') throw invalid('"keySize" is valid only for HMAC keys');
  if (keySize !== 0 && (keySize < 32 || keySize > 512))
    throw invalid('"keySize" must be 32 to 512');
}

export function requirePeriod(ms: number): void {
  if (ms > 0 && ms < HOUR_MS) throw invalid('"autoRotatePeriodMs" must be 0, or at least one hour');
}

/** Rejects settings that would have no effect for a key of this type. */
export function requireEffect(key: KeyRecord): void {
  const { isManaged, isExportable, mayBackUp, rotateMs = 0 } = key;
  if (isManaged === true && (isExportable === true || mayBackUp === true))
    throw invalid('its private key never leaves the HSM, and so cannot be exported');
  if (rotateMs > 0 && !isRotatable(key))
    throw invalid('its versions are created outside the vault, so it cannot rotate automatically');
}

/** Checks the length of an imported symmetric key. */
export function requireLength(type: KeyType, bytes: number): void {
  const wanted = cipherOf(type)?.keyBytes;
  const isFit = wanted === undefined ? bytes >= 32 && bytes <= 512 : bytes === wanted;
  if (!isFit) throw invalid(`a key of the type ${type} cannot have ${bytes} bytes`);
}
