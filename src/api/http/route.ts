import type { HandlerResponseOf, http, KnownName, RequestOf } from '../../lib/wire/index.ts';
import type { OperationFace, Vault } from '../../vault/index.ts';
import type { Fields } from './fields/fields.ts';
import type { Json } from './fields/json.ts';
import type { Verb } from './message.ts';

export type { Verb };

/** The request, as a route sees it. */
export interface RouteCall {
  /** The HTTP method in capitals, such as "GET". */
  readonly method: string;
  /** The parts of the path that the template names. */
  readonly path: Readonly<Record<string, string>>;
  /** The fields of the body; for reads and deletions, those of the query. */
  readonly fields: Fields;
  readonly query: Fields;
  /** The whole body as it was sent. After that there are no `fields`. @throws HttpFault if the body has another type */
  body(type: string | undefined): Uint8Array;
  /** The caller's token, as it was sent. */
  readonly token: string | undefined;
  /** Name and password of basic authentication (RFC 7617), for programs that don't know tokens. */
  readonly basic?: readonly [name: string, password: string] | undefined;
  /** The media types that the client accepts. */
  readonly accept: string;
  /** Whether the headers are those of Vault's Go library. Anybody can send them. */
  readonly isFromGoLibrary?: boolean;
  /** How long the response should stay wrapped. */
  readonly wrapMs: number | undefined;
  /** The mount that the path leads to, if this node knows one. */
  readonly mounted?: Mounted | undefined;
  /** Runs an operation with the caller's rights. @throws StrongroomError */
  invoke<Name extends string>(
    operation: Name & KnownName<Name>,
    payload?: RequestOf<Name>,
  ): Promise<HandlerResponseOf<Name>>;
  /** Runs operations with the rights of an unauthenticated client. */
  readonly withoutToken?: Pick<RouteCall, 'invoke'>;
}

/** A request that others have approved, and the response to it. */
export interface ApprovedResponse {
  readonly operation: string;
  /** The approved request, as `requestText` encodes it. */
  readonly request: string;
  readonly answer: string;
  /** The original HTTP request. It is untrusted, because the client may have made it up. */
  readonly form: string;
}

export type RawResponder = NonNullable<NonNullable<OperationFace['http']>['rawAnswer']>;
/** A response without the API's envelope, with its own type, status and headers. */
export type RawResponse = NonNullable<ReturnType<RawResponder>>;

/** A route's response, before it is put into the form of the API. */
export interface Reply {
  readonly status?: number;
  /** The whole body, for responses without an envelope. */
  readonly bare?: Json;
  /** Additional headers of a response without an envelope. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The whole response, if its body isn't JSON. */
  readonly raw?: RawResponse;
  /** The response to a request that others have approved. The dispatcher formats it. */
  readonly approved?: ApprovedResponse;
  readonly data?: Json;
  readonly auth?: http.Auth | null;
  readonly wrapInfo?: http.WrapInfo;
  readonly warnings?: readonly string[];
  /** Warnings of a response without data, for a header. Without `warnings`, the response has no body. */
  readonly headerWarnings?: readonly string[];
  readonly leaseId?: string;
  readonly isRenewable?: boolean;
  /** The `lease_duration` of the response, after which a client should read the data again. */
  readonly leaseSeconds?: number;
  /** The members of `data` are repeated at the top level, where older clients look for them. */
  readonly isDoubled?: boolean;
}

export interface Route {
  readonly verb: Verb;
  /**
   * The route's path, such as "sys/policies/acl/{name}". The last part may contain "/", as may `{mount}` and `{path}`.
   */
  readonly template: string;
  /** The type of the engine or auth method at `{mount}`. */
  readonly type?: string;
  /** Whether the route needs no token, so that anybody may learn what was wrong with their request. */
  readonly isOpen?: boolean;
  /** The operation that this path is another name for. Rules for the path count for it, too. */
  readonly aliasOf?: string;
  /** Whether the route only returns a hint to the right path. Such routes aren't documented. */
  readonly isHint?: boolean;
  /** Whether the route matches only where such a mount is known, because its template fits almost any path. */
  readonly needsMount?: boolean;
  /** The time limit of its requests, instead of the default. */
  readonly timeoutMs?: number | undefined;
  /** Answers a request. @returns undefined for a response without a body. */
  handle(call: RouteCall): Promise<Reply | undefined>;
}

export function route(verb: Verb, template: string, handle: Route['handle']): Route {
  return { verb, template, handle };
}

/** A route at a path that policies may name instead of the operation's own. */
export function aliasRoute(operation: string, ...parts: Parameters<typeof route>): Route {
  return { ...route(...parts), aliasOf: operation };
}

/** Where an engine or auth method is mounted, such as "team/kv" or "auth/approle". */
export type Mounted = NonNullable<ReturnType<Vault['locationOf']>['mounted']>;

type RouteKey = Pick<Route, 'verb' | 'template' | 'type' | 'needsMount'>;

interface Compiled<Entry> {
  readonly route: Entry;
  /** All matching paths begin with this text. Comparing it first is cheaper than the pattern. */
  readonly start: string;
  /** All matching paths have this part between their slashes, such as "config" for "{mount}/config". */
  readonly part: string | undefined;
  readonly pattern: TemplatePattern;
  /** The part of the template after `{mount}`; undefined without one. */
  readonly tail: PathTail | undefined;
}

export interface FoundRoute<Entry = Route> {
  readonly route: Entry;
  readonly path: Readonly<Record<string, string>>;
}

/** Finds routes. If several match, the first in the list wins. */
export class RouteTable<Entry extends RouteKey = Route> {
  readonly #byVerb = new Map<Verb, Compiled<Entry>[]>();
  /** The routes of engines by verb and engine type, because below a mount only those of its engine can match. */
  readonly #ofEngines = new Map<string, Compiled<Entry>[]>();
  /** The routes that can match below the mount of an auth method. */
  readonly #belowAuth = new Map<Verb, Compiled<Entry>[]>();
  /** The same by verb and the type of a mounted auth method, filled at first use. */
  readonly #ofAuthMethods = new Map<string, Compiled<Entry>[]>();
  /** The routes that can match in a folder of the vault's own paths, such as "sys/mounts", by verb. Filled at first use. */
  readonly #inFolder = new Map<string, Map<Verb, Compiled<Entry>[]>>();

  constructor(routes: readonly Entry[]) {
    for (const entry of routes) {
      const [, tail] = entry.template.split('{mount}');
      const compiled = {
        route: entry,
        start: entry.template.replace(/\{.*$/s, ''),
        part: /^\/([^/{]+)(?:\/|$)/.exec(tail ?? '')?.[1],
        pattern: new TemplatePattern(entry.template),
        tail: tail === undefined ? undefined : new PathTail(tail),
      };
      pushTo(this.#byVerb, entry.verb, compiled);
      if (tail !== undefined) pushTo(this.#ofEngines, `${entry.verb} ${entry.type}`, compiled);
      const { start } = compiled;
      const [folder] = OWN_FOLDER.exec(start) ?? [];
      if (folder !== undefined) this.#inFolder.set(folder, new Map());
      if (start.startsWith(AUTH) || (tail === undefined && AUTH.startsWith(start)))
        pushTo(this.#belowAuth, entry.verb, compiled);
    }
  }

  /** Finds the route of a request. @param mounted the engine or auth method at the path, as far as this node knows. */
  find(verb: Verb, path: string, mounted: Mounted | undefined): FoundRoute<Entry> | undefined {
    // If the mount is unknown, the path's segments are used to rule out most routes of engines cheaply.
    const parts = mounted === undefined ? new Set(path.split('/')) : undefined;
    const isAuth = path.startsWith(AUTH);
    const routes = this.#candidates(verb, path, mounted) ?? [];
    for (const { route: entry, start, part, pattern, tail } of routes) {
      if (tail === undefined || mounted === undefined) {
        const isLikely = path.startsWith(start) && (part === undefined || parts?.has(part));
        const groups = isLikely && entry.needsMount !== true ? pattern.match(path) : undefined;
        if (groups !== undefined) return { route: entry, path: groups };
      } else if (entry.type === mounted.type && isAuth === (start !== '')) {
        // The mount decides, because two engines may have similar paths, and a mount may be called "a/data". An engine
        // and an auth method may have the same type.
        const parts = tail.partsOf(path, mounted.mount);
        if (parts !== undefined) return { route: entry, path: parts };
      }
    }
    return undefined;
  }

  /** Whether the path has a route for any verb. */
  knows(path: string, mounted: Mounted | undefined): boolean {
    return [...this.#byVerb.keys()].some((verb) => this.find(verb, path, mounted) !== undefined);
  }

  #candidates(verb: Verb, path: string, mounted: Mounted | undefined) {
    if (mounted === undefined) return this.#ofFolder(verb, path) ?? this.#byVerb.get(verb);
    if (path.startsWith(AUTH)) return this.#ofAuthMethod(verb, mounted.type);
    return BELOW_MOUNT.test(path)
      ? this.#ofEngines.get(`${verb} ${mounted.type}`)
      : this.#byVerb.get(verb);
  }

  #ofFolder(verb: Verb, path: string): readonly Compiled<Entry>[] | undefined {
    const [folder = ''] = OWN_FOLDER.exec(path) ?? [];
    const byVerb = this.#inFolder.get(folder);
    if (byVerb === undefined || byVerb.has(verb)) return byVerb?.get(verb);
    const routes = (this.#byVerb.get(verb) ?? []).filter(
      ({ start, tail }) =>
        start.startsWith(folder) ||
        (folder.startsWith(start) && (start !== '' || tail === undefined)),
    );
    byVerb.set(verb, routes);
    return routes;
  }

  #ofAuthMethod(verb: Verb, type: string): readonly Compiled<Entry>[] {
    const key = `${verb} ${type}`;
    let routes = this.#ofAuthMethods.get(key);
    if (routes === undefined) {
      const all = this.#belowAuth.get(verb) ?? [];
      routes = all.filter((one) => one.tail === undefined || one.route.type === type);
      this.#ofAuthMethods.set(key, routes);
    }
    return routes;
  }
}

function pushTo<Key, Item>(lists: Map<Key, Item[]>, key: Key, item: Item): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [item]);
  else list.push(item);
}

/** The part of a template after `{mount}`. */
class PathTail {
  readonly #pattern: TemplatePattern;
  /** The text before the first variable, such as "/data/". Comparing it is ten times as fast as the pattern. */
  readonly #start: string;
  /** The variable of a simple template, such as "path" of "/data/{path}", which needs no pattern. */
  readonly #name: string | undefined;

  constructor(template: string) {
    this.#pattern = new TemplatePattern(template);
    this.#start = template.replace(/\{.*$/s, '');
    this.#name = /^[^{]*\{(\w+)\}$/.exec(template)?.[1];
  }

  /** Returns the values of the template's variables, or undefined if the path doesn't match. */
  partsOf(path: string, mount: string): Readonly<Record<string, string>> | undefined {
    if (!path.startsWith(this.#start, mount.length)) return undefined;
    const parts: Record<string, string> = {};
    if (this.#name === undefined) {
      const groups = this.#pattern.match(path.slice(mount.length));
      if (groups === undefined) return undefined;
      Object.assign(parts, groups);
    } else {
      const from = mount.length + this.#start.length;
      if (path.length === from) return undefined;
      parts[this.#name] = path.slice(from);
    }
    parts['mount'] = mount.startsWith(AUTH) ? mount.slice(AUTH.length) : mount;
    return parts;
  }
}

/** Compiles a template at its first use, because a node has hundreds of routes and needs few of them. */
class TemplatePattern {
  readonly #template: string;
  #compiled: RegExp | undefined;

  constructor(template: string) {
    this.#template = template;
  }

  match(path: string): Readonly<Record<string, string>> | undefined {
    this.#compiled ??= patternOf(this.#template);
    return this.#compiled.exec(path)?.groups;
  }
}

const AUTH = 'auth/';
/** Web pages and the vault's own paths, where no engine can be mounted. */
const OWN = '(?!/|(?:sys|auth|identity|cubbyhole|audit|agent-registry)(?:/|$))';
const OWN_FOLDER = /^(?:sys|auth|identity)\/[^/]+|^cubbyhole\//;
const BELOW_MOUNT = new RegExp(`^${OWN}`);

function patternOf(template: string): RegExp {
  const parts = template.split(/\{(\w+)\}/);
  const source = parts.map((part, at) => {
    if (at % 2 === 0) return part.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
    if (part === 'mount') return `(?<mount>${OWN}.+?)`;
    const isLast = at === parts.length - 2 && parts.at(-1) === '';
    return isLast || part === 'path' ? `(?<${part}>.+)` : `(?<${part}>[^/]+)`;
  });
  // The empty group makes sure that `groups` is always there.
  return new RegExp(`^${source.join('')}$(?<all>)`, 's');
}
