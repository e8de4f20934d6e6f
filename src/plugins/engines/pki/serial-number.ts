import { hex, type Random } from '../../../lib/index.ts';

const HOUR_MS = 3_600_000;
const EPOCH_MS = Date.UTC(2020);
/** The latest hour that a serial number can encode, almost 500 years after 2020. */
const HOURS_MAX = 0x3f_ffff;
const RANDOM_BYTES = 17;
const FOLDER_DIGITS = 6;

/**
 * Generates a serial number of 20 bytes, of which 17 are random, so that numbers are unique and can't be guessed (RFC
 * 5280 4.1.2.2). The others contain the hour in which the certificate ends. This groups certificates by their end in
 * the store, so that expired ones are found without reading the others.
 */
export function newSerial(random: Random, notAfterMs: number): string {
  return `${folderOfHour(notAfterMs)}${hex(random.bytes(RANDOM_BYTES))}`;
}

/** The folder for certificates that end in the same hour as `ms`. Folders sort by time. */
export function folderOfHour(ms: number): string {
  const hour = Math.min(Math.max(0, Math.floor((ms - EPOCH_MS) / HOUR_MS)), HOURS_MAX);
  // The second highest bit is set, so that the serial number always has its full length. The highest bit is the sign.
  return (0x40_0000 + hour).toString(16);
}

/** Where the record of a serial number is stored. This also works for numbers of other programs. */
export const pathOfSerial = (serial: string): readonly [folder: string, serial: string] => [
  serial.slice(0, FOLDER_DIGITS).padStart(FOLDER_DIGITS, '0'),
  serial,
];

/** Formats a serial number such as "12ab" as "12:ab", as in Vault's API. */
export const formatSerial = (serial: string): string => serial.replace(/..(?=.)/g, '$&:');

export const serialDigits = (text: string): string =>
  text.trim().replace(/[:-]/g, '').toLowerCase();

/** Parses a serial number in any common format; undefined if it is invalid. */
export function serialIn(text: string): string | undefined {
  const digits = serialDigits(text);
  if (!/^[0-9a-f]{1,64}$/.test(digits)) return undefined;
  const even = digits.length % 2 === 0 ? digits : `0${digits}`;
  return even.replace(/^(?:00)+(?=.)/, '');
}
