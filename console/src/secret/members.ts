// Not through index.ts, because each page that shows a secret would then load the parsers of files.
import { isText, type Member } from '../../../src/formats/secret-files/members.ts';

export {
  isText,
  jsonOf,
  jsonText as prettyJson,
  type Member,
  membersOf,
  plainValue,
} from '../../../src/formats/secret-files/members.ts';

/**
 * The member with another value. If the old value wasn't a string, the new one is JSON.
 * @throws SyntaxError
 */
export function withValue(member: Member, typed: string): Member {
  if (isText(member)) return { ...member, raw: JSON.stringify(typed) };
  JSON.parse(typed);
  return { ...member, raw: typed.trim() };
}

/** The reason why these members can't form a secret. */
export function faultOf(members: readonly Member[]): string | undefined {
  const names = members.map(({ name }) => name);
  if (names.includes('')) return 'A field has no name';
  const twice = names.find((name, at) => names.indexOf(name) !== at);
  return twice === undefined ? undefined : `Two fields are called "${twice}"`;
}
