import { inTurns, RecentCache, utf8Text } from '../../../lib/index.ts';
import type { OperationFace } from '../../../vault/index.ts';
import { noPath } from '../failure.ts';
import { JsonText } from '../fields/json.ts';
import { allItems } from '../pages.ts';
import {
  type Mounted,
  type Reply,
  type Route,
  type RouteCall,
  RouteTable,
  route,
} from '../route.ts';
import { type MountsByType, openApiDocument } from './openapi.ts';
import { findRouteShape, type RouteShape } from './route-shape.ts';

/** Maximum number of cached OpenAPI documents, which have 700 KB each. */
const DOCUMENTS_MAX = 8;
const ROUTES_PER_TURN = 50;

/** Describes the API: the OpenAPI document, and the help of each path. */
export class Catalogue {
  readonly #routes: readonly Route[];
  readonly #operations: ReadonlyMap<string, OperationFace>;
  #sketches: Promise<readonly RouteShape[]> | undefined;
  #tables: { readonly all: RouteTable; readonly unmounted: RouteTable } | undefined;
  /**
   * OpenAPI documents are cached, because anybody may request one, and generating it takes a tenth of a second. The key
   * contains everything that it depends on.
   */
  readonly #documents = new RecentCache<string, Promise<Uint8Array>>({
    sizeMax: DOCUMENTS_MAX,
    budget: { part: 'other', entryBytes: 700_000 },
  });

  constructor(routes: readonly Route[], operations: ReadonlyMap<string, OperationFace>) {
    this.#routes = routes.filter(({ isHint }) => isHint !== true);
    this.#operations = operations;
  }

  /** The OpenAPI document, from which people generate clients. */
  get route(): Route {
    return route('read', 'sys/internal/specs/openapi', async (c) => {
      const isGeneric = c.query.flag('generic_mount_paths') === true;
      const mounts = isGeneric ? new Map() : await mountsSeenBy(c);
      const body = await this.#document(mounts, await versionOf(c));
      return { raw: { type: 'application/json', body } };
    });
  }

  #document(mounts: MountsByType, version: string): Promise<Uint8Array> {
    const key = JSON.stringify([version, [...mounts]]);
    const known = this.#documents.get(key);
    if (known !== undefined) return known;
    const bytes = this.#all().then((all) => openApiDocument(all, mounts, version));
    this.#documents.set(key, bytes);
    return bytes;
  }

  async help(
    path: string,
    mounted: Mounted | undefined,
    c: Pick<RouteCall, 'invoke'>,
  ): Promise<Reply> {
    const all = await this.#all();
    // The help of a mount covers all paths below it.
    const isMount = mounted !== undefined && mounted.mount === path;
    const isOwn = Object.hasOwn(OWN_MOUNTS, path);
    const fitting = isMount
      ? firstOfEach(all.filter(({ route: { type, template } }) => isOf(mounted, type, template)))
      : isOwn
        ? firstOfEach(all.filter(({ route: { template } }) => template.startsWith(`${path}/`)))
        : this.#matching(all, path, mounted);
    if (fitting.length === 0) {
      const { status, body } = noPath(path, mounted);
      return { status, bare: body };
    }
    const about = isMount ? mounted.type : isOwn ? OWN_MOUNTS[path] : undefined;
    const head = about === undefined ? [] : [`The ${about} backend`];
    const mounts: MountsByType = new Map(
      mounted === undefined ? [] : [[keyOf(mounted), [mounted.mount.replace(/^auth\//, '')]]],
    );
    const document = await openApiDocument(fitting, mounts, await versionOf(c));
    return {
      bare: {
        help: [...head, ...fitting.map(paragraph)].join('\n\n'),
        see_also: null,
        openapi: new JsonText(utf8Text(document)),
      },
    };
  }

  /** Returns the route of each verb that a request for `path` would get. */
  #matching(
    all: readonly RouteShape[],
    path: string,
    mounted: Mounted | undefined,
  ): readonly RouteShape[] {
    // An engine's paths are described only where such an engine is mounted.
    this.#tables ??= {
      all: new RouteTable(this.#routes),
      unmounted: new RouteTable(
        this.#routes.filter((candidate) => !candidate.template.includes('{mount}')),
      ),
    };
    const table = mounted === undefined ? this.#tables.unmounted : this.#tables.all;
    const verbs = new Set(this.#routes.map(({ verb }) => verb));
    const found = [...verbs].map((verb) => table.find(verb, path, mounted)?.route);
    return all.filter((shape) => found.includes(shape.route));
  }

  #all(): Promise<readonly RouteShape[]> {
    this.#sketches ??= this.#sketchAll();
    return this.#sketches;
  }

  async #sketchAll(): Promise<readonly RouteShape[]> {
    const shapes: RouteShape[] = [];
    for await (const routes of inTurns(this.#routes, ROUTES_PER_TURN))
      for (const candidate of routes)
        shapes.push(await findRouteShape(candidate, this.#operations));
    return shapes;
  }
}

/** The built-in mounts, whose help covers all paths below them. */
const OWN_MOUNTS: Readonly<Record<string, string>> = {
  sys: 'system',
  'auth/token': 'token',
  identity: 'identity',
  cubbyhole: 'cubbyhole',
};

function isOf(mounted: Mounted, type: string | undefined, template: string): boolean {
  const start = mounted.mount.startsWith('auth/') ? 'auth/' : '';
  return type === mounted.type && template.startsWith(`${start}{mount}`);
}

function keyOf({ mount, type }: Mounted): string {
  return mount.startsWith('auth/') ? `auth/${type}` : type;
}

/** If several routes have the same path, the first one counts, as for requests. */
function firstOfEach(all: readonly RouteShape[]): readonly RouteShape[] {
  const known = new Set<string>();
  return all.filter(({ route: { verb, template } }) => {
    const key = `${verb} ${template.replace(/\{\w+\}/g, '{}')}`;
    return known.size < known.add(key).size;
  });
}

const METHODS = {
  read: 'GET',
  list: 'LIST',
  scan: 'SCAN',
  write: 'POST',
  patch: 'PATCH',
  delete: 'DELETE',
};

function paragraph({ route: { verb, template }, operation, fields }: RouteShape): string {
  const head = `${METHODS[verb]} ${template}`;
  const about = operation === undefined ? [] : [`    ${operation.summary}`];
  const names = fields.size === 0 ? [] : [`    Parameters: ${[...fields.keys()].join(', ')}`];
  return [head, ...about, ...names].join('\n');
}

async function versionOf(c: Pick<RouteCall, 'invoke'>): Promise<string> {
  return String((await c.invoke('seal.status')).version);
}

/** Returns the mounts for the OpenAPI document. If the caller may not list them, engines appear without mount paths. */
async function mountsSeenBy(c: RouteCall): Promise<MountsByType> {
  const found = new Map<string, string[]>();
  try {
    for (const operation of ['namespace.listMounts', 'namespace.listAuth'] as const) {
      for (const { type = '', path = '' } of await allItems(c, operation, {}, 'mounts')) {
        const key = operation === 'namespace.listAuth' ? `auth/${type}` : type;
        const paths = found.get(key);
        if (paths === undefined) found.set(key, [path]);
        else paths.push(path);
      }
    }
  } catch {
    return new Map();
  }
  return found;
}
