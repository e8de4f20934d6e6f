import { setFlagsFromString } from 'node:v8';

/** How much the heap may grow, in percent of the live objects, before V8 marks all of them again. */
const GROWTH_PERCENT = 200;
/** Size of the pool for small buffers. With Node's 8 KiB, a node spent a fifteenth of its time on new pools. */
const BLOCK_BYTES = 64 * 1024;

/**
 * Lets the heap grow further between full collections. V8 allows less if few new objects survive, down to a tenth, so a
 * follower under load marked its whole heap more than twice a second.
 */
export function tuneHeapGrowth(): void {
  setFlagsFromString(`--heap-growing-percent=${GROWTH_PERCENT}`);
  Buffer.poolSize = BLOCK_BYTES;
}
