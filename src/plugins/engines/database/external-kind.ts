import {
  hex,
  invalidRequest,
  jsonObjectIn,
  type Payload,
  StrongroomError,
  sha256,
  utf8Bytes,
} from '../../../lib/index.ts';
import {
  afterChange,
  isRefusal,
  type Login,
  type LoginResponse,
  serverUnreachable,
} from '../../account-rotation/index.ts';
import { type ExternalPlugins, isOfPlugin, isOutage } from '../../external/index.ts';
import {
  type Details,
  detailFields,
  NO_IDLE,
  secretFields,
  settingName,
} from './connection-fields.ts';
import type { Database, DatabaseKind, DatabaseSettings } from './database-kind.ts';

const FIELDS = Object.keys({ ...detailFields, ...secretFields }) as (keyof typeof detailFields)[];
/** The settings in which the known plug-ins have the address of their server. */
const ADDRESS = ['connection_url', 'url', 'hosts', 'host', 'port'];

/** A kind of database that an external plug-in serves. Only the plug-in understands its settings and statements. */
export function externalKind(plugin: string, external: ExternalPlugins): DatabaseKind {
  return {
    plugins: [plugin],
    takes: FIELDS,
    usernames: { template: '', lengthMax: 0 },
    read: (details) => ({ details, login: {}, warnings: [] }),
    // If the address is unknown, only the same settings are certain to mean the same server.
    endpoints({ external: { settings = {} } = {} }) {
      const known = ADDRESS.filter((name) => settings[name]);
      const names = known.some((name) => name !== 'port') ? known : Object.keys(settings).sort();
      const address = JSON.stringify([plugin, names.map((name) => [name, settings[name]])]);
      return [hex(sha256(utf8Bytes(address)))];
    },
    open: (settings) => open(plugin, external, settings),
  };
}

/**
 * Merges the settings for a plug-in, by their names in Vault's API.
 * @throws StrongroomError `request.invalid`
 */
export function changedSettings(
  request: Partial<Record<(typeof FIELDS)[number], unknown>> & { readonly pluginSettings: string },
  before: Details['external'],
): Payload {
  const others = jsonObjectIn(request.pluginSettings || '{}');
  if (others === undefined) throw invalidRequest('pluginSettings must be a JSON object');
  const declared = FIELDS.filter((field) => request[field] !== undefined).map((field) => {
    const value = request[field] === NO_IDLE ? -1 : request[field];
    return [settingName(field), field.endsWith('Ms') ? `${Number(value)}ms` : value] as const;
  });
  return { ...before?.settings, ...others, ...Object.fromEntries(declared) };
}

async function open(
  plugin: string,
  external: ExternalPlugins,
  { name, details, login: own, reach }: DatabaseSettings,
): Promise<Database> {
  const host = await external.host();
  const { version = '', settings } = details.external ?? {};
  const connect = ({ username, password }: Login) =>
    host.database({
      name: plugin,
      version,
      connection: name,
      // A plug-in could open any socket of this machine.
      isOfTenant: !reach.allows('/'),
      settings: { ...settings, ...(username && { username }), ...(password && { password }) },
    });
  const database = connect(own);
  const at = `at database ${JSON.stringify(name)}`;

  /** A plug-in doesn't say why it can't connect, so a failure never proves that a password is wrong. */
  async function tryLogin(login: Login): Promise<LoginResponse> {
    await using trial = connect(login);
    try {
      await converted(`Cannot log in ${at}`, trial.verify());
      return 'accepted';
    } catch (error) {
      if (!isRefusal(error)) throw error;
      return 'undecided';
    }
  }

  /** A wrong password is tried too, because a plug-in may ignore the login that it is given. */
  const isStillValid = async (login: Login) =>
    (await tryLogin({ ...login, password: `not-${login.password}` })) !== 'accepted' &&
    (await tryLogin(login)) === 'accepted';

  return {
    async check() {
      // Tests before a connection is stored show the cause of the error to their caller.
      await converted(`Cannot log in ${at}`, database.verify());
      return [];
    },
    makeNamedLogin: (login, keep) =>
      database.create(login, keep).catch((error: unknown) => {
        if (isOfPlugin(error))
          throw new StrongroomError('account.refused', (error as Error).message);
        throw error;
      }),
    makeLogin: () => Promise.reject(invalidRequest(`${plugin} chooses the names of its logins`)),
    renewLogin: ({ username, expiresAtMs }, statements) =>
      converted(
        `Cannot renew the login ${at}`,
        database.setExpiry(username, expiresAtMs, statements),
      ),
    dropLogin: (username, statements) =>
      converted(`Cannot remove the login ${at}`, database.drop(username, statements)),
    async setPassword({ username, password }, _signal, { statements, former }) {
      const what = `Cannot change the password of ${JSON.stringify(username)} ${at}`;
      try {
        await converted(what, database.setPassword(username, password, statements));
      } catch (error) {
        // A plug-in reports a connection that was lost after the change like a refusal.
        const isUnchanged = former === undefined || (await isStillValid(former).catch(() => false));
        throw isUnchanged ? error : afterChange(error);
      }
    },
    tryLogin,
    loginsWith: () =>
      Promise.reject(new StrongroomError('account.refused', `${plugin} cannot list its logins`)),
    [Symbol.asyncDispose]: () => database[Symbol.asyncDispose](),
  };
}

/** The text of a plug-in for each of our errors. It isn't their `cause`, which might be logged. */
const pluginTexts = new WeakMap<Error, string>();

/** What the plug-in said about an error, for the caller alone. */
export function pluginTextOf(error: Error): string | undefined {
  return pluginTexts.get(error);
}

/** Converts errors to those of all databases, whose texts may be logged and stored. */
async function converted(what: string, call: Promise<void>): Promise<void> {
  try {
    await call;
  } catch (error) {
    if (isOutage(error)) throw serverUnreachable(what, (error as Error).message);
    if (!isOfPlugin(error)) throw error;
    const why = 'the plug-in reports an error, which is logged only with plugins.log';
    const refusal = new StrongroomError('account.refused', `${what}: ${why}`);
    pluginTexts.set(refusal, (error as Error).message);
    throw refusal;
  }
}
