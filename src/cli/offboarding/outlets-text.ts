import type { messages, ResponseOf } from '../../lib/wire/index.ts';
import { renderTable } from '../output/table.ts';

/** Lists what keeps sending secrets for a person, and what may be theirs. */
export function outletsText(
  who: string,
  found: ResponseOf<'leaver.get'> | ResponseOf<'leaver.end'>,
): string {
  const { outlets, outletCount, unattributedOutlets, unattributedCount } = found;
  const advice = outlets.every(({ paused }) => paused)
    ? 'They are paused, and what they have sent stays there. To resume one, check who can read its target, and write it with resume=true.'
    : 'Offboarding pauses them.';
  return [
    section(`Syncs and hooks that ${who} set up`, outlets, outletCount, advice),
    section(
      'Syncs and hooks whose creator is unknown',
      unattributedOutlets,
      unattributedCount,
      `Offboarding does not pause these, because an earlier release or a token without an entity set them up. Check that ${who} cannot read their targets.`,
    ),
  ].join('');
}

function section(
  title: string,
  outlets: readonly messages.LeaverOutlet[],
  count: number,
  advice: string,
): string {
  if (count === 0) return '';
  const rows = outlets.map(({ kind, namespace, secret, target, paused }) => [
    kind,
    namespace || 'root',
    secret || 'any',
    target,
    paused ? 'paused' : 'running',
  ]);
  const table = renderTable(['Kind', 'Namespace', 'Secret', 'Target', 'State'], rows);
  const more = count > outlets.length ? `${count - outlets.length} more are not shown. ` : '';
  return `\n${title}:\n\n${table}\n${more}${advice}\n`;
}
