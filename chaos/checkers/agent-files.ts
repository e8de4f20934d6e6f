import type { Entry } from '../history/history.ts';
import type { Judgement } from './checker.ts';
import { checkerOfEach, groupBy, violation } from './entries.ts';

export type FilesInput =
  /** Writes the next value of a secret. */
  | { readonly kind: 'write'; readonly number: number }
  /** Reads the file of that secret, as a program does. */
  | { readonly kind: 'read' }
  /** Compares the final value in the vault with the one in the file. */
  | { readonly kind: 'compare' }
  | { readonly kind: 'compare-logins' };

export type FilesOutput =
  | { readonly kind: 'written' }
  | { readonly kind: 'found'; readonly state: 'none' | 'half' }
  | { readonly kind: 'found'; readonly state: 'whole'; readonly number: number }
  | { readonly kind: 'compared'; readonly inVault: number; readonly inFile: number | undefined }
  | {
      readonly kind: 'logins';
      /** The database's response to the login in the file. */
      readonly answer: 'accepted' | 'refused' | 'away';
      readonly atServer: number;
      readonly leases: number;
    };

type FilesEntry = Entry<FilesInput, FilesOutput>;

export const filesDelivered = checkerOfEach<FilesInput, FilesOutput>({
  name: 'files-delivered',
  summary: 'no program reads half a file or loses it, and in the end each has the newest secret',
  judges: 'agent-files',
  judge(entries) {
    const programs = groupBy(entries, ({ client }) => String(client));
    let [reads, changes] = [0, 0];
    for (const own of programs.values()) {
      const fault = faultOfReads(own) ?? faultOfEnd(own);
      if (fault !== undefined) return fault;
      const found = own.flatMap(({ output }) =>
        output?.kind === 'found' && output.state === 'whole' ? [output.number] : [],
      );
      reads += found.length;
      changes += new Set(found).size;
    }
    return reads === 0
      ? { kind: 'undecided', because: 'no program has read its file' }
      : { kind: 'ok', about: `${reads} reads of files that had ${changes} values` };
  },
});

function faultOfReads(entries: readonly FilesEntry[]): Judgement | undefined {
  let whole: FilesEntry | undefined;
  for (const entry of entries) {
    if (entry.output?.kind !== 'found') continue;
    if (entry.output.state === 'half') return violation('a program has read half a file', entry);
    if (entry.output.state === 'whole') whole = entry;
    else if (whole !== undefined)
      return violation('a program had its file, and it is gone', whole, entry);
  }
  return undefined;
}

function faultOfEnd(entries: readonly FilesEntry[]): Judgement | undefined {
  const last = entries.findLast(
    ({ output }) => output?.kind === 'compared' || output?.kind === 'logins',
  );
  const { output } = last ?? {};
  if (output?.kind === 'compared' && output.inVault !== output.inFile)
    return violation(
      `the file has value ${output.inFile ?? 'none'}, and the vault has ${output.inVault}`,
      last,
    );
  if (output?.kind === 'logins' && output.answer !== 'accepted')
    return violation('the login in the file does not work', last);
  if (output?.kind === 'logins' && output.atServer !== output.leases)
    return violation(
      `there are ${output.atServer} logins at the database, and ${output.leases} leases in the vault`,
      last,
    );
  return last === undefined
    ? { kind: 'undecided', because: 'the files were not checked at the end' }
    : undefined;
}
