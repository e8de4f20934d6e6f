import { JSON_STRING, scanJson } from '../../lib/text/json-scanner.ts';

/**
 * A field of a secret (a JSON member), with the exact JSON text of its value. Unchanged values keep the same
 * characters: a number of 19 digits, 1.10, the order of nested names.
 */
export interface Member {
  readonly name: string;
  readonly raw: string;
}

/**
 * The members of a JSON object.
 * @throws SyntaxError if it isn't one
 */
export function membersOf(json: string): readonly Member[] {
  const whole: unknown = JSON.parse(json);
  if (typeof whole !== 'object' || whole === null || Array.isArray(whole))
    throw new SyntaxError('A secret must be a JSON object, such as {"name": "value"}');
  const members: Member[] = [];
  scanJson(json, {
    onMember: (name, value) => members.push({ name: JSON.parse(name), raw: value.trim() }),
  });
  return members;
}

export function jsonOf(members: readonly Member[]): string {
  return `{${members.map(({ name, raw }) => `${JSON.stringify(name)}:${raw}`).join(',')}}`;
}

/** Formats members for people: one per line, with unchanged values. */
export function jsonText(members: readonly Member[], indent = ''): string {
  if (members.length === 0) return '{}';
  const lines = members.map(({ name, raw }) => `${indent}  ${JSON.stringify(name)}: ${raw}`);
  return `{\n${lines.join(',\n')}\n${indent}}`;
}

export function isText({ raw }: Member): boolean {
  return raw.startsWith('"');
}

/** The text that users see and copy: a string itself, and any other value as JSON. */
export function plainValue(member: Member): string {
  return isText(member) ? (JSON.parse(member.raw) as string) : member.raw;
}

/** A string, or a number or word, in valid JSON. */
const TOKEN = new RegExp(String.raw`${JSON_STRING}|[^\s"{}[\]:,]+|[:,]|\s+`, 'g');

/** Rewrites each string, number, word, ":" and "," of valid JSON, and removes the blanks between them. */
export function withTokens(raw: string, rewrite: (token: string) => string): string {
  // Strings can be escaped in several ways, so they are first brought into one form.
  const normal = (text: string) => JSON.stringify(JSON.parse(text));
  if (raw.startsWith('"')) return rewrite(normal(raw));
  return raw.replace(TOKEN, (token) => {
    if (token.trim() === '') return '';
    return rewrite(token.startsWith('"') ? normal(token) : token);
  });
}

/** The JSON text of a value without its layout. Numbers keep their digits. */
export function compactJson(raw: string): string {
  return withTokens(raw, (token) => token);
}
