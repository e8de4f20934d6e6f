import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

// Without the flags for V8 13.6 and the collections of `scripts/allocator.cc`, a node retains a third more memory after a
// load (`npm run bench -- memory`).

/** Size of the pool for small buffers. With Node's 8 KiB, a node spent a fifteenth of its time on new pools. */
const BLOCK_BYTES = 64 * 1024;
/** With a lower limit, memory matters more than the time for collections. */
const SMALL_BYTES = 512 * 1024 * 1024;
/** Other versions of V8 may print an error for some flags. */
const HAS_NEW_FLAGS = process.versions.v8.startsWith('13.6.');

/** Sets V8's garbage collector for a server, most of whose objects live as long as one request. */
export function tuneHeapGrowth(limitBytes = Number.POSITIVE_INFINITY): void {
  // The heap may grow by this much between two full collections. V8 would allow up to four times its size, or only a
  // tenth if few new objects survive, so that a follower under load would mark its whole heap twice a second.
  setFlagsFromString(`--heap-growing-percent=${limitBytes < SMALL_BYTES ? 20 : 40}`);
  // V8 allocates an object among the old ones if many from the same line of code once survived, as they do in a burst
  // of writes. Such an object keeps its whole request alive until a full collection, also when the burst is long over.
  setFlagsFromString('--no-allocation-site-pretenuring');
  // In a young generation this small, further threads cost processor time and hardly shorten a collection.
  setFlagsFromString('--no-parallel-scavenge');
  // Otherwise each 64 MB of buffers start a full collection.
  if (HAS_NEW_FLAGS) setFlagsFromString('--external-memory-accounted-in-global-limit');
  Buffer.poolSize = BLOCK_BYTES;
}

/**
 * Leaves it to the caller to shrink the heap. V8 would do so in each pause of a few seconds, and discard the optimised
 * code of requests with it.
 */
export function shrinkOnlyOnRequest(): void {
  if (HAS_NEW_FLAGS) setFlagsFromString('--memory-reducer-gc-count=0');
}

/**
 * Limits V8's young generation, which would grow to twice 64 MiB. V8 reads its flag for that only at the start, when the
 * configuration is unknown, and nobody passes flags to a command from npm. But it reads the factor at each growth.
 */
export class YoungGeneration {
  readonly #bytesMax: number;
  #mayGrow = true;

  /** @param bytesMax the limit of each of its two halves, unless the process was started with a flag for it */
  constructor(bytesMax: number) {
    const flags = [...process.execArgv, process.env['NODE_OPTIONS']].join();
    this.#bytesMax = /max.semi.space.size/.test(flags) ? Number.POSITIVE_INFINITY : bytesMax;
  }

  get isTooLarge(): boolean {
    return capacity() > this.#bytesMax;
  }

  /** Call it after each collection. */
  limit(): void {
    const mayGrow = 2 * capacity() <= this.#bytesMax;
    if (mayGrow !== this.#mayGrow)
      setFlagsFromString(`--semi-space-growth-factor=${mayGrow ? 2 : 1}`);
    this.#mayGrow = mayGrow;
  }
}

function capacity(): number {
  const space = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space');
  return (space?.space_used_size ?? 0) + (space?.space_available_size ?? 0);
}
