import type { Checker, Judgement } from './checker.ts';
import { checkerOfEach, violation } from './entries.ts';

/** Each client has a note of its own, whose number only grows. */
export type PluginInput =
  | { readonly kind: 'write'; readonly note: string; readonly number: number }
  | { readonly kind: 'read'; readonly note: string }
  | { readonly kind: 'issue' }
  /** Lists the accounts at the server after all leases have ended. */
  | { readonly kind: 'compare' };

export type PluginOutput =
  | { readonly kind: 'written' }
  | { readonly kind: 'read'; readonly number: number }
  | { readonly kind: 'issued'; readonly username: string }
  | { readonly kind: 'compared'; readonly atServer: readonly string[] };

export const pluginsSound: Checker = checkerOfEach<PluginInput, PluginOutput>({
  name: 'plugins-sound',
  summary:
    'no plug-in answers from an outdated cache, and each account that a client got is revoked',
  judges: 'plugins',
  judge(entries): Judgement {
    const written = new Map<string, { number: number; entry: (typeof entries)[number] }>();
    let reads = 0;
    for (const entry of entries) {
      const { input, output } = entry;
      if (input.kind === 'write' && entry.outcome === 'ok')
        written.set(input.note, { number: input.number, entry });
      if (input.kind !== 'read' || output?.kind !== 'read') continue;
      reads++;
      const last = written.get(input.note);
      if (last !== undefined && output.number < last.number)
        return violation('a plug-in returned an outdated note', last.entry, entry);
    }
    const end = entries.findLast(({ output }) => output?.kind === 'compared');
    if (end?.output?.kind !== 'compared')
      return { kind: 'undecided', because: 'the accounts were not listed at the end' };
    const left = new Set(end.output.atServer);
    const issued = entries.filter(({ output }) => output?.kind === 'issued');
    const kept = issued.find(
      ({ output }) => output?.kind === 'issued' && left.has(output.username),
    );
    if (kept !== undefined) return violation('an account has outlived its lease', kept, end);
    if (reads === 0 || issued.length === 0)
      return { kind: 'undecided', because: 'no note was read, or no account was issued' };
    // A crash between the creation of an account and its lease leaves it behind. No client has its password.
    const about = `${reads} reads, ${issued.length} accounts revoked, ${left.size} left that no client got`;
    return { kind: 'ok', about };
  },
});
