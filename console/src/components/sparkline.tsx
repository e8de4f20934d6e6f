import { useEffect, useState } from 'preact/hooks';
import type { Loaded } from './use-response.ts';

const SAMPLES_MAX = 40;
const [WIDTH, HEIGHT] = [120, 20];

/** Undefined where a response had no value. */
type Samples = readonly (number | undefined)[];

/**
 * Remembers numbers from the last responses that a page has polled, because the vault stores no history of them.
 * @returns a function that looks up the samples of a key, oldest first.
 */
export function useHistory<Value, Key>(
  loaded: Loaded<Value>,
  numbersOf: (value: Value) => readonly (readonly [Key, number])[],
): (key: Key) => Samples {
  const [history, setHistory] = useState<readonly ReadonlyMap<Key, number>[]>([]);
  const value = loaded.kind === 'failed' ? undefined : loaded.value;
  useEffect(() => {
    if (value === undefined) return;
    const numbers = new Map(numbersOf(value));
    setHistory((previous) => [...previous, numbers].slice(-SAMPLES_MAX));
  }, [value]);
  return (key) => history.map((numbers) => numbers.get(key));
}

/**
 * A line through the samples, from zero upwards. It has gaps where samples are missing.
 * @param props.top the scale reaches at least this value, so that harmless changes look small.
 */
export function Sparkline(props: {
  readonly values: Samples;
  readonly format: (value: number) => string;
  readonly top?: number;
}) {
  const { values, format, top = 1 } = props;
  const known = values.filter((value) => value !== undefined);
  const highest = Math.max(0, ...known);
  const step = WIDTH / Math.max(1, values.length - 1);
  const line = values.map((value, at) => {
    if (value === undefined) return '';
    const point = `${at * step} ${HEIGHT * (1 - value / Math.max(top, highest))}`;
    // "h0" draws a single sample as a dot.
    return values[at - 1] === undefined ? `M${point}h0` : `L${point}`;
  });
  return (
    <svg class="sparkline" role="img" viewBox={`-2 -2 ${WIDTH + 4} ${HEIGHT + 4}`}>
      <title>
        {known.length === 0 ? 'No samples' : `Highest recent sample: ${format(highest)}`}
      </title>
      <path d={line.join('')} />
    </svg>
  );
}
