import { Session } from 'node:inspector';
import { matchSteps } from './pattern-steps.ts';

/**
 * Counts the work of a piece of code, so that a test can check that it does no more than necessary. Measuring
 * the time would only work on an idle machine.
 *
 * It counts the executed blocks of JavaScript (with V8's precise coverage, including Node's own modules), the
 * characters and items that built-in functions process, and the steps of regular expressions. Import it
 * before the measured code, because V8 only counts blocks of functions that it compiles afterwards.
 */

// The counters cannot be removed, and would make every later file of the process several times slower.
if (process.env['STRONGROOM_TEST_SHARES_PROCESS'] !== undefined)
  throw new Error(
    'A test that counts work needs its own process: name it *.alone.test.ts or *.long.test.ts',
  );

const session = new Session();
session.connect();

session.post('Profiler.enable');
session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });

/** Blocks since the last call. */
function blocks(): number {
  let sum = 0;
  session.post('Profiler.takePreciseCoverage', (error, { result }) => {
    if (error !== null) throw error;
    // Without the counting code itself.
    for (const { url, functions } of result)
      if (!url.includes('/test/harness/'))
        for (const { ranges } of functions) for (const { count } of ranges) sum += count;
  });
  return sum;
}

type Call = (this: unknown, ...given: unknown[]) => unknown;
type Cost = (on: unknown, given: readonly unknown[], result: unknown) => number;

const sizeOf = (value: unknown): number => {
  if (typeof value === 'string') return value.length;
  if (typeof value !== 'object' || value === null) return 0;
  const { length, size } = value as { readonly length?: unknown; readonly size?: unknown };
  return Number(length ?? size ?? 0);
};
const whole: Cost = (on, given, result) =>
  given.reduce<number>((sum, one) => sum + sizeOf(one), sizeOf(on) + sizeOf(result));
const ofResult: Cost = (_, __, result) => sizeOf(result);
const ofGiven: Cost = (_, given) => sizeOf(given[0]);
/** Searches from a position up to the match. */
const asFarAsFound: Cost = (on, [, from = 0], result) =>
  (typeof result === 'number' && result >= 0 ? result : sizeOf(on)) - Number(from);
/** A part of it, such as a few bytes in the memory of a WebAssembly module. */
const ofRange: Cost = (on, [, from = 0, to = sizeOf(on)]) => Number(to) - Number(from);
const members: Cost = (_, given, result) =>
  [...given, result].reduce<number>(
    (sum, one) => sum + (typeof one === 'object' && one !== null ? ownKeys(one) : 0),
    0,
  );
const ownKeys = (value: object) => (ArrayBuffer.isView(value) ? 0 : Reflect.ownKeys(value).length);

/** Functions whose cost doesn't depend on the size, and those whose callbacks are counted separately. */
const QUICK =
  /^(?:constructor|at|charAt|charCodeAt|codePointAt|push|pop|subarray|keys|values|entries|some|every|find\w*|read\w+|write[UIDF]\w+|toString|valueOf)$/;
const COSTS: Readonly<Record<string, Cost>> = {
  slice: ofResult,
  substring: ofResult,
  startsWith: ofGiven,
  endsWith: ofGiven,
  indexOf: asFarAsFound,
  set: ofGiven,
  fill: ofRange,
  copyWithin: ofRange,
  write: ofGiven,
  toString: ofResult,
};
const MEASURED: readonly (readonly [object, Cost?, RegExp?])[] = [
  [String.prototype],
  [Array.prototype],
  [Object.getPrototypeOf(Uint8Array.prototype) as object],
  [URLSearchParams.prototype],
  [Buffer, whole, /^(?:from|concat|byteLength|compare)$/],
  [Buffer.prototype, whole, /^(?:toString|write|equals|compare|indexOf|includes|fill)$/],
  [JSON, whole, /^(?:parse|stringify)$/],
  [Object, members, /^(?:entries|keys|values|assign|fromEntries)$/],
  [globalThis, whole, /^(?:de|en)codeURIComponent$/],
];

/** More than any tested code may need. Endless loops stop here. */
const STEPS_MAX = 30_000_000;

/** Characters, items and steps; undefined while nothing is counted. */
let looked: number | undefined;
/** Stored, because the product would treat a thrown error as a refusal. */
let uncounted: unknown;

function add(cost: () => number): void {
  const before = looked;
  if (before === undefined) return;
  // The work of counting isn't counted.
  looked = undefined;
  try {
    looked = before + cost();
  } catch (error) {
    uncounted ??= error;
    looked = before;
  }
}

/** @returns the amount of work until the promise of `run` is settled. */
export async function workOf(run: () => unknown): Promise<number> {
  // For each stack trace, the test runner would search the whole source of its modules.
  const formatting = Object.getOwnPropertyDescriptor(Error, 'prepareStackTrace');
  Reflect.deleteProperty(Error, 'prepareStackTrace');
  blocks();
  looked = 0;
  try {
    await run();
    if (uncounted !== undefined) throw uncounted;
    return blocks() + looked;
  } finally {
    looked = undefined;
    if (formatting !== undefined) Object.defineProperty(Error, 'prepareStackTrace', formatting);
  }
}

/** Returns the work of `run`, and the most work that it does in one turn of the event loop. */
export async function workByTurn(
  run: () => unknown,
): Promise<{ readonly total: number; readonly longest: number }> {
  const turns: number[] = [];
  const endTurn = () => {
    const work = looked ?? 0;
    looked = undefined;
    turns.push(work + blocks());
    looked = 0;
    next = setImmediate(endTurn);
  };
  let next = setImmediate(endTurn);
  const last = await workOf(run).finally(() => clearImmediate(next));
  return {
    total: turns.reduce((sum, work) => sum + work, last),
    longest: Math.max(last, ...turns),
  };
}

for (const [owner, cost = whole, only] of MEASURED) {
  for (const [name, found] of Object.entries(Object.getOwnPropertyDescriptors(owner))) {
    const call = found.value as Call | undefined;
    if (typeof call !== 'function' || !(only?.test(name) ?? !QUICK.test(name))) continue;
    const costOf = COSTS[name] ?? cost;
    // Defined as a method, because like the original it must not be a constructor.
    const counted = {
      [name](this: unknown, ...given: unknown[]) {
        const result = Reflect.apply(call, this, given);
        if (looked !== undefined) add(() => costOf(this, given, result));
        return result;
      },
    }[name];
    Object.defineProperty(owner, name, { ...found, value: counted });
  }
}

/** All searches with a regular expression use this method. */
const exec = Reflect.get(RegExp.prototype, 'exec') as (text: string) => RegExpExecArray | null;
RegExp.prototype.exec = function counted(text) {
  const from = this.global || this.sticky ? this.lastIndex : 0;
  if (looked !== undefined)
    add(() => {
      const { steps } = matchSteps(this, String(text), from, STEPS_MAX);
      return steps > STEPS_MAX ? Number.POSITIVE_INFINITY : steps;
    });
  return exec.call(this, text);
};
