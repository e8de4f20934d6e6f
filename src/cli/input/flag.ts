/** A flag of either command line. Parsing, help and completion use it. */
export interface Flag {
  readonly about: string;
  /** The type of the flag's value. Lists and pairs can be repeated. Default: text. */
  readonly takes?: 'switch' | 'text' | 'count' | 'duration' | 'list' | 'pairs';
  readonly choices?: readonly string[];

  // Only `strongroom` reads these:
  /** Parses a value of another type. @param before the value of the same flag earlier on the command line. */
  parse?(text: string, before: unknown): unknown;
  /** The flag's default value, as it would be typed. */
  readonly preset?: string | false;
  readonly isRequired?: true;
  /** Refuses a list without items, which would turn the flag's protection off. An unset variable in a script causes it. */
  readonly needsItems?: true;
  /** The lowest and the highest value of a count. */
  readonly range?: readonly [min: number, max: number];

  // Only `strongroom vault` reads these:
  /** A second name of the flag. */
  readonly short?: string;
  /** The environment variable with the same effect. */
  readonly variable?: string;
  /** Why the flag is not supported. The command then prints this and does nothing. */
  readonly refused?: string;
}

const taking =
  (takes: NonNullable<Flag['takes']>) =>
  (about: string, more: Omit<Flag, 'about' | 'takes'> = {}): Flag => ({ about, takes, ...more });

/** Declares flags by the type of their value: `flag.count('how many versions to keep')`. */
export const flag = {
  switch: taking('switch'),
  text: taking('text'),
  count: taking('count'),
  duration: taking('duration'),
  list: taking('list'),
  pairs: taking('pairs'),
};

/** The flag `--wrap-ttl`, for commands whose response is a secret that may be meant for somebody else. */
export const wrapFlag = {
  '--wrap-ttl <duration>': flag.duration(
    'wrap the response for this long, and print a token for "unwrap"',
  ),
};
