import {
  type Clock,
  hasCode,
  hex,
  invalidRequest,
  type Reach,
  StrongroomError,
  systemClock,
} from '../../../lib/index.ts';
import { type Egress, type MountRef, type StorageView } from '../../../vault/index.ts';
import {
  type Login,
  loginVersion,
  type RotatingAccount,
  ServerConnections,
  serverUnreachable,
} from '../../account-rotation/index.ts';
import type { ExternalPlugins } from '../../external/index.ts';
import type { Connection } from './connections.ts';
import type { Database, DatabaseKind, DatabaseSettings } from './database-kind.ts';
import { externalKind, pluginTextOf } from './external-kind.ts';

const CHECK_MS = 10_000;

type Reached = Pick<Connection, 'plugin' | 'details' | 'isOutsideOnly'>;

/** The connections of this node to databases. */
export class Databases {
  readonly #kinds: ReadonlyMap<string, DatabaseKind>;
  readonly #open: ServerConnections<Database>;
  readonly #external: ExternalPlugins;

  constructor(
    kinds: readonly DatabaseKind[],
    external: ExternalPlugins,
    clock: Clock = systemClock,
  ) {
    this.#external = external;
    this.#kinds = new Map(
      kinds.flatMap((kind) => kind.plugins.map((name) => [name, kind] as const)),
    );
    for (const name of this.#kinds.keys()) external.builtInDatabases.add(name);
    this.#open = new ServerConnections(clock);
  }

  /** The kind of a stored connection, or of one that `externalVersion` has accepted. */
  kindOf(plugin: string): DatabaseKind {
    return this.#kinds.get(plugin) ?? externalKind(plugin, this.#external);
  }

  isBuiltIn(plugin: string): boolean {
    return this.#kinds.has(plugin);
  }

  /**
   * Chooses the version of an external plug-in for a connection.
   * @throws StrongroomError `request.invalid`
   */
  externalVersion(
    storage: StorageView,
    namespace: Uint8Array,
    plugin: string,
    version: string,
  ): string {
    const wanted = { kind: 'database', name: plugin, version } as const;
    const found = this.#external.choose(storage, namespace, wanted);
    if (found !== undefined) return found.version;
    throw invalidRequest(
      `plugin not found in the catalog: ${JSON.stringify(plugin)}; use one of ${[...this.#kinds.keys()].join(', ')}, or register an external plug-in`,
    );
  }

  /**
   * Runs `work` with a configured database.
   * @throws StrongroomError `account.server-unreachable`, and what `work` throws.
   */
  async use<T>(
    at: { readonly mount: Pick<MountRef, 'uuid' | 'egress'>; readonly name: string },
    connection: Connection,
    root: RotatingAccount,
    work: (database: Database) => Promise<T>,
  ): Promise<T> {
    const kind = this.kindOf(connection.plugin);
    const { name } = at;
    const reach = this.#reachOf(at.mount.egress, connection);
    const version = `${connection.version} ${loginVersion(root)} ${reach.id}`;
    const open = async () => {
      const unsupported = kind.unsupported?.(connection.details);
      if (unsupported !== undefined)
        throw new StrongroomError(
          'account.server-unreachable',
          `Cannot connect to the database: ${unsupported}`,
        );
      const settings = { name, details: connection.details, reach };
      return await kind.open({
        ...settings,
        login: await this.#workingLogin(kind, settings, root),
      });
    };
    return await this.#open.use(idOf(at.mount, connection), version, open, work);
  }

  /** Whether two connections lead to the same server, judged only by their addresses. */
  isSameServer(one: Connection, other: Pick<Connection, 'plugin' | 'details'>): boolean {
    return this.leadsTo(one, this.endpointsOf(other));
  }

  leadsTo(connection: Connection, endpoints: readonly string[]): boolean {
    return this.endpointsOf(connection).some((one) => endpoints.includes(one));
  }

  endpointsOf({ plugin, details }: Pick<Connection, 'plugin' | 'details'>): readonly string[] {
    return this.kindOf(plugin).endpoints(details);
  }

  drop(mount: Pick<MountRef, 'uuid'>, connection: Connection): void {
    this.#open.drop(idOf(mount, connection));
  }

  /**
   * Tests a connection before it is stored.
   * @returns warnings
   * @throws StrongroomError `request.invalid` with the reason.
   */
  async check(
    egress: Egress,
    name: string,
    connection: Reached,
    login: Login,
  ): Promise<readonly string[]> {
    const { details } = connection;
    const reach = this.#reachOf(egress, connection);
    const kind = this.kindOf(connection.plugin);
    await using database = await kind.open({ name, details, login, reach });
    try {
      return await database.check(AbortSignal.timeout(CHECK_MS));
    } catch (error) {
      if (!hasCode(error, 'account.refused', 'account.server-unreachable')) throw error;
      const why = `error creating database object: error verifying connection: ${pluginTextOf(error) ?? error.message}`;
      const option = error.code !== 'account.refused' && kind.plaintextOption?.(details);
      const hint = `. A remote server must prove itself with TLS: set tls_ca, or accept the risk with ${option}`;
      throw invalidRequest(option ? why + hint : why, { cause: error });
    }
  }

  /** The servers of a connection as "host:port", or "/" for a socket. An external plug-in may use any socket. */
  addressesOf({ plugin, details }: Reached): readonly string[] {
    const endpoints = this.kindOf(plugin).endpoints(details);
    return endpoints.map((one) => (/:\d+$/.test(one) ? one : '/'));
  }

  #reachOf(egress: Egress, connection: Reached): Reach {
    const { plugin, isOutsideOnly } = connection;
    if (!this.isBuiltIn(plugin)) egress.requireAnyNetwork();
    const { namesMembers } = this.kindOf(plugin);
    return egress.reach({ isOutsideOnly }, this.addressesOf(connection), { namesMembers });
  }

  /** Finds out whether the vault's old or new password works, which is unknown after an interrupted rotation. */
  async #workingLogin(
    kind: DatabaseKind,
    settings: Omit<DatabaseSettings, 'login'>,
    { login, next }: RotatingAccount,
  ): Promise<Login> {
    if (next === undefined) return login;
    await using database = await kind.open({ ...settings, login });
    const response = await database.tryLogin(next, AbortSignal.timeout(CHECK_MS));
    return response === 'accepted' ? next : login;
  }
}

function idOf(mount: Pick<MountRef, 'uuid'>, { id }: Connection): string {
  return `${hex(mount.uuid)}/${id}`;
}

/** The error for a connection whose login is missing, for example after an incomplete restore. */
export function noRoot(name: string): Error {
  return serverUnreachable(
    `Cannot log in at database ${JSON.stringify(name)}`,
    'its credentials are not stored: write the connection again with username and password',
  );
}
