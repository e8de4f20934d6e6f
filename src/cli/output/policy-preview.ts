import { lineDiff } from '../../formats/line-diff/index.ts';
import type { messages, ResponseOf } from '../../lib/wire/index.ts';
import { renderTable, safeForTerminal } from './table.ts';

/** All pages of a preview. `next` is empty unless the check was cut short. */
export type PolicyPreview = ResponseOf<'why.previewPolicy'>;

/** Maximum number of names of one kind, and of different effects. The others are only counted. */
const NAMES_MAX = 5;
const EFFECTS_MAX = 20;

export function diffText(before: string, after: string): string {
  const lines = lineDiff(before, after).map(({ sign, text }) =>
    sign === '@' ? '...\n' : `${sign}${safeForTerminal(text)}\n`,
  );
  return lines.join('') || 'No line differs.\n';
}

/** Shows how the text changes, and who gains and loses access. */
export function previewText(preview: PolicyPreview, policy: string): string {
  const { current, holdersChecked, next } = preview;
  // Each page has its own list of effects.
  const byPaths = new Map<string, messages.PolicyEffect>();
  for (const effect of preview.effects) {
    const key = JSON.stringify(effect.paths);
    const holders = (byPaths.get(key)?.holders ?? []).concat(effect.holders);
    byPaths.set(key, { ...effect, holders });
  }
  const effects = [...byPaths.values()];
  const parts = effects.slice(0, EFFECTS_MAX).map(effectText);
  if (current !== '' || policy !== '') parts.unshift(diffText(current, policy));
  if (effects.length > EFFECTS_MAX)
    parts.push(`${effects.length - EFFECTS_MAX} more effects: see --dry-run --format json\n`);
  if (!holdersChecked)
    parts.push('Who has this policy was not checked: that needs "sudo" on sys/who-can.\n');
  else if (next !== '') parts.push('Not everybody was checked: --dry-run checks all.\n');
  else if (effects.every(({ holders }) => holders.every(({ kind }) => kind === 'policy')))
    parts.push('No entity, group, login role or stored token gains or loses access.\n');
  return `${parts.join('\n')}\n`;
}

function effectText({ holders, paths, more }: messages.PolicyEffect): string {
  const kinds = [...new Set(holders.map(({ kind }) => kind))];
  const who = kinds.map((kind) => {
    if (kind === 'policy') return 'a token with only this policy';
    const ofKind = holders.filter((holder) => holder.kind === kind);
    const names = ofKind
      .slice(0, NAMES_MAX)
      .map(({ name, id }) => (kind === 'role' ? `${name} (${id})` : name || id));
    const left = ofKind.length - names.length;
    return `${kind} ${names.join(', ')}${left === 0 ? '' : ` and ${left} more`}`;
  });
  const columns = (['gains', 'loses', 'changes'] as const).filter((column) =>
    paths.some((path) => path[column].length > 0),
  );
  const table = renderTable(
    ['Path', ...columns.map((column) => column.charAt(0).toUpperCase() + column.slice(1))],
    paths.map((path) => [path.path, ...columns.map((column) => path[column].join(', ') || '-')]),
  );
  return `For ${safeForTerminal(who.join('; '))}:\n${table}${more ? '(and more paths)\n' : ''}`;
}
