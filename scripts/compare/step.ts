/** A request that is sent to both servers, one after the other. */
export interface Step {
  /** Method and path below `/v1/`, such as "GET secret/data/a". `{name}` is a value that an earlier step stored. */
  readonly line: string;
  /** As JSON; a string is sent unchanged. */
  readonly body?: unknown;
  /** The name of a stored token; by default the root token, and "" for none. */
  readonly as?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Values of the answer for later steps: the path of each within the body, by name. */
  readonly keep?: Readonly<Record<string, string>>;
}

/** Requests about one topic, in order. Each list begins on a server without data about it. */
export interface StepList {
  readonly about: string;
  readonly steps: readonly Step[];
}

type More = Omit<Step, 'line' | 'body'>;
/** A row in a list of steps. */
export type Row = readonly [line: string, body?: unknown, more?: More];

export function stepList(about: string, rows: readonly Row[]): StepList {
  const steps = rows.map(([line, body, more]) => ({
    line,
    ...(body === undefined ? {} : { body }),
    ...more,
  }));
  return { about, steps };
}

const BODY_MAX = 100;

/** Identifies a request in one line. Of a long body it has the end, where similar requests differ. */
export function requestText({ line, as, headers, body }: Step): string {
  const json = body === undefined ? '' : JSON.stringify(body);
  const caller = as === undefined ? '' : `as ${as || 'nobody'}`;
  const end = json.length > BODY_MAX ? `...${json.slice(-BODY_MAX)}` : json;
  return [line, caller, headers && JSON.stringify(headers), end].filter(Boolean).join(' ');
}
