import { positionIn } from './position-in.ts';

/** In the indentation, or around the first colon of a line. Text from a web page often has them there. */
const ODD_SPACE = /^[ -]*(?:[^\s#:]+(?:: *)?)?(?:[^\S \t\r\n]|\u200b)/m;
const TAB = /^ *\t(?=[ \t]*[^\s#])/m;

/** Names an invisible character that probably made a YAML file invalid. */
export function spacingFault(text: string): string | undefined {
  const odd = ODD_SPACE.exec(text);
  const found = odd ?? TAB.exec(text);
  if (found === null) return undefined;
  const { line, column } = positionIn(text, found.index + found[0].length - 1);
  const what = odd ? 'a no-break or invisible space' : 'a tab';
  return `line ${line}, column ${column} has ${what}, but YAML needs plain spaces`;
}
