import { isUtf8 } from 'node:buffer';
import { utf8Text } from '../../lib/index.ts';
import { Fields } from './fields/fields.ts';
import { ITEMS_MAX, queryOf, readForm } from './fields/form.ts';
import { readObject } from './fields/json.ts';
import { HttpFault, type HttpRequest, onlyHeader, unknownMethod, VERBS } from './message.ts';
import type { Verb } from './route.ts';

/** The target of a request, in the one spelling that policies, the audit log and the operation see. */
export interface Target {
  /** The request's path. One of the API has no "/v1/" before it and no "/" after it. A page's path begins with "/". */
  readonly path: string;
  readonly isOfApi: boolean;
  /** Whether the path ended with "/", like a folder. */
  readonly isFolder: boolean;
  readonly query: URLSearchParams;
}

const PREFIX = '/v1/';
/** Maximum length of a path. It exceeds the longest mount name plus the longest secret name. */
const PATH_MAX = 8192;
/** Matches a path with a segment that is empty, "." or "..". */
const ODD_SEGMENT = /(?:^|\/)\.{0,2}(?:\/|$)/;
// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is looked for.
// oxlint-disable-next-line no-control-regex
const CONTROL = /[\u0000-\u001f\u007f-\u009f]/;

/**
 * Decodes the target of a request exactly once. If a policy and an engine saw different spellings of a path, rules
 * could be bypassed. For the same reason, unusual paths are refused and never corrected.
 *
 * @throws HttpFault
 */
export function readTarget(target: string): Target {
  const at = target.indexOf('?');
  const encoded = at < 0 ? target : target.slice(0, at);
  const query = queryOf(target);
  if (!encoded.startsWith(PREFIX)) {
    // The path of a web page always begins with "/", which distinguishes it from paths of the API.
    const path = `/${(decoded(encoded) ?? encoded).replace(/^\//, '')}`;
    return { path, isOfApi: false, isFolder: false, query };
  }
  const whole = decoded(encoded.slice(PREFIX.length));
  if (whole === undefined) throw new HttpFault(400, 'the path is not correctly percent-encoded');
  const isFolder = whole.endsWith('/');
  const path = isFolder ? whole.slice(0, -1) : whole;
  if (path.length > PATH_MAX)
    throw new HttpFault(414, `the path has more than ${PATH_MAX} characters`);
  if (CONTROL.test(path)) throw new HttpFault(400, 'the path holds control characters');
  if (isDisguised(path)) throw new HttpFault(400, 'the path is encoded twice');
  const [odd] = path === '' ? [] : (ODD_SEGMENT.exec(path) ?? []);
  if (odd?.includes('.') === true) throw new HttpFault(400, 'the path has a "." or ".." segment');
  if (odd !== undefined) throw new HttpFault(400, 'the path has an empty segment');
  return { path, isOfApi: true, isFolder, query };
}

/**
 * Whether a path would leave its folder, or contain control characters, if it were decoded again. Names such
 * as `https%3A%2F%2Fexample.com` are fine, because programs use addresses as names of secrets.
 */
function isDisguised(path: string): boolean {
  if (!path.includes('%')) return false;
  if (/%[01]\d/.test(path)) return true;
  const decodedTwice = path.replace(/%2e/gi, '.').replace(/%(?:2f|5c)/gi, '/');
  return decodedTwice !== path && /(?:^|[/\\])\.{1,2}(?:[/\\]|$)/.test(decodedTwice);
}

/** The target without its empty segments, to which the client is redirected; undefined if it has none. */
export function withoutEmptySegments(target: string): string | undefined {
  const at = target.indexOf('?');
  const path = at < 0 ? target : target.slice(0, at);
  if (!path.startsWith(PREFIX) || !path.includes('//')) return undefined;
  return path.replace(/\/{2,}/g, '/') + (at < 0 ? '' : target.slice(at));
}

/** Returns the path of a request's target for error messages, or "" if it is malformed. */
export function pathOf(target: string): string {
  try {
    return readTarget(target).path;
  } catch {
    return '';
  }
}

/**
 * Percent-decodes a path. Undefined if the encoding is invalid. People type addresses of pages without encoding, and
 * those are accepted.
 */
function decoded(text: string): string | undefined {
  if (!text.includes('%')) return text;
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}

export const METHODS = [...VERBS.keys()].filter((method) => method !== 'HELP').join(', ');

/** The content type that most clients send, which needs no parsing. */
const JSON_TYPE = 'application/json';
const MERGE_PATCH = 'application/merge-patch+json';
const FORM = 'application/x-www-form-urlencoded';

/** The verb of a request, and the fields of its query and body. */
export class RequestContent {
  readonly verb: Verb | 'help' | 'options';
  readonly query: Fields;
  readonly #request: HttpRequest;
  #fields: Fields | undefined;

  /** @throws HttpFault */
  constructor(request: HttpRequest, query: URLSearchParams) {
    this.#request = request;
    this.query = Fields.ofQuery(query);
    this.verb = verbOf(request.method, this.query);
  }

  get hasBody(): boolean {
    return this.verb === 'write' || this.verb === 'patch';
  }

  /**
   * The fields of the body, which is parsed on first use; for reads and deletions, those of the query. @throws
   * HttpFault
   */
  get fields(): Fields {
    this.#fields ??= this.hasBody ? bodyOf(this.#request) : this.query;
    return this.#fields;
  }

  /** The whole body as it was sent. After that there are no `fields`. @throws HttpFault if it has another type */
  bodyOf(type: string | undefined): Uint8Array {
    if (type !== undefined && typeOf(this.#request) !== type)
      throw new HttpFault(415, `the body must be of type ${type}`);
    this.#fields = Fields.none;
    return this.#request.body;
  }
}

/** Returns a request's media type without parameters such as "; charset=utf-8". */
function typeOf(request: HttpRequest): string | undefined {
  const header = onlyHeader(request, 'content-type') ?? '';
  return header === JSON_TYPE ? header : header.split(';')[0]?.trim().toLowerCase();
}

function verbOf(method: string, query: Fields): RequestContent['verb'] {
  const verb = VERBS.get(method);
  if (verb === undefined) throw unknownMethod(method);
  const [isList, isScan] = [query.flag('list') === true, query.flag('scan') === true];
  if ((query.text('help') ?? '') !== '') return 'help';
  if (verb !== 'read' || (!isList && !isScan)) return verb;
  if (isList && isScan) throw new HttpFault(400, 'list and scan cannot be combined');
  return isList ? 'list' : 'scan';
}

/** Parses a body as JSON whatever its declared type, because curl calls every body a form by default. */
function bodyOf(request: HttpRequest): Fields {
  const type = typeOf(request);
  // PATCH requires the merge-patch type. Otherwise a client that wants to replace a secret could change only a part of
  // it.
  if (request.method === 'PATCH' && type !== MERGE_PATCH)
    throw new HttpFault(415, `PATCH requires Content-Type of ${MERGE_PATCH}`);
  // Invalid UTF-8 is refused, because decoding it would store a secret with other characters.
  if (!isUtf8(request.body))
    throw new HttpFault(400, 'failed to parse JSON input: it is not UTF-8');
  const text = utf8Text(request.body).trim();
  if (text === '') return Fields.none;
  if (type === FORM && !/^[{["]|^null$/.test(text)) return Fields.ofForm(readForm(text));
  const read = readObject(text, ITEMS_MAX);
  return read === undefined
    ? Fields.none
    : new Fields(read.texts, read.values, request.method === 'PATCH');
}
