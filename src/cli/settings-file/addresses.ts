/** Addresses may contain passwords and tokens, so they are printed and compared in their own way. */
import {
  MASK,
  readDsn,
  readKeywords,
  readUrl,
  withoutPassword,
} from '../../formats/connection-strings/index.ts';
import { isAddressField } from '../../vault/index.ts';

/** A URL, MySQL's form, or PostgreSQL's keywords. */
const ADDRESS = /^(?:[\w+.-]+:\/\/[^\s;]+|(?:\S*@)?tcp\(\S+|(?:\w+=\S* +)*host=.*)$/;

/** A wrong reference may lead to any secret, so its value is printed only if this holds. */
export function looksLikeAddress(value: unknown): boolean {
  return typeof value === 'string' && ADDRESS.test(value);
}

/** Whether a field says which server gets the credentials of its setting. */
export function namesServer(field: string): boolean {
  return isAddressField(field) || /(?:host|endpoint|^server|^port)$/i.test(field);
}

export function isMasked(field: string, shown: unknown): shown is string {
  return isAddressField(field) && typeof shown === 'string' && shown.includes(MASK);
}

/** Whether an address differs from the one that a read shows only in the masked password. */
export function fitsMasked(field: string, wanted: unknown, shown: unknown): boolean {
  if (typeof wanted !== 'string' || !isMasked(field, shown)) return false;
  const readings = [readUrl, readKeywords, readDsn].flatMap((read) => read(wanted) ?? []);
  return (
    wanted === shown ||
    readings.some((parts) => !parts.isAmbiguous && withoutPassword(parts) === shown)
  );
}
