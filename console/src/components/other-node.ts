import { address, hasUnsaved } from './address.ts';
import { Store } from './store.ts';

const REFUSALS = ['sealed', 'uninitialised', 'leaderless', 'refusing'] as const;

/** The page's own node does not serve. */
export interface LostNode {
  readonly why: (typeof REFUSALS)[number] | 'unreachable';
  /** The origin of a node that answers; undefined if there is none. */
  readonly other: string | undefined;
}

export const lostNode = new Store<LostNode | undefined>(undefined);

const WATCH_MS = 5_000;
const PAUSE_MS = 1_000;
const ANSWERS_WITHIN_MS = 3_000;
/** Selects elements whose content a reload would lose: open forms, and values that are shown only once. */
const LOSABLE = 'dialog[open], [data-once]';

let searching: Promise<boolean> | undefined;

/**
 * Called when a request got no response. If the nodes share a host name, another one serves the session as well, so the
 * page moves there by itself. Otherwise, `lostNode` has a node that answers.
 *
 * @returns when this node answers again, whether it was away. That may be another one behind the same name.
 */
export function untilNodeAnswers(): Promise<boolean> {
  searching ??= findNode().finally(() => {
    searching = undefined;
    lostNode.set(undefined);
  });
  return searching;
}

/** Checks the node regularly, because most pages send no request while they are open. @returns a function that stops. */
export function watchNode(): () => void {
  const timer = setInterval(() => document.hidden || untilNodeAnswers(), WATCH_MS);
  return () => clearInterval(timer);
}

async function findNode(): Promise<boolean> {
  for (let tries = 1; ; tries++) {
    const why = await stateOf(location.origin);
    if (why === 'serving') return tries > 1;
    const other = await Promise.any(othersInPage().map(requireServing)).catch(() => undefined);
    lostNode.set({ why, other });
    const isNear = other !== undefined && new URL(other).hostname === location.hostname;
    // Each node needs its own key shares, so the page of the seal stays with a sealed one.
    const isUnsealing = why === 'sealed' && address.value.page === 'seal';
    // A node that has only just started answers the second time.
    if (isNear && tries > 1 && !isUnsealing && !wouldLose()) location.replace(there(other));
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
}

/** Returns the address of the current page on another node. */
export function there(origin: string): string {
  return origin + location.pathname + location.search;
}

/** Reads the other nodes' addresses, which the node has embedded in the page for the time when it is gone. */
function othersInPage(): readonly string[] {
  const meta = document.querySelector<HTMLMetaElement>('meta[name="other-nodes"]');
  return meta === null ? [] : meta.content.split(' ');
}

async function requireServing(origin: string): Promise<string> {
  if ((await stateOf(origin)) === 'serving') return origin;
  throw new Error('It does not serve');
}

async function stateOf(origin: string): Promise<LostNode['why'] | 'serving'> {
  try {
    const response = await fetch(`${origin}/ui/serves`, {
      credentials: 'omit',
      cache: 'no-store',
      signal: AbortSignal.timeout(ANSWERS_WITHIN_MS),
    });
    const text = await response.text();
    return response.ok ? 'serving' : (REFUSALS.find((why) => why === text) ?? 'unreachable');
  } catch {
    return 'unreachable';
  }
}

function wouldLose(): boolean {
  const fields = document.querySelectorAll<HTMLInputElement>('form :is(input, textarea)');
  return (
    hasUnsaved() ||
    document.querySelector(LOSABLE) !== null ||
    [...fields].some(({ value, defaultValue }) => value !== defaultValue)
  );
}
