import { safeForTerminal } from '../../../lib/index.ts';
import type { messages, ResponseOf } from '../../../lib/wire/index.ts';

/** The most names in a group, from all steps together. */
const NAMED_MAX = 20;

type Group = messages.ClusterRestoreGroup;
export type Progress = { show(line: () => string): void };
type Send<Response> = (step: { inSteps: true; cursor: string }) => Promise<Response>;

/** The replaced states, each with the findings of all steps. */
export async function listInSteps(
  send: Send<ResponseOf<'cluster.replacedStates'>>,
  progress?: Progress,
) {
  const { last, all } = await allSteps(send, progress);
  const parts = all.flatMap(({ states }) => states);
  const states = last.states.map((state) => {
    const groups = parts.filter(({ id }) => id === state.id).flatMap((part) => part.groups);
    return { ...state, groups: mergedGroups(groups, NAMED_MAX) };
  });
  return { ...last, states };
}

export async function allSteps<
  Response extends { readonly progress: string; readonly cursor?: string },
>(send: Send<Response>, progress?: Progress) {
  const all: Response[] = [];
  for (;;) {
    const last = await send({ inSteps: true, cursor: all.at(-1)?.cursor ?? '' });
    all.push(last);
    if (!last.progress) return { last, all };
    progress?.show(() => last.progress);
  }
}

export function mergedGroups(groups: readonly Group[], namedMax: number): Group[] {
  const byTitle = new Map<string, Group>();
  for (const group of groups) {
    const { total = 0, hidden = 0, items = [] } = byTitle.get(group.title) ?? {};
    byTitle.set(group.title, {
      ...group,
      total: total + group.total,
      hidden: hidden + group.hidden,
      items: [...items, ...group.items].slice(0, namedMax),
    });
  }
  return [...byTitle.values()];
}

export const carryCommand = (id: string) => `strongroom operator snapshot carry-forward ${id}`;

/** The names in a group, and the number of those that it leaves out. */
export function linesOf({ items, total, hidden }: Group): readonly string[] {
  const names = items.map(({ what }) => safeForTerminal(what));
  if (total === items.length) return names;
  const unseen = hidden > 0 ? `, of which your policies hide ${hidden}` : '';
  return [...names, `${total - items.length} more${unseen}`];
}
