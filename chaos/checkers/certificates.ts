import type { Entry } from '../history/history.ts';
import type { Checker, JudgedHistory, Judgement } from './checker.ts';
import {
  checkerOfEach,
  isAnswered,
  isBefore,
  mayPrecede,
  type Violation,
  violation,
} from './entries.ts';

export type CertificateInput =
  | { readonly kind: 'issue'; readonly name: string }
  | { readonly kind: 'revoke'; readonly serial: string }
  /** An OCSP request to one node. */
  | { readonly kind: 'ask'; readonly serial: string; readonly node: string }
  /** The revocation list of one node. */
  | { readonly kind: 'list'; readonly node: string }
  /** All stored certificates, at the end of the run. */
  | { readonly kind: 'all' };

/** Serial numbers are in hex, without leading zeros. */
export type CertificateOutput =
  | { readonly kind: 'issued'; readonly serial: string }
  | { readonly kind: 'revoked' }
  | { readonly kind: 'status'; readonly status: 'good' | 'revoked' | 'unknown' }
  | { readonly kind: 'serials'; readonly serials: readonly string[] };

type CertificateEntry = Entry<CertificateInput, CertificateOutput>;

const serialOf = ({ output }: CertificateEntry) =>
  output?.kind === 'issued' ? output.serial : undefined;

export const serialsUnique: Checker = checkerOfEach<CertificateInput, CertificateOutput>({
  name: 'serials-unique',
  summary: 'no serial number is given twice, and every certificate that was issued is stored',
  judges: 'certificates',
  judge(entries) {
    const issued = new Map<string, CertificateEntry>();
    for (const entry of entries) {
      const serial = serialOf(entry);
      if (serial === undefined) continue;
      const twin = issued.get(serial);
      if (twin !== undefined)
        return violation(`two certificates have the number ${serial}`, twin, entry);
      issued.set(serial, entry);
    }
    const all = entries.findLast(({ input, outcome }) => input.kind === 'all' && outcome === 'ok');
    if (all?.output?.kind !== 'serials')
      return { kind: 'undecided', because: 'the stored certificates were not listed at the end' };
    const stored = new Set(all.output.serials);
    for (const [serial, entry] of issued)
      if (!stored.has(serial))
        return violation(`certificate ${serial} was issued and is gone`, entry);
    return issued.size === 0
      ? { kind: 'undecided', because: 'no certificate was issued' }
      : { kind: 'ok', about: `${issued.size} certificates, each with a number of its own` };
  },
});

export const reportedRevocations: Checker = checkerOfEach<CertificateInput, CertificateOutput>({
  name: 'revocations-told',
  summary: 'every node reports a revocation: by OCSP at once, and in its list within "listed"',
  judges: 'certificates',
  judge(entries, history) {
    const revocations = new Map<string, CertificateEntry[]>();
    // Only this run's certificates count, because a node's list may contain those of earlier runs.
    for (const entry of entries)
      if (entry.output?.kind === 'issued') revocations.set(entry.output.serial, []);
    for (const entry of entries) {
      if (entry.input.kind !== 'revoke') continue;
      const { serial } = entry.input;
      revocations.set(serial, [...(revocations.get(serial) ?? []), entry]);
    }
    const counts = { byOcsp: 0, listed: 0 };
    for (const read of entries.filter(isAnswered)) {
      const found =
        revocationMissedByOcsp(read, revocations, counts) ??
        notListed(read, revocations, listedMsOf(history), counts);
      if (found !== undefined) return found;
    }
    return about(counts);
  },
});

const listedMsOf = ({ parameters }: JudgedHistory): number =>
  (parameters as { readonly listed: number }).listed;

function about({
  byOcsp,
  listed,
}: {
  readonly byOcsp: number;
  readonly listed: number;
}): Judgement {
  if (byOcsp === 0 || listed === 0)
    return { kind: 'undecided', because: 'no node was asked for a certificate that was revoked' };
  return {
    kind: 'ok',
    about: `revocations were reported ${byOcsp} times by OCSP, and appeared in ${listed} lists`,
  };
}

type Revocations = ReadonlyMap<string, readonly CertificateEntry[]>;

function revocationMissedByOcsp(
  read: CertificateEntry,
  revocations: Revocations,
  counts: { byOcsp: number },
): Violation | undefined {
  if (read.input.kind !== 'ask' || read.output?.kind !== 'status') return undefined;
  const { serial, node } = read.input;
  const { status } = read.output;
  const tries = revocations.get(serial) ?? [];
  const revoked = tries.find((revocation) => isBefore(revocation, read));
  if (revoked !== undefined && status !== 'revoked')
    return violation(`${serial} was revoked, and ${node} says "${status}" by OCSP`, revoked, read);
  if (status === 'revoked' && !tries.some((revocation) => mayPrecede(revocation, read)))
    return violation(`nobody had revoked ${serial}, and ${node} says so by OCSP`, read);
  if (status === 'unknown') return violation(`${node} does not know ${serial} by OCSP`, read);
  if (revoked !== undefined) counts.byOcsp++;
  return undefined;
}

function notListed(
  read: CertificateEntry,
  revocations: Revocations,
  listedMs: number,
  counts: { listed: number },
): Violation | undefined {
  if (read.input.kind !== 'list' || read.output?.kind !== 'serials') return undefined;
  const { node } = read.input;
  const listed = new Set(read.output.serials);
  let due = 0;
  for (const [serial, tries] of revocations) {
    const isIn = listed.has(serial);
    if (isIn && !tries.some((revocation) => mayPrecede(revocation, read)))
      return violation(`${serial} is in the list of ${node}, and nobody had revoked it`, read);
    const revoked = tries.find(
      ({ outcome, returnedAt }) => outcome === 'ok' && returnedAt + listedMs < read.calledAt,
    );
    if (revoked === undefined) continue;
    due++;
    if (!isIn)
      return violation(
        `${serial} was revoked more than ${listedMs} ms before, and is not in the list of ${node}`,
        revoked,
        read,
      );
  }
  if (due > 0) counts.listed++;
  return undefined;
}
