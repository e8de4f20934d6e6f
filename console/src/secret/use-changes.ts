import { useEffect, useRef } from 'preact/hooks';
import { namespaceHeaders } from '../components/namespace-headers.ts';
import { CallError, send } from '../components/post.ts';
import { endSession, session, whenOpen } from '../components/session.ts';
import { openSecret } from './kv.ts';
import type { SecretLocation } from './location.ts';

/** One line of the vault's response: changes, or the error that ends it. */
type Line =
  | { readonly events: readonly { readonly version: number }[]; readonly revision: number }
  | ConstructorParameters<typeof CallError>[0];

/** Errors of a node that no longer has the missed changes, because it has restarted or was restored from a backup. */
const LOST = new Set(['store.compacted', 'replication.unknown-revision']);
const PAUSE_MS = 1_000;
const PAUSE_MS_MAX = 15_000;
/** Timeout of a watch. The vault sends something every two seconds, but a node that is cut off just falls silent. */
const SILENCE_MS = 10_000;

/**
 * Reports changes by others to a secret while the page is visible. A hidden tab receives nothing. When it is
 * shown again, and after a fail-over, it requests the changes that it has missed.
 *
 * @param afterRevision the revision that the page shows; 0: the current one.
 * @param onChange gets the newest changed version. If changes may have been missed, it gets the current
 * version.
 */
export function useChanges(
  { mount, inside }: SecretLocation,
  afterRevision: number,
  onChange: (version: number) => void,
): void {
  const latest = useRef(onChange);
  latest.current = onChange;
  useEffect(() => {
    // Engines without versions don't report changes.
    if (mount.type !== 'kv') return;
    const request = { mount: mount.path, path: inside, afterRevision };
    let watching: AbortController | undefined;
    const load = () => {
      watching?.abort();
      watching = new AbortController();
      if (!document.hidden) void follow(request, (some) => latest.current(some), watching.signal);
    };
    load();
    document.addEventListener('visibilitychange', load);
    return () => {
      document.removeEventListener('visibilitychange', load);
      watching?.abort();
    };
  }, [mount.path, inside]);
}

/** @param shown its revision is updated with each event. */
async function follow(
  request: { readonly mount: string; readonly path: string; afterRevision: number },
  onChange: (version: number) => void,
  signal: AbortSignal,
): Promise<void> {
  let pauseMs = PAUSE_MS;
  let isLost = false;
  while (!signal.aborted) {
    const before = session.value;
    try {
      if (isLost) {
        const { version, revision } = await openSecret(`${request.mount}/${request.path}`, 0);
        if (signal.aborted) return;
        request.afterRevision = revision;
        isLost = false;
        onChange(version?.version ?? 0);
      }
      for await (const line of lines(request, signal)) {
        if (signal.aborted) return;
        if (!('events' in line)) throw new CallError(line);
        request.afterRevision = line.revision;
        pauseMs = PAUSE_MS;
        if (line.events.length > 0)
          onChange(Math.max(...line.events.map((event) => event.version)));
      }
    } catch (error) {
      if (signal.aborted || !(error instanceof CallError)) return;
      if (error.isEnded) {
        // The stream of an expired token may end after the next login.
        if (session.value === before) endSession();
        if (session.value.kind !== 'open') await whenOpen();
      } else if (LOST.has(error.code)) isLost = true;
      else if (error.isFinal) {
        // The missed change may be the secret's deletion.
        if (isLost) onChange(0);
        return;
      }
    }
    await new Promise((resolve) => setTimeout(resolve, pauseMs * (0.5 + Math.random())));
    pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX);
  }
}

async function* lines(request: object, signal: AbortSignal): AsyncGenerator<Line> {
  const call = new AbortController();
  const end = () => call.abort();
  signal.addEventListener('abort', end, { once: true });
  let silence = setTimeout(end, SILENCE_MS);
  try {
    const { body } = await send('changes', request, namespaceHeaders(), call.signal);
    const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
    let rest = '';
    for (;;) {
      // An interrupted answer is treated like one that has ended.
      const piece = await reader?.read().catch(() => undefined);
      if (piece?.value === undefined) return;
      clearTimeout(silence);
      silence = setTimeout(end, SILENCE_MS);
      const whole = (rest + piece.value).split('\n');
      rest = whole.pop() ?? '';
      for (const line of whole) yield JSON.parse(line) as Line;
    }
  } finally {
    clearTimeout(silence);
    signal.removeEventListener('abort', end);
    end();
  }
}
