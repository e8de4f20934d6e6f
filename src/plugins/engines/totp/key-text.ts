import { otpKeyText } from '../../../formats/base32/index.ts';
import { type CodeForm } from '../../../lib/index.ts';

export interface DescribedKey {
  readonly issuer: string;
  readonly accountName: string;
  readonly key: Uint8Array;
  readonly form: CodeForm;
}

/** The URL that authenticator apps read from a QR code. */
export function urlOfKey({ issuer, accountName, key, form }: DescribedKey): string {
  const query = new URLSearchParams({
    algorithm: form.algorithm,
    digits: String(form.digits),
    issuer,
    period: String(form.periodMs / 1000),
    secret: otpKeyText(key),
  });
  const label = `${encodeURIComponent(issuer)}:${encodeURIComponent(accountName)}`;
  return `otpauth://totp/${label}?${query.toString().replaceAll('+', '%20')}`;
}

/** Splits an otpauth:// URL into its parts, without checking their values; undefined for any other text. */
export function partsOfUrl(text: string): Readonly<Record<string, string>> | undefined {
  try {
    const { protocol, host, pathname, searchParams } = new URL(text);
    if (protocol !== 'otpauth:' || host !== 'totp') return undefined;
    const [first = '', ...rest] = decodeURIComponent(pathname.slice(1)).split(':');
    const [issuer, accountName] = rest.length === 0 ? ['', first] : [first, rest.join(':')];
    return { issuer, accountName: accountName.trim(), ...Object.fromEntries(searchParams) };
  } catch {
    return undefined;
  }
}
