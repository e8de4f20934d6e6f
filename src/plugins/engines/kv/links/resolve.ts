/**
 * Resolves the links of a version. A version stores only declarations, and each read computes the values and checks the
 * permissions again, from the one state of the store that the request sees. So a withdrawal needs no clean-up.
 *
 * - A lost disk: links and permissions are ordinary records in the Raft log, and no node holds anything else about
 *   them. A node that has caught up resolves exactly as the others do.
 * - A replaced leader: a change of a source or a permission is one transaction together with the new version numbers of
 *   the linking secrets, or with a record of those that are left, which any leader continues. No value depends on these
 *   numbers. A transaction whose sources or permissions have changed meanwhile runs again.
 * - A wrong clock: permissions don't expire, and nothing is ordered by time. The clock decides whether a version has
 *   expired and how long readers wait for a rotation, exactly as it does for a direct read on the same node.
 */
import { StrongroomError } from '../../../../lib/index.ts';
import { objectOf } from '../merge-patch.ts';
import { DATA_BYTES_MAX } from '../messages.ts';
import { parseDeclaration, type Reference, WHOLE } from './declaration.ts';
import { covers, type Permission } from './permissions.ts';
import type { OpenVersion, Sources } from './sources.ts';

/** The most links that follow each other. */
export const HOPS_MAX = 4;
/** The most other secrets that one read needs. */
export const SOURCES_MAX = 32;
/** The most characters that the links of one read produce, with those on the way. */
const PRODUCED_MAX = 4 * DATA_BYTES_MAX;

/** Why a link has no value. It names secrets and fields, but never a value. */
export class LinkProblem extends Error {
  readonly kind: 'not-allowed' | 'missing' | 'cycle' | 'too-large';

  constructor(kind: LinkProblem['kind'], why: string) {
    super(why);
    this.kind = kind;
  }

  /** @param doing such as "read the secret". */
  toError(doing: string, field: string, isNew = false): StrongroomError {
    const link =
      field === WHOLE ? 'its link to a whole secret' : `the link of ${JSON.stringify(field)}`;
    return new StrongroomError(
      isNew && this.kind === 'not-allowed' ? 'kv.link-not-allowed' : 'kv.link-broken',
      `Cannot ${doing}: ${link} ${isNew ? 'would not' : 'does not'} work, because ${this.message}`,
    );
  }
}

/** What a resolution has needed of a source, also if it was refused or missing. */
export interface SourceUse {
  readonly fields: Set<string>;
  /** The secrets whose links led to it. */
  readonly via: Set<string>;
  isWhole: boolean;
}

/** The linked fields of one version, the origin. */
export class Resolution {
  /** The JSON text of each linked field that has a value. */
  readonly values = new Map<string, string>();
  /** The links without a value, by their field or `WHOLE`. */
  readonly problems = new Map<string, LinkProblem>();
  readonly uses = new Map<string, SourceUse>();
  readonly #sources: Sources;
  readonly #origin: OpenVersion;
  /** Values of links by depth, secret and field, so that links which share others don't take exponential time. */
  readonly #known = new Map<string, string>();
  #produced = 0;

  constructor(sources: Sources, origin: OpenVersion) {
    this.#sources = sources;
    this.#origin = origin;
    let bytes = bytesOf(origin.own);
    for (const link of origin.links.keys()) {
      try {
        const names = link === WHOLE ? this.#inherited(origin, []) : [link];
        const found = new Map<string, string>();
        let total = bytes;
        for (const name of names) {
          const value = this.#value(origin, name, []);
          total += bytesOf([[name, value]]);
          if (total > DATA_BYTES_MAX) throw tooLarge();
          found.set(name, value);
        }
        bytes = total;
        for (const [name, value] of found) this.values.set(name, value);
      } catch (error) {
        if (!(error instanceof LinkProblem)) throw error;
        this.problems.set(link, error);
      }
    }
  }

  /** The secret as a JSON object, without the fields that have a problem. */
  json(): string {
    return objectOf(new Map([...this.#origin.own, ...this.values]));
  }

  /** @param trail the links that led here. */
  #value(version: OpenVersion, field: string, trail: readonly string[]): string {
    this.uses.get(version.path)?.fields.add(field);
    const own = version.own.get(field);
    if (own !== undefined) return own;
    const step = `${version.path}#${field}`;
    const key = `${trail.length} ${step}`;
    let value = this.#known.get(key);
    if (value === undefined) {
      value = this.#linkedValue(version, field, extended(trail, step));
      this.#known.set(key, value);
    }
    return value;
  }

  #linkedValue(version: OpenVersion, field: string, trail: readonly string[]): string {
    const follow = ({ path, field: wanted }: Pick<Reference, 'path' | 'field'>) =>
      this.#value(path === '' ? version : this.#enter(version, path, wanted).source, wanted, trail);
    const text = declarationOf(version, field);
    if (text === undefined) {
      const whole = version.links.get(WHOLE);
      if (whole !== undefined) return follow({ path: whole, field });
      const [secret, name] = [version.path, field].map((one) => JSON.stringify(one));
      throw new LinkProblem('missing', `${secret} has no field ${name}`);
    }
    const declaration = parseDeclaration(text);
    if (declaration.kind === 'field' && !declaration.reference.isUrlEncoded)
      return follow(declaration.reference);
    const parts = declaration.kind === 'field' ? [declaration.reference] : declaration.parts;
    const texts = parts.map((part) => {
      const inserted = typeof part === 'string' ? part : insertedText(follow(part), part);
      this.#produced += inserted.length;
      if (this.#produced > PRODUCED_MAX) throw tooLarge();
      return inserted;
    });
    return JSON.stringify(texts.join(''));
  }

  /** The names of the fields that a version has only through its link to a whole secret. */
  #inherited(version: OpenVersion, before: readonly string[]): readonly string[] {
    const path = version.links.get(WHOLE);
    if (path === undefined) return [];
    const trail = extended(before, version.path);
    const { source, permissions } = this.#enter(version, path, undefined);
    const linked = [...source.links.keys()].filter((name) => name !== WHOLE);
    return [...source.own.keys(), ...linked, ...this.#inherited(source, trail)].filter(
      (name) =>
        !version.own.has(name) &&
        declarationOf(version, name) === undefined &&
        permissions.every((permission) => covers(permission, name)),
    );
  }

  /**
   * The only way into another secret. It must allow the secret that links to it, and also the origin, so that nobody
   * can pass on what they were allowed. That is checked first, so a refusal doesn't reveal whether the secret exists.
   * @param field undefined for the list of its fields.
   */
  #enter(from: OpenVersion, path: string, field: string | undefined) {
    const origin = this.#origin;
    if (path !== origin.path) this.#note(from, path, field);
    const linking = [from.path, origin.path].filter((one) => one !== path);
    const permissions = linking.map((to): Permission => {
      const permission = this.#sources.permission(path, to);
      if (permission !== undefined && (field === undefined || covers(permission, field)))
        return permission;
      const what = field === undefined ? 'it' : `its field ${JSON.stringify(field)}`;
      throw new LinkProblem(
        'not-allowed',
        `${JSON.stringify(path)} does not allow ${JSON.stringify(to)} to link to ${what}, or does not exist`,
      );
    });
    const source = path === origin.path ? origin : this.#sources.version(path);
    if (source === undefined)
      throw new LinkProblem('missing', `${JSON.stringify(path)} is deleted`);
    return { source, permissions };
  }

  #note(from: OpenVersion, path: string, field: string | undefined): void {
    let use = this.uses.get(path);
    if (use === undefined) {
      if (this.uses.size >= SOURCES_MAX)
        throw new LinkProblem('too-large', `the secret needs more than ${SOURCES_MAX} others`);
      use = { fields: new Set(), via: new Set(), isWhole: false };
      this.uses.set(path, use);
    }
    use.via.add(from.path);
    if (field === undefined) use.isWhole = true;
    else use.fields.add(field);
  }
}

/** The link of a single field. A field that is really named "*" can't have one. */
export function declarationOf({ links }: Pick<OpenVersion, 'links'>, field: string) {
  return field === WHOLE ? undefined : links.get(field);
}

function extended(trail: readonly string[], step: string): readonly string[] {
  if (trail.includes(step)) throw new LinkProblem('cycle', 'the links form a cycle');
  if (trail.length >= HOPS_MAX)
    throw new LinkProblem('cycle', `more than ${HOPS_MAX} links follow each other`);
  return [...trail, step];
}

/** A value inside a template: a string without its quotes, and anything else as JSON. */
function insertedText(json: string, { isUrlEncoded }: Reference): string {
  const text = json.startsWith('"') ? (JSON.parse(json) as string) : json;
  // UTF-8 replaces a lone surrogate, at which `encodeURIComponent` would throw.
  return isUrlEncoded ? encodeURIComponent(Buffer.from(text).toString()) : text;
}

/** The size of fields in a JSON object, each with its colon and comma. */
function bytesOf(fields: Iterable<readonly [string, string]>): number {
  let bytes = 0;
  for (const [name, value] of fields)
    bytes += Buffer.byteLength(JSON.stringify(name)) + Buffer.byteLength(value) + 2;
  return bytes;
}

function tooLarge(): LinkProblem {
  return new LinkProblem('too-large', `the secret would exceed ${DATA_BYTES_MAX} bytes`);
}
