import { durationMs, invalidRequest, StrongroomError } from '../../../lib/index.ts';
import type { KnownIdentity } from '../../../vault/records/index.ts';

export type Claims = Readonly<Record<string, unknown>>;
type Texts = Readonly<Record<string, string>>;

/** Claims that the token sets itself. Templates can't override them. */
const OWN: ReadonlySet<string> = new Set(
  'iat aud exp iss sub jti azp namespace nonce auth_time at_hash c_hash'.split(' '),
);
/** Matches a placeholder. Some tools generate JSON, and therefore put quotation marks around it. */
const PLACEHOLDER = /"\{\{\s*([^{}]*?)\s*\}\}"|\{\{\s*([^{}]*?)\s*\}\}/g;
/** Replaces the placeholder with this number while the text is parsed as JSON. */
const mark = (at: number) => `\0${at}`;
const MARKED = /^\0(\d+)$/;

/**
 * Claims with placeholders, such as `{"team": {{identity.entity.metadata.team}}}`. The JSON is parsed before anything
 * is filled in, so a value can't inject other claims.
 */
export class ClaimsTemplate {
  readonly #claims: Claims;
  readonly #words: readonly string[];

  private constructor(claims: Claims, words: readonly string[]) {
    this.#claims = claims;
    this.#words = words;
  }

  /** @throws StrongroomError `request.invalid` */
  static parse(text: string): ClaimsTemplate {
    const words: string[] = [];
    const marked = text.replace(PLACEHOLDER, (_, quoted: string | undefined, plain: string) => {
      const word = quoted ?? plain;
      if (valueOf(word, NOBODY, 0) === undefined)
        throw refused(`unknown placeholder ${JSON.stringify(word)}`);
      return JSON.stringify(mark(words.push(word) - 1));
    });
    const claims = objectIn(marked);
    const own = Object.keys(claims).find((name) => OWN.has(name));
    if (own !== undefined)
      throw refused(
        `top level key "${own}" not allowed. Restricted keys: ${[...OWN].sort().join(', ')}`,
      );
    return new ClaimsTemplate(claims, words);
  }

  /** Names of the top-level claims. */
  get names(): readonly string[] {
    return Object.keys(this.#claims);
  }

  /** Fills in the placeholders. Unknown values are empty. */
  fill(identity: KnownIdentity, nowMs: number): Claims {
    const filled = (value: unknown): unknown => {
      if (typeof value === 'string') {
        const at = MARKED.exec(value)?.[1];
        const word = at === undefined ? undefined : this.#words[Number(at)];
        return word === undefined ? value : valueOf(word, identity, nowMs);
      }
      if (Array.isArray(value)) return value.map(filled);
      if (typeof value !== 'object' || value === null) return value;
      return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, filled(item)]));
    };
    return filled(this.#claims) as Claims;
  }
}

/** Returns the template's text, which some tools send in base64. It isn't reformatted, because tools compare it. */
export function plainTemplate(input: string): string {
  const text = input.trim();
  if (text === '') return '';
  if (text.includes('{') || !/^[\w+/=\s-]+$/.test(text)) return input;
  const plain = Buffer.from(text, 'base64').toString('utf8');
  return plain.includes('{') ? plain : input;
}

const NOBODY: KnownIdentity = {
  id: '',
  name: '',
  mergedIds: [],
  metadata: {},
  aliases: [],
  groups: [],
  policies: [],
};

function objectIn(text: string): Claims {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch {
    throw refused(
      'it is not valid JSON; a placeholder must be a whole value, without quotation marks',
    );
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed))
    throw refused('it is not a JSON object');
  return parsed as Claims;
}

/** @returns undefined if the placeholder doesn't exist. */
function valueOf(words: string, identity: KnownIdentity, nowMs: number): unknown {
  const { aliases, groups } = identity;
  if (words === 'identity.entity.groups.names') return groups.map(({ name }) => name);
  if (words === 'identity.entity.groups.ids') return groups.map(({ id }) => id);
  const [, accessor, ofAlias] = /^identity\.entity\.aliases\.([^.]+)\.(.+)$/s.exec(words) ?? [];
  if (accessor !== undefined && ofAlias !== undefined) {
    const alias = aliases.find((candidate) => candidate.accessor === accessor);
    return of(alias ?? { id: '', name: '', metadata: {}, customMetadata: {} }, ofAlias);
  }
  const [, ofEntity] = /^identity\.entity\.(.+)$/s.exec(words) ?? [];
  return ofEntity === undefined ? timeOf(words, nowMs) : of(identity, ofEntity);
}

function of(
  one: {
    readonly id: string;
    readonly name: string;
    readonly metadata: Texts;
    readonly customMetadata?: Texts;
  },
  what: string,
): string | Texts | undefined {
  if (what === 'id') return one.id;
  if (what === 'name') return one.name;
  const [, which, name] = /^(metadata|custom_metadata)(?:\.(.+))?$/s.exec(what) ?? [];
  const texts = { metadata: one.metadata, custom_metadata: one.customMetadata }[which ?? ''];
  if (texts === undefined || name === undefined) return texts;
  return Object.hasOwn(texts, name) ? texts[name] : '';
}

const TIME = /^time\.now(?:\.(plus|minus)\.(\d{1,9}|(?:\d{1,9}[smhd])+))?$/;

/** Returns a time in seconds, like all times in tokens. */
function timeOf(words: string, nowMs: number): number | undefined {
  const found = TIME.exec(words);
  if (found === null) return undefined;
  const [, sign, amounts = ''] = found;
  const seconds = (durationMs(amounts) ?? 0) / 1000;
  return Math.floor(nowMs / 1000) + (sign === 'minus' ? -seconds : seconds);
}

function refused(why: string): StrongroomError {
  return invalidRequest(`error parsing template: ${why}`);
}
