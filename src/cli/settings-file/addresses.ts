/** Addresses may contain passwords and tokens, so they are printed and compared in their own way. */
import { isAddressField } from '../../vault/index.ts';

/** What the read of a database connection has in place of a password. */
const MASK = '*****';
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
  const pattern = shown.split(MASK).map((part, at) => {
    // Neither form can include another host or parameter.
    const password = part.startsWith('@') ? '[^@]*|[^/?]*' : "'[^']*'|[^\\s&]*|[^\\s=]*";
    return (at === 0 ? '' : `(?:${password})`) + part.replace(/\W/g, '\\$&');
  });
  return RegExp(`^${pattern.join('')}$`).test(wanted);
}
