import type { CheckRecord } from './record.ts';

/** What a violation means to the people who depend on the vault. */
const HARMS: Readonly<Record<string, string>> = {
  linearizable: 'a confirmed change was lost, or a client read an outdated or wrong secret',
  'set-elements': 'a stored secret was lost, or one appeared that should not exist',
  'list-append': 'confirmed changes were lost or reordered',
  'session-guarantees': 'a client read an older secret than it was promised',
  'within-limits': 'a cut-off region did not serve, or served secrets that were too old',
  'watch-complete': 'a program was not told of every change exactly once and in order',
  'token-lifetimes': 'a token worked when it should not have, or failed when it should have worked',
  'exactly-once': 'a repeated request did not take effect exactly once',
  'messages-open': 'encrypted data could not be decrypted, or a signature could not be verified',
  'audit-complete': 'the audit log is incomplete or damaged',
  'same-state': 'the servers do not all have the same data',
  'seal-sound': 'a server is locked, could not unlock itself, or has other keys than the rest',
  'restored-elsewhere': 'a restored backup differs from the original',
};

/** Describes a check that did not hold: first in plain words, then for engineers. */
export function describeFinding(check: Exclude<CheckRecord, { readonly kind: 'ok' }>): string {
  const { name, kind, because } = check;
  if (kind !== 'violation') return `${name} is ${kind}: ${because}`;
  return `${harmOf(check)} (${name}: ${because})`;
}

export function harmOf({ name, summary }: CheckRecord): string {
  return HARMS[name] ?? `the guarantee "${summary}" was broken`;
}
