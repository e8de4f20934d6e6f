/** JSON from a server or a generator, whose form only the area knows. */
export type Json = ReturnType<typeof JSON.parse>;

/** What a side has recorded. `sent` is the number of requests up to then. */
export type Observation = {
  readonly label: string;
  readonly about: Json;
  readonly sent: number;
} & (
  | {
      readonly kind: 'verdict';
      readonly ok: boolean;
      readonly message: string;
      readonly isProbe: boolean;
    }
  | { readonly kind: 'value'; readonly value: unknown }
  | { readonly kind: 'failure'; readonly message: string }
);

export interface Difference {
  readonly label: string;
  /** The path of the field in an observed value, such as "subject.name". Empty for a verdict. */
  readonly at: string;
  readonly direction: 'we allow' | 'we refuse' | 'other result';
  /** The values at that path; for a verdict, whether the request was allowed. */
  readonly ours: Json;
  readonly vault: Json;
  /** The errors of our refusal, and of Vault's. */
  readonly message: string;
  readonly vaultMessage: string;
  /** By default the body of the request. */
  readonly about: Json;
  /** How many requests of the case lead to it. */
  readonly sent: number;
}

export interface Comparison {
  readonly differences: readonly Difference[];
  /** The verdicts that were compared. `ok` is undefined where they differ. */
  readonly verdicts: readonly { readonly label: string; readonly ok: boolean | undefined }[];
}

class Seconds {
  readonly seconds: number;

  constructor(count: number) {
    this.seconds = count;
  }

  toJSON(): number {
    return this.seconds;
  }
}

/** Marks a duration or a Unix time, which may differ by as much as the case took to play. */
export const seconds = (count: number) => new Seconds(count);

/** Each server rounds the start and the end of a lifetime. */
const ROUNDING_SECONDS = 2;
const END: Observation = {
  kind: 'value',
  label: 'the end',
  value: null,
  about: {},
  sent: Infinity,
};

/**
 * Pairs the observations of both sides in order. It stops where their states may have diverged, because later
 * differences would only follow from that one.
 */
export function compareObservations(
  ours: readonly Observation[],
  vault: readonly Observation[],
  elapsedMs: number,
): Comparison {
  const differences: Difference[] = [];
  const verdicts: Comparison['verdicts'][number][] = [];
  const tolerance = ROUNDING_SECONDS + elapsedMs / 1000;
  const left = [...ours];
  const right = [...vault];
  while (left.length + right.length > 0) {
    const own = left.shift() ?? END;
    const other = right.shift() ?? END;
    const base = describe(own, other);
    if (own.label === other.label && own.kind === 'value' && other.kind === 'value') {
      for (const field of differingFields('', own.value, other.value, tolerance))
        differences.push({ ...base, ...field });
    } else if (own.label === other.label && own.kind === 'verdict' && other.kind === 'verdict') {
      verdicts.push({ label: own.label, ok: own.ok === other.ok ? own.ok : undefined });
      if (own.ok === other.ok) continue;
      const direction = own.ok ? 'we allow' : 'we refuse';
      differences.push({ ...base, direction, ours: own.ok, vault: other.ok });
      if (!own.isProbe) break;
      for (const rest of [left, right]) while (rest[0]?.kind === 'value') rest.shift();
    } else {
      differences.push(base);
      break;
    }
  }
  return { differences, verdicts };
}

/** Describes two observations that are not of the same thing, or of which one is a failure. */
function describe(own: Observation, other: Observation): Difference {
  const { label, about, sent } = other.kind === 'failure' || own === END ? other : own;
  const messageOf = (one: Observation) => (one.kind === 'value' ? '' : one.message);
  const messages = { message: messageOf(own), vaultMessage: messageOf(other) };
  const labels = { ours: own.label, vault: other.label };
  return { label, at: '', direction: 'other result', ...labels, ...messages, about, sent };
}

function* differingFields(
  at: string,
  ours: unknown,
  vault: unknown,
  tolerance: number,
): Generator<Pick<Difference, 'at' | 'ours' | 'vault'>> {
  if (ours instanceof Seconds && vault instanceof Seconds) {
    // A lifetime of zero means "for ever", so it is not near any other.
    const isNear =
      ours.seconds * vault.seconds > 0 && Math.abs(ours.seconds - vault.seconds) <= tolerance;
    if (!isNear && !Object.is(ours.seconds, vault.seconds))
      yield { at, ours: ours.seconds, vault: vault.seconds };
  } else if (Array.isArray(ours) && Array.isArray(vault)) {
    const differs = (item: unknown, index: number) =>
      !differingFields(at, item, vault[index], tolerance).next().done;
    if (ours.length !== vault.length || ours.some(differs)) yield { at, ours, vault };
  } else if (isRecord(ours) && isRecord(vault)) {
    for (const name of new Set([...Object.keys(ours), ...Object.keys(vault)]))
      yield* differingFields(
        at === '' ? name : `${at}.${name}`,
        ours[name],
        vault[name],
        tolerance,
      );
  } else if (JSON.stringify(ours) !== JSON.stringify(vault)) yield { at, ours, vault };
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return (
    typeof value === 'object' && value !== null && !Array.isArray(value) && !('toJSON' in value)
  );
}

const MESSAGE_WORDS_MAX = 8;

/** Differences with the same key count as one. It has the start of the messages, without the values in them. */
export function groupKey({ label, at, direction, message, vaultMessage }: Difference): string {
  const start = (text: string) =>
    text
      .replace(/^\d+ errors? occurred:|"(?:[^"\\]|\\.)*"|\[.*?\]/g, ' ')
      .split(/[:,;.]?(?:\s+|$)/)
      .filter((word) => /^[A-Za-z][a-z_]*$/.test(word))
      .slice(0, MESSAGE_WORDS_MAX)
      .join(' ');
  return [direction, label, at, start(message), start(vaultMessage)].join('|');
}
