import { parsePolicy } from './parse-policy.ts';

/**
 * Formats a policy: two spaces for each level, one space around "=", no trailing or repeated blank lines. Comments
 * stay. JSON is indented. Formatting twice changes nothing, and the rules stay the same.
 * @throws StrongroomError `policy.invalid` if the policy can't be parsed.
 */
export function formatPolicy(text: string): string {
  parsePolicy(text);
  if (text.trimStart().startsWith('{')) return `${JSON.stringify(JSON.parse(text), null, 2)}\n`;
  const lines: string[] = [];
  let depth = 0;
  // Heredocs and block comments are copied unchanged.
  let verbatimUntil: RegExp | undefined;
  for (const raw of text.replace(/\r\n?/g, '\n').split('\n')) {
    if (verbatimUntil !== undefined) {
      lines.push(raw);
      if (verbatimUntil.test(raw)) verbatimUntil = undefined;
      continue;
    }
    const tokens = tokensOf(raw);
    const line = joined(tokens);
    if (line === '') {
      if (lines.length > 0 && lines.at(-1) !== '') lines.push('');
      continue;
    }
    const { opened, closedFirst } = bracketsOf(tokens);
    lines.push('  '.repeat(Math.max(0, depth - closedFirst)) + line);
    depth = Math.max(0, depth + opened);
    verbatimUntil = verbatimStart(tokens);
  }
  while (lines.at(-1) === '') lines.pop();
  return lines.length === 0 ? '' : `${lines.join('\n')}\n`;
}

/** Matches the tokens of a policy: strings, comments, brackets and "=" are one token each. Spaces are dropped. */
const TOKEN =
  /"(?:[^"\\]|\\.)*"|#.*|\/\/.*|\/\*.*?\*\/|\/\*.*|<<-?\w+|[{}[\](),=:]|[^\s"#{}[\](),=:/]+|\S/g;

function tokensOf(line: string): readonly string[] {
  return (line.match(TOKEN) ?? []).map((token) => token.trimEnd());
}

function joined(tokens: readonly string[]): string {
  let line = '';
  let previous = '';
  for (const token of tokens) {
    const tight =
      line === '' ||
      token === ',' ||
      previous === '[' ||
      token === ']' ||
      previous === '(' ||
      token === ')' ||
      (previous === '{' && token === '}');
    line += tight ? token : ` ${token}`;
    previous = token;
  }
  return line;
}

function bracketsOf(tokens: readonly string[]): { opened: number; closedFirst: number } {
  let opened = 0;
  let lowest = 0;
  for (const token of tokens) {
    if (token === '{' || token === '[' || token === '(') opened++;
    if (token === '}' || token === ']' || token === ')') opened--;
    lowest = Math.min(lowest, opened);
  }
  return { opened, closedFirst: -lowest };
}

function verbatimStart(tokens: readonly string[]): RegExp | undefined {
  const last = tokens.at(-1) ?? '';
  if (last.startsWith('/*') && !last.endsWith('*/')) return /\*\//;
  const heredoc = /^<<-?(\w+)$/.exec(last);
  return heredoc === null ? undefined : new RegExp(`^\\s*${heredoc[1]}\\s*$`);
}
