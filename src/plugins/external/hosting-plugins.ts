import { jsonObjectIn } from '../../lib/index.ts';
import {
  defineOperation,
  type Exported,
  encodeRecord,
  grantRule,
  type InRestore,
  type Label,
  type LeaseKind,
  latestRule,
  leaseImporter,
  mountedKind,
  type Operation,
  type Plugin,
} from '../../vault/index.ts';
import { catalogue } from './catalogue.ts';
import { catalogueOperations } from './catalogue-operations.ts';
import type { ExternalPlugins } from './external-plugins.ts';
import { entryImporter, loginsImporter } from './importers.ts';
import {
  kinds,
  loginResponse,
  openRequest,
  pluginRequest,
  pluginResponse,
  TICK_PATH,
  type Verb,
} from './mount-messages.ts';

/** The types of the mounts that external plug-ins serve. */
const ENGINE = 'plugin';
const AUTH = 'pluginauth';
/** How often a plug-in does its periodic work, as in Vault. */
const TICK_MS = 60_000;

const unknownEffects = {
  isCopyable: false,
  actsOutside: 'an external plug-in may manage accounts on other servers',
};
/** How the mounts of external plug-ins are exported, by their type. */
export const exportedHosts: Readonly<Record<string, Exported>> = {
  [ENGINE]: unknownEffects,
  [AUTH]: unknownEffects,
};

/** Declares the catalogue, and the engine and the auth method that pass each request on to an external plug-in. */
export function hostingPlugins(external: ExternalPlugins): readonly Plugin[] {
  return [cataloguePlugin(external), engine(external), authMethod(external)];
}

function cataloguePlugin(external: ExternalPlugins): Plugin {
  return {
    kind: 'system',
    type: 'catalog',
    about: 'Registers external plug-ins: programs that were written for Vault or OpenBao.',
    forms: { register: { title: 'External plug-in' } },
    errors: { 'catalog.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
    operations: catalogueOperations(external),
    catalogue: {
      list: (storage) => catalogue.read(storage)?.plugins ?? [],
      choose(storage, namespace, wanted) {
        const found = external.choose(storage, namespace, wanted);
        const type = wanted.kind === 'auth' ? AUTH : ENGINE;
        return found && { type, plugin: { name: found.name, version: found.version } };
      },
      reload: async (namespace, name, mounts) => external.loaded?.reload(namespace, name, mounts),
    },
  };
}

function engine(external: ExternalPlugins): Plugin {
  const secret: LeaseKind = {
    server: () => ENGINE,
    needs: [kinds.entry, kinds.tick],
    // Only the plug-in knows its roles, and it applies them in `renew`.
    currentLimits: () => ({}),
    revoke: async (c, lease) => (await external.host()).requests.revoke(c, lease),
    renew: async (...renewal) => (await external.host()).requests.renew(...renewal),
  };
  return {
    ...hosting(external),
    kind: 'secrets',
    type: ENGINE,
    about: 'Secrets engines that are external plug-ins.',
    actions: ['read', 'list', 'write', 'patch', 'delete', 'help', 'open'],
    errors: {
      'plugin.refused': { grpc: 'INVALID_ARGUMENT', http: 400, retry: 'never' },
      'plugin.denied': { grpc: 'PERMISSION_DENIED', http: 403, retry: 'never' },
      'plugin.unknown-path': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'plugin.rate-limited': { grpc: 'RESOURCE_EXHAUSTED', http: 429, retry: 'never' },
      'plugin.failed': { grpc: 'INTERNAL', http: 500, retry: 'never' },
      'plugin.unavailable': { grpc: 'FAILED_PRECONDITION', http: 503, retry: 'never' },
    },
    leases: { secret },
    importers: {
      entry: entryImporter(external),
      lease: leaseImporter('secret', secret, (_, data: object) => data),
    },
    operations: [
      ...mountOperations(external, ENGINE),
      defineOperation({
        name: 'plugin.open',
        summary: 'Sends a request to a path that the plug-in serves without a token',
        pathTemplate: '{mount}/{path}',
        capability: 'none',
        access: 'anonymous',
        engine: ENGINE,
        makesNew: true,
        repeat: 'never',
        http: { hasOwnRoute: true },
        request: openRequest,
        response: pluginResponse,
        admitsLease: true,
        run: {
          kind: 'procedure',
          handle: async (c, request) => (await external.host()).requests.open(c, request),
        },
      }),
    ],
  };
}

function authMethod(external: ExternalPlugins): Plugin {
  return {
    ...hosting(external),
    kind: 'auth',
    type: AUTH,
    importers: { entry: entryImporter(external), logins: loginsImporter },
    about: 'Auth methods that are external plug-ins.',
    actions: ['read', 'list', 'write', 'patch', 'delete', 'help'],
    operations: [
      ...mountOperations(external, AUTH),
      defineOperation({
        name: 'pluginauth.login',
        summary: 'Logs in, or sends another request that the plug-in serves without a token',
        pathTemplate: 'auth/{mount}/{path}',
        capability: 'none',
        auth: AUTH,
        http: { hasOwnRoute: true },
        request: openRequest,
        response: loginResponse,
        roleOf(_storage, _mount, { data }) {
          const role = jsonObjectIn(data)?.['role'];
          return typeof role === 'string' && /^[\w.-]{1,128}$/.test(role) ? role : '';
        },
        run: {
          kind: 'login',
          prove: async (c, request) => (await external.host()).logins.prove(c, request),
          renew: async (c, token) => (await external.host()).logins.renew(c, token),
        },
      }),
    ],
  };
}

/** What the engine and the auth method share: the plug-in's storage, and its periodic work. */
const ENTRY: Label = ['record of the plug-in', ''];

/**
 * A plug-in's records are opaque, so any of them may be a password or a key: the later one counts. One that an engine has
 * deleted comes back. In an auth method, it may be a user, so it stays deleted.
 */
const entryInRestore: InRestore = {
  // Only the plug-in knows which entries a lease needs.
  mirror: { ...latestRule(ENTRY), isNeededBy: (_, { kind }) => kind === mountedKind.lease },
  revocation: {
    compare: (pair) =>
      pair.source.mount.type === AUTH && pair.source.value === undefined
        ? grantRule(ENTRY).compare(pair)
        : undefined,
  },
};

function hosting(external: ExternalPlugins): Pick<Plugin, 'hostsExternal' | 'records' | 'mounted'> {
  const schedule: NonNullable<Plugin['mounted']> = (storage, mount, expiresAtMs) =>
    storage.put(mount.area(kinds.tick), TICK_PATH, encodeRecord({ expiresAtMs }), { expiresAtMs });
  return {
    hostsExternal: true,
    mounted: schedule,
    records: {
      entry: {
        number: kinds.entry,
        inRestore: entryInRestore,
      },
      tick: {
        number: kinds.tick,
        inRestore: { partOf: kinds.entry, isBrought: true },
        // Periodic work may rotate credentials or roll back accounts.
        changesOutside: () => true,
        async ended(c) {
          await c.settle((storage) => schedule(storage, c.mount, c.nowMs + TICK_MS));
          await (await external.host()).requests.tick(c);
        },
      },
    },
  };
}

const VERBS = {
  read: ['read', 'Reads a path'],
  list: ['list', 'Lists a folder'],
  write: ['create-or-update', 'Writes to a path'],
  patch: ['patch', 'Changes a part of what is at a path'],
  delete: ['delete', 'Deletes what is at a path'],
  help: ['none', 'Returns the help for a path'],
} as const;

/** The requests with a token. All are procedures, because a plug-in may store data and act outside during any of them. */
function mountOperations(external: ExternalPlugins, type: string): readonly Operation[] {
  return (Object.keys(VERBS) as Verb[]).map((verb) => {
    const [capability, summary] = VERBS[verb];
    return defineOperation({
      name: `${type}.${verb}`,
      summary: `${summary} of an external plug-in`,
      ...(type === AUTH
        ? { auth: type, pathTemplate: 'auth/{mount}/{path}' }
        : { engine: type, pathTemplate: '{mount}/{path}' }),
      capability,
      checksExistence: true,
      admitsLease: true,
      makesNew: true,
      // What a plug-in does isn't one transaction with the receipt of the request, so a retry could repeat it.
      repeat: ['write', 'patch', 'delete'].includes(verb) ? 'never' : 'by-id',
      http: { hasOwnRoute: true },
      request: pluginRequest,
      response: pluginResponse,
      run: {
        kind: 'procedure',
        handle: async (c, request) => (await external.host()).requests.handle(c, verb, request),
      },
    });
  });
}
