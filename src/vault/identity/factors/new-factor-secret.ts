import { otpKeyText } from '../../../formats/base32/index.ts';
import { type Random } from '../../../lib/index.ts';
import type { FactorMethod, FactorSecret } from './factor-records.ts';

/** Creates a person's key, and its URL for the authenticator app, which shows `personName`. */
export function newFactorSecret(
  random: Random,
  method: FactorMethod,
  personName: string,
): { readonly secret: FactorSecret; readonly url: string } {
  const { algorithm, digits, periodMs, issuer } = method;
  const key = random.bytes(method.keyBytes);
  const label = [issuer, personName].map(encodeURIComponent).join(':');
  const query = new URLSearchParams({
    secret: otpKeyText(key),
    issuer,
    algorithm,
    digits: String(digits),
    period: String(periodMs / 1000),
  });
  const secret: FactorSecret = {
    key: Buffer.from(key).toString('base64'),
    form: { algorithm, digits, periodMs },
    lastStep: 0,
    failures: 0,
    lastFailureAtMs: 0,
  };
  key.fill(0);
  return {
    secret,
    url: `otpauth://totp/${label}?${query.toString().replaceAll('+', '%20')}`,
  };
}
