/**
 * Counts the steps of a regular expression on a text, because V8's own matcher doesn't. It works in the same
 * way, with backtracking, so it shows when a pattern makes V8 read a text again and again.
 */

type Node =
  | { readonly kind: 'set'; readonly has: (character: string) => boolean }
  | { readonly kind: 'assert'; readonly holds: (text: string, at: number) => boolean }
  | { readonly kind: 'look'; readonly body: Node; readonly isBehind: boolean; readonly is: boolean }
  | { readonly kind: 'all' | 'any'; readonly parts: readonly Node[] }
  | {
      readonly kind: 'repeat';
      readonly body: Node;
      readonly least: number;
      readonly most: number;
      readonly isLazy: boolean;
    };

type Step =
  | { readonly do: 'take'; readonly has: (character: string) => boolean }
  | { readonly do: 'assert'; readonly holds: (text: string, at: number) => boolean }
  | { readonly do: 'look'; readonly program: Program; readonly back: number; readonly is: boolean }
  | { readonly do: 'try'; readonly first: number; readonly second: number }
  /** Repeats the loop, unless the last round has matched an empty text. */
  | { readonly do: 'again'; readonly to: number; readonly loop: number }
  | { readonly do: 'begin'; readonly loop: number }
  | { readonly do: 'go'; readonly to: number }
  | { readonly do: 'end' };
type Program = readonly Step[];

const programs = new Map<string, Program>();
/** Maximum number of copies for a counted repetition. Longer patterns of ours have none. */
const COPIES_MAX = 16_384;

export interface Matched {
  readonly steps: number;
  /** Start and end of the match; undefined: none. Tests compare it with V8's. */
  readonly at: readonly [number, number] | undefined;
}

/**
 * @param from where the search begins.
 * @param stepsMax number of steps after which it stops.
 */
export function matchSteps(pattern: RegExp, text: string, from: number, stepsMax: number): Matched {
  const name = String(pattern);
  const program = programs.get(name) ?? programOf(new Parser(pattern).whole());
  programs.set(name, program);
  const count = { steps: 0, max: stepsMax };
  for (let begin = from; begin <= text.length; begin++) {
    const end = run(program, text, begin, count);
    if (end !== undefined) return { steps: count.steps, at: [begin, end] };
    if (pattern.sticky || count.steps > stepsMax) break;
  }
  return { steps: count.steps, at: undefined };
}

function run(
  program: Program,
  text: string,
  begin: number,
  count: { steps: number; readonly max: number },
): number | undefined {
  // Alternatives that are still to be tried: a step, a position, and where the loops began their last round.
  const others: (readonly [number, number, readonly number[]])[] = [[0, begin, []]];
  for (let next = others.pop(); next !== undefined; next = others.pop()) {
    let [line, at, rounds] = next;
    for (let isGoing = true; isGoing; ) {
      if (++count.steps > count.max) return undefined;
      const step = program[line] as Step;
      line++;
      switch (step.do) {
        case 'take':
          isGoing = at < text.length && step.has(text[at] as string);
          at++;
          break;
        case 'assert':
          isGoing = step.holds(text, at);
          break;
        case 'look': {
          const start = at - step.back;
          const found = start < 0 ? undefined : run(step.program, text, start, count);
          isGoing = (found !== undefined) === step.is;
          break;
        }
        case 'try':
          others.push([step.second, at, rounds]);
          line = step.first;
          break;
        case 'begin':
          rounds = withRound(rounds, step.loop, at);
          break;
        case 'again':
          isGoing = rounds[step.loop] !== at;
          line = step.to;
          break;
        case 'go':
          line = step.to;
          break;
        case 'end':
          return at;
      }
    }
  }
  return undefined;
}

function withRound(rounds: readonly number[], loop: number, at: number): readonly number[] {
  const changed = [...rounds];
  changed[loop] = at;
  return changed;
}

function programOf(node: Node): Program {
  const steps: Step[] = [];
  let loops = 0;
  const write = (one: Node): void => {
    switch (one.kind) {
      case 'set':
        steps.push({ do: 'take', has: one.has });
        return;
      case 'assert':
        steps.push({ do: 'assert', holds: one.holds });
        return;
      case 'look': {
        const back = one.isBehind ? lengthOf(one.body) : 0;
        steps.push({ do: 'look', program: programOf(one.body), back, is: one.is });
        return;
      }
      case 'all':
        for (const part of one.parts) write(part);
        return;
      case 'any': {
        const ends: number[] = [];
        for (const [at, part] of one.parts.entries()) {
          const fork = steps.length;
          if (at < one.parts.length - 1) steps.push({ do: 'end' });
          write(part);
          ends.push(steps.length);
          steps.push({ do: 'end' });
          if (at < one.parts.length - 1)
            steps[fork] = { do: 'try', first: fork + 1, second: steps.length };
        }
        for (const end of ends) steps[end] = { do: 'go', to: steps.length };
        return;
      }
      case 'repeat':
        repeat(one);
    }
  };
  const fork = (at: number, behind: number, isLazy: boolean): void => {
    const [first, second] = isLazy ? [behind, at + 1] : [at + 1, behind];
    steps[at] = { do: 'try', first, second };
  };
  const repeat = ({ body, least, most, isLazy }: Node & { readonly kind: 'repeat' }): void => {
    if ((most === Number.POSITIVE_INFINITY ? least : most) > COPIES_MAX)
      throw new Error('This pattern repeats too often to be counted');
    for (let copy = 0; copy < least; copy++) write(body);
    if (most === Number.POSITIVE_INFINITY) {
      const loop = loops++;
      const at = steps.length;
      steps.push({ do: 'end' }, { do: 'begin', loop });
      write(body);
      steps.push({ do: 'again', to: at, loop });
      fork(at, steps.length, isLazy);
      return;
    }
    const forks: number[] = [];
    for (let copy = least; copy < most; copy++) {
      forks.push(steps.length);
      steps.push({ do: 'end' });
      write(body);
    }
    for (const at of forks) fork(at, steps.length, isLazy);
  };
  write(node);
  steps.push({ do: 'end' });
  return steps;
}

/**
 * The number of characters that it matches.
 * @throws Error if that depends on the text.
 */
function lengthOf(node: Node): number {
  switch (node.kind) {
    case 'set':
      return 1;
    case 'all':
      return node.parts.reduce((sum, part) => sum + lengthOf(part), 0);
    case 'any': {
      const lengths = new Set(node.parts.map(lengthOf));
      const [length = 0] = lengths;
      if (lengths.size < 2) return length;
      break;
    }
    case 'repeat':
      if (node.least === node.most) return node.least * lengthOf(node.body);
      break;
    default:
      return 0;
  }
  throw new Error('What this pattern looks back at has no fixed length');
}

/** Parses a pattern that V8 has accepted. */
class Parser {
  readonly #source: string;
  readonly #flags: string;
  #at = 0;

  constructor({ source, flags }: RegExp) {
    this.#source = source;
    this.#flags = flags.replace(/[gyd]/g, '');
  }

  whole(): Node {
    const node = this.#any();
    if (this.#at < this.#source.length) throw new Error(`Cannot read the pattern ${this.#source}`);
    return node;
  }

  #next(text: string): boolean {
    if (!this.#source.startsWith(text, this.#at)) return false;
    this.#at += text.length;
    return true;
  }

  /** Reads the text that matches here. `pattern` is sticky. */
  #take(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#source);
    this.#at += found?.[0].length ?? 0;
    return found;
  }

  #any(): Node {
    const parts: Node[] = [];
    do parts.push(this.#all());
    while (this.#next('|'));
    return { kind: 'any', parts };
  }

  #all(): Node {
    const parts: Node[] = [];
    while (this.#at < this.#source.length && !/[|)]/.test(this.#source[this.#at] as string))
      parts.push(this.#repeated(this.#one()));
    return { kind: 'all', parts };
  }

  #repeated(body: Node): Node {
    const found = this.#take(/(?:([*+?])|\{(\d+)(,?)(\d*)\})(\??)/y);
    if (found === null) return body;
    const [, mark, low = '0', comma, high = ''] = found;
    const isLazy = found[5] === '?';
    const endless = Number.POSITIVE_INFINITY;
    if (mark !== undefined)
      return {
        kind: 'repeat',
        body,
        least: mark === '+' ? 1 : 0,
        most: mark === '?' ? 1 : endless,
        isLazy,
      };
    const most = comma === '' ? Number(low) : high === '' ? endless : Number(high);
    return { kind: 'repeat', body, least: Number(low), most, isLazy };
  }

  #one(): Node {
    const look = this.#take(/\(\?(<?)([=!])/y);
    if (look !== null) {
      const body = this.#closed();
      return { kind: 'look', body, isBehind: look[1] === '<', is: look[2] === '=' };
    }
    if (this.#take(/\((?:\?:|\?<\w+>)?/y) !== null) return this.#closed();
    const isMultiline = this.#flags.includes('m');
    if (this.#next('^'))
      return assertion((text, at) => at === 0 || (isMultiline && text[at - 1] === '\n'));
    if (this.#next('$'))
      return assertion((text, at) => at === text.length || (isMultiline && text[at] === '\n'));
    const edge = this.#take(/\\[bB]/y);
    if (edge !== null) {
      const isWord = (character = '') => /^\w$/.test(character);
      return assertion(
        (text, at) => (isWord(text[at - 1]) !== isWord(text[at])) === (edge[0] === '\\b'),
      );
    }
    // V8 itself interprets classes and escapes.
    const [set] =
      this.#take(
        /\[(?:[^\]\\]|\\.)*\]|\\(?:[pP]\{[^}]*\}|u\{[^}]*\}|u\w{4}|x\w\w|c\w|[^1-9k])|[^\\]/sy,
      ) ?? [];
    if (set === undefined) throw new Error(`Cannot read the pattern ${this.#source}`);
    return { kind: 'set', has: remembering(new RegExp(`^${set}$`, this.#flags.replace('m', ''))) };
  }

  #closed(): Node {
    const node = this.#any();
    if (!this.#next(')')) throw new Error(`Cannot read the pattern ${this.#source}`);
    return node;
  }
}

function assertion(holds: (text: string, at: number) => boolean): Node {
  return { kind: 'assert', holds };
}

function remembering(pattern: RegExp): (character: string) => boolean {
  const known = new Map<string, boolean>();
  return (character) => {
    let is = known.get(character);
    if (is === undefined) {
      is = pattern.test(character);
      known.set(character, is);
    }
    return is;
  };
}
