import { type CodeForm } from '../../../lib/index.ts';
import { eachAlone, type MessageSpec, NamedRecords } from '../../../vault/index.ts';
import { mountField, recordNames } from '../common-fields.ts';

/** The number of the TOTP engine's only kind of record. It is stored on disk, so never change it. */
export const KEY = 1;

/** A TOTP key, with the state of its used and wrong codes. */
export interface StoredKey {
  /** The shared secret, in base64. */
  readonly key: string;
  readonly issuer: string;
  readonly accountName: string;
  readonly form: CodeForm;
  readonly skew: number;
  /** End of the time step of the last accepted code. Codes of this step and of earlier ones are rejected. */
  readonly usedUntilMs: number;
  /** The number of wrong codes since `wrongSinceMs`. */
  readonly wrong: number;
  readonly wrongSinceMs: number;
}

export const mount = mountField;
export const name = { type: 'string', max: 128, isName: true, about: 'Name of the key' } as const;
export const described = {
  accountName: { type: 'string', max: 256, about: 'The account that the codes are for' },
  issuer: { type: 'string', max: 256, about: 'The service that asks for the codes' },
} as const satisfies MessageSpec;
export const form = {
  periodMs: { type: 'uint64', about: 'How long a code is valid' },
  algorithm: { type: 'string', max: 16, about: '"SHA1", "SHA256" or "SHA512"' },
  digits: { type: 'uint32', about: 'Digits of a code: 6 or 8' },
} as const satisfies MessageSpec;

export const keys = new NamedRecords<StoredKey>({
  type: 'totp',
  what: 'Key',
  path: '{mount}/keys/{name}',
  request: { mount, name },
  names: recordNames,
  store: eachAlone(({ mount: at }) => at.area(KEY)),
  readableFields: { ...described, ...form },
  setting: false,
});
