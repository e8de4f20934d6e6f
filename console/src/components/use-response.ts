import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import { CallError } from './post.ts';
import { Store } from './store.ts';

export type Loaded<Value> =
  /** Loading, with the previous value and the reason why it can't be updated right now. */
  | { readonly kind: 'waiting'; readonly value?: Value; readonly problem?: CallError }
  | { readonly kind: 'failed'; readonly error: CallError }
  | { readonly kind: 'here'; readonly value: Value };

/** The reasons why parts of the page show old data. The shell shows a single message for all of them. */
export const outdated = new Store<ReadonlyMap<object, CallError>>(new Map());

const RETRY_MS = 1_000;
const RETRY_MS_MAX = 15_000;

/**
 * Loads data from the vault for a page: when it is first rendered, and again when a value in `of` changes.
 * Outdated answers are dropped. After a temporary failure, such as a fail-over, it retries until there is an
 * answer, and keeps the previous data in the meantime.
 *
 * @param everyMs interval for reloading it while the page is visible, unless it was refused permanently.
 * @returns the data, and a function that reloads it.
 */
export function useResponse<Value>(
  load: () => Promise<Value>,
  of: readonly unknown[],
  everyMs?: number,
): readonly [loaded: Loaded<Value>, again: () => void] {
  const [loaded, setLoaded] = useState<Loaded<Value>>({ kind: 'waiting' });
  const [times, setTimes] = useState(0);
  const latest = useRef(0);
  const askedOf = useRef(of);
  const isUnderWay = useRef(false);
  const failures = useRef(0);
  useEffect(() => {
    const sequence = ++latest.current;
    const settle = (next: (now: Loaded<Value>) => Loaded<Value>) => {
      if (sequence !== latest.current) return;
      isUnderWay.current = false;
      setLoaded(next);
    };
    isUnderWay.current = true;
    askedOf.current = of;
    setLoaded(reloading);
    load().then(
      (value) => {
        failures.current = 0;
        settle(() => ({ kind: 'here', value }));
      },
      (failure: unknown) => {
        const error = asCallError(failure);
        failures.current++;
        settle((now) =>
          error.isFinal || now.kind === 'failed' || now.value === undefined
            ? { kind: 'failed', error }
            : { kind: 'waiting', value: now.value, problem: error },
        );
      },
    );
    return () => {
      latest.current++;
    };
    // `load` only depends on the values in `of`.
  }, [...of, times]);
  const again = useCallback(() => setTimes((was) => was + 1), []);
  const problem = loaded.kind === 'waiting' ? loaded.problem : undefined;
  const failure = loaded.kind === 'failed' ? loaded.error : problem;
  const pauseMs = failure === undefined ? everyMs : failure.isFinal ? undefined : retryMs(failures);
  useEffect(() => {
    if (pauseMs === undefined) return;
    // No new request is sent while one is running, so that a slow answer can arrive.
    const reload = () => !document.hidden && !isUnderWay.current && again();
    const timer = setInterval(reload, pauseMs);
    return () => clearInterval(timer);
  }, [pauseMs, failure]);
  useEffect(() => {
    if (problem === undefined) return;
    const part = {};
    outdated.set(new Map([...outdated.value, [part, problem]]));
    return () => outdated.set(new Map([...outdated.value].filter(([one]) => one !== part)));
  }, [problem]);
  // Effects run after the page is drawn, which must not present the answer to an earlier question.
  const isAsked = of.every((value, at) => Object.is(value, askedOf.current[at]));
  return [isAsked ? loaded : reloading(loaded), again];
}

function reloading<Value>(loaded: Loaded<Value>): Loaded<Value> {
  return loaded.kind === 'here' ? { kind: 'waiting', value: loaded.value } : loaded;
}

function retryMs({ current }: { readonly current: number }): number {
  return Math.min(RETRY_MS * 2 ** (current - 1), RETRY_MS_MAX);
}

/** Runs a button's action, and tracks whether it is running and why it failed. */
export function useAction(): {
  readonly isDoing: boolean;
  readonly error: CallError | undefined;
  readonly run: (work: () => Promise<unknown>) => void;
} {
  const [state, setState] = useState<{ isDoing: boolean; error?: CallError }>({ isDoing: false });
  const isThere = useRef(true);
  // There may be two clicks before the page is rendered again.
  const isUnderWay = useRef(false);
  useEffect(() => () => void (isThere.current = false), []);
  const run = (work: () => Promise<unknown>) => {
    if (isUnderWay.current) return;
    isUnderWay.current = true;
    setState({ isDoing: true });
    const settle = (error?: CallError) => {
      isUnderWay.current = false;
      if (isThere.current) setState({ isDoing: false, ...(error === undefined ? {} : { error }) });
    };
    work().then(
      () => settle(),
      (error: unknown) => settle(asCallError(error)),
    );
  };
  return { isDoing: state.isDoing, error: state.error, run };
}

/** Converts any error for display. A bug in the page must not look like a refusal, or reveal any data. */
export function asCallError(error: unknown): CallError {
  if (error instanceof CallError) return error;
  console.error(error);
  return new CallError({
    code: 'console.fault',
    message:
      'Unexpected error on this page. Reload it, and contact an operator if the error persists',
    isFinal: true,
  });
}
