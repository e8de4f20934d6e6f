import type { messages } from '../../lib/wire/index.ts';
import { renderTable, textOf } from './table.ts';

/** Only `who-can` reports limits. */
type Holder = Pick<messages.WhoCanHolder, 'kind' | 'id' | 'name' | 'policies'> &
  Partial<messages.WhoCanHolder>;

/** Maximum number of names in a row. The others are only counted. */
const NAMES_MAX = 5;

/**
 * Lists who has which rights. Holders of one kind with the same policies share a row, so a thousand tokens fit into a
 * few rows.
 */
export function holdersTable(holders: readonly Holder[]): string {
  const rows = new Map<string, { readonly first: Holder; readonly all: Holder[] }>();
  for (const holder of holders) {
    const key = JSON.stringify([holder.kind, holder.policies, holder.readableFields]);
    const row = rows.get(key) ?? { first: holder, all: [] };
    row.all.push(holder);
    rows.set(key, row);
  }
  return renderTable(
    ['Kind', 'Policies', 'Count', 'Who'],
    [...rows.values()].map(({ first, all }) => [
      first.kind,
      first.policies.map(textOf).join(', '),
      String(all.length),
      namesOf(all) + onlyFields(first),
    ]),
  );
}

function onlyFields({ readableFields = [] }: Holder): string {
  return readableFields.length === 0 ? '' : `; only the fields ${readableFields.join(', ')}`;
}

/**
 * Lists holders by name, because programs often create many tokens with the same one. A single token also gets its id.
 */
function namesOf(all: readonly Holder[]): string {
  const counts = new Map<string, Holder[]>();
  for (const holder of all) {
    const { name } = holder;
    const same = counts.get(name) ?? [];
    same.push(holder);
    counts.set(name, same);
  }
  const names = [...counts].slice(0, NAMES_MAX).map(([name, same]) => {
    const id = same[0]?.id ?? '';
    if (same.length > 1) return `${name} (${same.length} times)`;
    return id === '' || id === name ? name : `${name} (${id})`;
  });
  const left = counts.size - names.length;
  return left === 0 ? names.join(', ') : `${names.join(', ')} and ${left} more`;
}
