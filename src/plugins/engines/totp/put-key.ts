import { otpKeyOfText } from '../../../formats/base32/index.ts';
import { pngOf } from '../../../formats/png/index.ts';
import { QR_BYTES_MAX, qrCodeOf } from '../../../formats/qr-code/index.ts';
import { invalidRequest } from '../../../lib/index.ts';
import {
  defineOperation,
  type MessageOf,
  type MessageSpec,
  type Operation,
  revision,
  type WriteContext,
} from '../../../vault/index.ts';
import { partsOfUrl, urlOfKey } from './key-text.ts';
import { described, form, keys, mount, name, type StoredKey } from './records.ts';

const KEY_BYTES = 20;
const KEY_BYTES_MAX = 1024;
const QR_PIXELS = 200;
const QR_PIXELS_MAX = 2000;
const PERIOD_MS = 30_000;

const keyRequestFields = {
  generate: { type: 'bool', about: 'Create a new key, to check codes with' },
  exported: { type: 'bool', optional: true, about: 'Return a new key; default true' },
  keySize: {
    type: 'uint32',
    optional: true,
    max: KEY_BYTES_MAX,
    about: 'Its length in bytes; default 20',
  },
  url: {
    type: 'string',
    sensitive: true,
    about: 'The URL in the QR code of another service: "otpauth://totp/..."',
  },
  key: { type: 'string', sensitive: true, about: 'The key of another service in base32' },
  ...described,
  periodMs: { ...form.periodMs, optional: true, about: 'How long a code is valid; default 30 s' },
  algorithm: { ...form.algorithm, about: `${form.algorithm.about}; default "SHA1"` },
  digits: { ...form.digits, optional: true, about: 'Digits of a code: 6 (default) or 8' },
  skew: {
    type: 'uint32',
    optional: true,
    about: 'Periods before and after the present one that are also accepted: 0 or 1 (default)',
  },
  qrSize: {
    type: 'uint32',
    optional: true,
    max: QR_PIXELS_MAX,
    about: 'Width of the QR code in pixels; default 200; 0: none',
  },
} as const satisfies MessageSpec;
type KeyRequest = MessageOf<typeof keyRequestFields>;

export function putKey(): Operation {
  return defineOperation({
    name: 'totp.putKey',
    summary: 'Creates a key, or stores the key of another service',
    pathTemplate: keys.path,
    engine: 'totp',
    capability: 'create-or-update',
    isCreatedByEither: true,
    exists: (storage, at, { name: request }) =>
      keys.read({ storage, mount: at }, request) !== undefined,
    request: { mount, name, ...keyRequestFields },
    response: {
      revision,
      url: {
        type: 'string',
        sensitive: true,
        httpUnset: 'left-out',
        about: 'The new key as a URL, for authenticator apps',
      },
      barcode: {
        type: 'bytes',
        sensitive: true,
        httpUnset: 'left-out',
        about: 'The same URL as a QR code (PNG)',
      },
    },
    run: {
      kind: 'write',
      handle(c, request) {
        const stored = request.generate ? newKey(c, request) : importedKey(request);
        const before = keys.read(c, request.name);
        // Writing the same key again must not make a used code valid again.
        const usedUntilMs = before?.key === stored.key ? before.usedUntilMs : 0;
        keys.write(c, request.name, { ...stored, usedUntilMs });
        if (!request.generate || request.exported === false) return {};
        const url = urlOfKey({ ...stored, key: Buffer.from(stored.key, 'base64') });
        const pixels = request.qrSize ?? QR_PIXELS;
        return pixels === 0 ? { url } : { url, barcode: pictureOf(url, pixels) };
      },
    },
  });
}

/** @throws StrongroomError `request.invalid` */
function pictureOf(url: string, pixels: number): Uint8Array {
  if (Buffer.byteLength(url) > QR_BYTES_MAX)
    throw invalidRequest(
      'Cannot create a QR code: the key and its names are too long for one, shorten them or set qr_size to 0',
    );
  return pngOf(qrCodeOf(url), pixels);
}

function newKey({ random }: WriteContext, request: KeyRequest): StoredKey {
  if (request.key !== '')
    throw invalidRequest('Cannot both generate a key and use yours: leave out key or generate');
  if (request.url !== '')
    throw invalidRequest('Cannot both generate a key and use yours: leave out url or generate');
  if (request.accountName === '') throw invalidRequest('A new key needs an account_name');
  if (request.issuer === '') throw invalidRequest('A new key needs an issuer');
  const size = request.keySize ?? KEY_BYTES;
  if (size === 0) throw invalidRequest('key_size must be at least 1');
  return storedKey(random.bytes(size), request);
}

function importedKey(request: KeyRequest): StoredKey {
  const parts = request.url === '' ? undefined : partsOfUrl(request.url);
  if (request.url !== '' && parts === undefined)
    throw invalidRequest('Cannot read url: it must start with "otpauth://totp/"');
  const { secret = request.key, period, digits, algorithm, issuer, accountName } = parts ?? {};
  if (secret === '') throw invalidRequest('Set key or url, or use generate to create a key');
  const key = otpKeyOfText(secret);
  if (key === undefined) throw invalidRequest('Cannot read key: it must be base32 (A-Z and 2-7)');
  return storedKey(key, {
    ...request,
    issuer: issuer || request.issuer,
    accountName: accountName || request.accountName,
    periodMs: period === undefined ? request.periodMs : Number(period) * 1000,
    digits: digits === undefined ? request.digits : Number(digits),
    algorithm: algorithm || request.algorithm,
  });
}

/** @throws StrongroomError `request.invalid` */
function storedKey(key: Uint8Array, request: KeyRequest): StoredKey {
  const { issuer, accountName, periodMs = PERIOD_MS, digits = 6, skew = 1 } = request;
  const algorithm = request.algorithm || 'SHA1';
  if (digits !== 6 && digits !== 8) throw invalidRequest('digits must be 6 or 8');
  if (algorithm !== 'SHA1' && algorithm !== 'SHA256' && algorithm !== 'SHA512')
    throw invalidRequest('algorithm must be SHA1, SHA256 or SHA512');
  if (!Number.isSafeInteger(periodMs) || periodMs < 1000 || periodMs % 1000 !== 0)
    throw invalidRequest('period must be a number of whole seconds, at least 1');
  if (skew > 1) throw invalidRequest('skew must be 0 or 1');
  return {
    key: Buffer.from(key).toString('base64'),
    issuer,
    accountName,
    form: { algorithm, digits, periodMs },
    skew,
    usedUntilMs: 0,
    wrong: 0,
    wrongSinceMs: 0,
  };
}
