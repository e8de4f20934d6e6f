import {
  type Clock,
  type Payload,
  type Random,
  StrongroomError,
  sleep,
  spreadBackoffMs,
} from '../../../lib/index.ts';
import type { KubernetesApi } from './kubernetes-api.ts';
import { type KubernetesObject, keyOf } from './kubernetes-object.ts';

export interface WatchedObjects {
  /** Path of the list, such as `/api/v1/secrets`. */
  readonly path: string;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
}

interface WatchDeps {
  readonly api: Pick<KubernetesApi, 'request' | 'stream'>;
  readonly clock: Clock;
  readonly random: Random;
  /** Called after each failure. The watch is retried until it works. */
  readonly onFailure: (failure: StrongroomError) => void;
}

const PAGE = '500';
const PAUSE = { minMs: 200, maxMs: 30_000 };
/** The server ends each watch after this time, plus up to a minute. */
const WATCH_SECONDS = 60;
/** Longer than any watch, because a healthy server may send nothing until it ends one: bookmarks are optional. */
const SILENCE_MS = 150_000;

/**
 * Follows all objects of one kind. After a lost connection, it continues where it was. It only lists all objects again
 * if the server has forgotten that position.
 */
export class ObjectWatch<T extends KubernetesObject> {
  readonly #what: WatchedObjects;
  readonly #deps: WatchDeps;
  readonly #onChange: (object: T, isGone: boolean) => void;
  readonly #objects = new Map<string, T>();
  #version = '';

  /** @param onChange called once for each object, and then for each change. */
  constructor(
    what: WatchedObjects,
    deps: WatchDeps,
    onChange: (object: T, isGone: boolean) => void,
  ) {
    this.#what = what;
    this.#deps = deps;
    this.#onChange = onChange;
  }

  /** The last known objects, by "namespace/name". */
  get objects(): ReadonlyMap<string, T> {
    return this.#objects;
  }

  /** Runs until the signal fires. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, random, onFailure } = this.#deps;
    let failures = 0;
    while (!signal.aborted) {
      try {
        if (this.#version === '') await this.#list(signal);
        if (await this.#watch(signal)) failures = 0;
      } catch (error) {
        if (signal.aborted) return;
        if (!(error instanceof StrongroomError)) throw error;
        // The server has forgotten the changes since this version, so all objects are listed again.
        if (error.details['status'] === 410) this.#version = '';
        else onFailure(error);
      }
      failures++;
      await sleep(clock, spreadBackoffMs(PAUSE, failures, random), signal);
    }
  }

  async #list(signal: AbortSignal): Promise<void> {
    const found = new Map<string, T>();
    let next = '';
    let version = '';
    do {
      const query = {
        ...this.#selection(),
        limit: PAGE,
        ...(next === '' ? {} : { continue: next }),
      };
      const list = (await this.#deps.api.request(`Cannot list ${this.#what.path}`, {
        method: 'GET',
        path: this.#what.path,
        query,
        signal,
      })) as unknown as List<T>;
      for (const item of list.items ?? []) found.set(keyOf(item), item);
      next = list.metadata?.continue ?? '';
      version = list.metadata?.resourceVersion ?? '';
    } while (next !== '');
    for (const [key, item] of this.#objects) if (!found.has(key)) this.#take(item, true);
    for (const item of found.values()) this.#take(item, false);
    this.#version = version;
  }

  /** @returns whether the watch has worked: the server has sent something, or has kept it open. */
  async #watch(signal: AbortSignal): Promise<boolean> {
    const { api, clock, random } = this.#deps;
    using silence = new Silence(clock, signal);
    const query = {
      ...this.#selection(),
      watch: 'true',
      allowWatchBookmarks: 'true',
      resourceVersion: this.#version,
      // Random, so that clients which connected at the same moment don't all return at once.
      timeoutSeconds: String(WATCH_SECONDS + random.below(60)),
    };
    const { path } = this.#what;
    const request = { method: 'GET', path, query, signal: silence.signal } as const;
    const openedAtMs = clock.monotonicMs();
    let hasReported = false;
    for await (const event of api.stream(`Cannot watch ${path}`, request)) {
      silence.broken();
      const { type, object } = event as unknown as WatchEvent<T>;
      if (type === 'ERROR') throw watchFailure(path, object as unknown as Payload);
      hasReported = true;
      this.#version = object.metadata.resourceVersion ?? this.#version;
      if (type !== 'BOOKMARK') this.#take(object, type === 'DELETED');
    }
    return hasReported || clock.monotonicMs() - openedAtMs > PAUSE.maxMs;
  }

  #take(object: T, isGone: boolean): void {
    const key = keyOf(object);
    const known = this.#objects.get(key);
    if (isGone) this.#objects.delete(key);
    else this.#objects.set(key, object);
    const isSame =
      known?.metadata.resourceVersion === object.metadata.resourceVersion &&
      known?.metadata.uid === object.metadata.uid;
    if (isGone || known === undefined || !isSame) this.#onChange(object, isGone);
  }

  #selection(): Readonly<Record<string, string>> {
    const { labelSelector, fieldSelector } = this.#what;
    return {
      ...(labelSelector === undefined ? {} : { labelSelector }),
      ...(fieldSelector === undefined ? {} : { fieldSelector }),
    };
  }
}

interface List<T> {
  readonly items?: readonly T[];
  readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string };
}

interface WatchEvent<T> {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';
  readonly object: T;
}

function watchFailure(path: string, { code, message }: Payload): StrongroomError {
  return new StrongroomError('kubeapi.unreachable', `Cannot watch ${path}: ${String(message)}`, {
    details: { status: Number(code) },
  });
}

/** Ends a stream that has become silent, because its connection may be dead without an error. */
class Silence implements Disposable {
  readonly signal: AbortSignal;
  readonly #clock: Clock;
  readonly #end = new AbortController();
  #timer: { cancel(): void };

  constructor(clock: Clock, signal: AbortSignal) {
    this.#clock = clock;
    this.signal = AbortSignal.any([signal, this.#end.signal]);
    this.#timer = this.#begin();
  }

  broken(): void {
    this.#timer.cancel();
    this.#timer = this.#begin();
  }

  [Symbol.dispose](): void {
    this.#timer.cancel();
    this.#end.abort();
  }

  #begin() {
    return this.#clock.after(SILENCE_MS, () => {
      const why = `The API server has sent nothing for ${SILENCE_MS / 1_000} s: connecting again`;
      this.#end.abort(new StrongroomError('kubeapi.unreachable', why));
    });
  }
}
