import { createHash, timingSafeEqual } from 'node:crypto';

/** Compares secrets in constant time. An empty stored secret matches nothing. */
export function isSameSecret(stored: string, presented: string): boolean {
  const [one, other] = [stored, presented].map((text) =>
    createHash('sha256').update(text).digest(),
  );
  return one !== undefined && other !== undefined && stored !== '' && timingSafeEqual(one, other);
}
