import { hasCode, type StrongroomError } from '../../lib/index.ts';
import type { messages, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { Progress } from '../output/progress.ts';
import { renderGroups } from './restore-report.ts';

/** The most names in a group, from all steps together. */
const NAMED_MAX = { listed: 20, carried: 1_000 };

type Group = messages.ClusterRestoreGroup;
type Send<Response> = (step: { inSteps?: boolean; cursor?: string }) => Promise<Response>;

/** An older leader has no code of its own for a field that it does not know. */
export function isOfOlderLeader(error: unknown): error is StrongroomError {
  return hasCode(error, 'request.invalid') && error.message.includes('unknown field');
}

/** The replaced states, each with the findings of all steps. */
export async function listInSteps(cli: Cli, send: Send<ResponseOf<'cluster.replacedStates'>>) {
  const { last, all } = await allSteps(cli, send);
  const parts = all.flatMap(({ states }) => states);
  const states = last.states.map((state) => {
    const groups = parts.filter(({ id }) => id === state.id).flatMap((part) => part.groups);
    return { ...state, groups: merged(groups, NAMED_MAX.listed) };
  });
  return { ...last, states };
}

export async function carryInSteps(cli: Cli, id: string, except: string[]) {
  const groups: Group[] = [];
  try {
    const { last } = await allSteps(cli, async ({ inSteps = false }) => {
      const step = await cli.makeKeys('cluster.carryForward', { id, except, inSteps });
      groups.unshift(...step.groups);
      return step;
    });
    return { ...last, groups: merged(groups, NAMED_MAX.carried) };
  } catch (error) {
    // A repeat no longer finds these, and they have the new names of keys.
    cli.io.err(renderGroups(merged(groups, NAMED_MAX.carried)));
    throw error;
  }
}

async function allSteps<Response extends { readonly progress: string; readonly cursor?: string }>(
  cli: Cli,
  send: Send<Response>,
) {
  using progress = new Progress(cli);
  const all: Response[] = [];
  try {
    for (;;) {
      const last = await send({ inSteps: true, cursor: all.at(-1)?.cursor ?? '' });
      all.push(last);
      if (!last.progress) return { last, all };
      progress.show(() => last.progress);
    }
  } catch (error) {
    if (!isOfOlderLeader(error)) throw error;
    const last = await send({});
    return { last, all: [last] };
  }
}

function merged(groups: readonly Group[], namedMax: number): Group[] {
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
