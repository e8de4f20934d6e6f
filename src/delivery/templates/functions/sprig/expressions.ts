import {
  type Functions,
  goFunction,
  NO_LIST,
  type Value,
} from '../../../../formats/go-template/index.ts';
import { findings, isFound, replacedBy, withReplaced } from '../regular-expressions.ts';
import { both } from './lists.ts';

export const sprigExpressions: Functions = {
  ...both('regexMatch', goFunction(['text', 'text'], isFound)),
  ...both(
    'regexFind',
    goFunction(['text', 'text'], (expression, text) => {
      const [found] = findings(expression, text, 1);
      return found === undefined ? '' : text.slice(found.from, found.to);
    }),
  ),
  ...both(
    'regexFindAll',
    goFunction(['text', 'text', 'count'], (expression, text, most) => {
      const found = findings(expression, text, most < 0 ? undefined : most);
      return found.length === 0 ? NO_LIST : found.map(({ from, to }) => text.slice(from, to));
    }),
  ),
  // Unlike in consul-template, the text comes before its replacement.
  ...both(
    'regexReplaceAll',
    goFunction(['text', 'text', 'text'], (expression, text, replacement) =>
      withReplaced(expression, replacement, text),
    ),
  ),
  ...both(
    'regexReplaceAllLiteral',
    goFunction(['text', 'text', 'text'], (expression, text, replacement) =>
      replacedBy(expression, text, () => replacement),
    ),
  ),
  ...both('regexSplit', goFunction(['text', 'text', 'count'], split)),
  regexQuoteMeta: goFunction(['text'], (text) => text.replace(/[\\.+*?()|[\]{}^$]/g, '\\$&')),
};

function split(expression: string, text: string, most: number): Value {
  const found = findings(expression, text, most < 0 ? undefined : most);
  if (most === 0) return NO_LIST;
  if (text === '' && expression !== '') return [''];
  const parts: string[] = [];
  let [begin, end] = [0, 0];
  for (const { from, to } of found) {
    if (most > 0 && parts.length === most - 1) break;
    end = from;
    if (to > 0) parts.push(text.slice(begin, end));
    begin = to;
  }
  return end === text.length ? parts : [...parts, text.slice(begin)];
}
