import {
  hasCode,
  StrongroomError,
  sleep,
  stringifyExactly,
  utf8Bytes,
  waitingClock,
} from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { readKeyValues } from '../input/key-values.ts';
import { readSecretText } from '../input/secret-text.ts';
import { changeByHand, changePlainSecret } from '../leaked/change-by-hand.ts';
import { isOurToken, revokeToken } from '../leaked/leaked-token.ts';
import { followLinks } from '../leaked/linked-secrets.ts';
import { listLeaks } from '../leaked/list-leaks.ts';
import type { Remedy } from '../leaked/remedy.ts';
import { reportLeak } from '../leaked/report-leak.ts';
import { storedAt } from '../leaked/stored-at.ts';
import { driftTable } from '../output/drift-table.ts';
import { safeForTerminal } from '../output/table.ts';
import { durationText } from '../output/times.ts';
import { listAll } from '../requests/list-all.ts';

const LOOK_MS = 200;
/** The number of namespaces that are searched in parallel. */
const AT_ONCE = 8;

export const leakedCommand: CommandTable = {
  leaked: {
    about: 'rotate or revoke a leaked secret now; without arguments, list the known leaks',
    args: {
      '[what]':
        'a secret, role or lease by its path, an accessor, the name of a login, or "-" or @FILE with a token or the value itself',
      '[data...]': 'new values, for a secret without automatic rotation: key=value, key=-, ...',
    },
    flags: {
      '--wait <duration>': flag.duration('how long to wait for programs to read the new value', {
        preset: '30s',
      }),
      '--version <number>': flag.count(
        'which version of a secret leaked; nothing is changed if there is a newer one',
      ),
    },
    run: leaked,
  },
};

/** Engines that change the passwords of external accounts, with the words in their paths. */
const accountEngines = {
  database: {
    ofAccounts: ['static-creds', 'static-roles', 'rotate-role'],
    ofLogins: 'roles',
    // The path under which the vault tracks which program has which password.
    drift: 'static-creds',
  },
  directory: {
    ofAccounts: ['static-cred', 'static-role', 'rotate-role'],
    ofLogins: 'role',
    drift: undefined,
  },
} as const;
type AccountEngine = keyof typeof accountEngines;

function isAccountEngine(type: string): type is AccountEngine {
  return Object.hasOwn(accountEngines, type);
}

async function leaked(cli: Cli, what?: string, ...data: string[]): Promise<number> {
  if (what === undefined) return await listLeaks(cli);
  const beganMs = performance.now();
  const remedy = await remedyOf(cli, what, data);
  const tookMs = Math.round(performance.now() - beganMs);
  const done = `${remedy.done} after ${durationText(tookMs)}`;
  if (remedy.read === undefined) {
    const { uses } = remedy;
    cli.printDone(`${done}.${uses === undefined ? '' : `\n${uses}`}`, {
      done: remedy.done,
      tookMs,
      ...(uses === undefined ? {} : { uses }),
    });
    return exitStatus.ok;
  }
  if (cli.format === 'table') cli.io.err(`${done}.\n`);
  const paths = [remedy.read, ...(remedy.linking ?? [])];
  const seen = await followed(remedy.cli ?? cli, paths, beganMs).catch((error: unknown) => {
    // The secret has already been changed. Without the right to follow its consumers, only the check is reported as
    // failed, so that nobody changes the secret again.
    if (hasCode(error, 'auth.permission-denied')) return undefined;
    throw error;
  });
  if (seen === undefined) {
    const why = `Cannot show which programs have the new value: that requires "read" on ${paths.map((path) => `sys/drift/${path}`).join(', ')}`;
    cli.warn({ warnings: [why] });
    cli.printDone(`${done}.`, { done: remedy.done, tookMs, warnings: [why] });
    return exitStatus.failedCheck;
  }
  const { drift, lagging } = seen;
  const { holdings, others } = drift;
  const allMs = Math.round(performance.now() - beganMs);
  const end =
    lagging.length === 0
      ? `All programs ${others === true ? 'listed here' : 'that read it'} have the new value, after ${durationText(allMs)}.`
      : `After ${durationText(allMs)}, these still have the leaked value: ${lagging.map(safeForTerminal).join(', ')}. Restart them, or check again with "strongroom drift".`;
  cli.print({
    document: { done: remedy.done, tookMs, allMs, lagging, holdings, others },
    table: () => `${driftTable(drift, cli.io.nowMs())}\n${end}\n`,
  });
  return lagging.length === 0 ? exitStatus.ok : exitStatus.failedCheck;
}

/** Changes or revokes what leaked. @throws StrongroomError if a person has to do it. */
export async function remedyOf(
  cli: Cli,
  what: string,
  data: readonly string[] = [],
): Promise<Remedy> {
  if (what === '-' || what.startsWith('@')) {
    const text = await readSecretText(cli.io, what, 'token');
    const stored = isOurToken(text) ? undefined : await storedAt(cli, text);
    if (stored === undefined) {
      const remedy = await revokeToken(cli, text);
      if (isOurToken(text) || remedy.hadEnded !== true) return remedy;
      throw usageError(
        'Cannot find what leaked: it is neither a token nor a value that the vault recognises. If you know the secret, pass its path',
      );
    }
    if (stored.inUse) {
      const remedy = await remedyOf(cli, stored.path, data);
      for (const other of stored.alsoAt)
        cli.warn({ warnings: [`${other} has the same value, and must be changed too`] });
      return remedy;
    }
    return { done: `Nothing had to change: ${stored.path} has another value by now` };
  }
  // A token in the arguments is accepted although other users can see it, because it is revoked at once.
  if (isOurToken(what)) return await revokeToken(cli, what);
  const path = what.replace(/^\/+|\/+$/g, '');
  if (!path.includes('/')) return await remedyOfName(cli, path);
  const found = await cli.call('namespace.findMount', { path }).catch((error: unknown) => {
    if (!hasCode(error, 'auth.permission-denied')) throw error;
    throw new StrongroomError(
      'auth.permission-denied',
      `Cannot find what leaked: no mount contains ${path}, or this token may not use it`,
      { cause: error },
    );
  });
  const mount = found.path.replace(/\/$/, '');
  const secret = { mount, path: path.slice(mount.length + 1) };
  if (found.type === 'kv') {
    const linking = await followLinks(cli, secret);
    return { ...(await changeSecret(cli, secret, data)), linking };
  }
  if (found.type === 'kv1') return await changePlainSecret(cli, secret, data);
  const { type } = found;
  if (isAccountEngine(type)) return await remedyOfAccounts(cli, type, secret);
  return await revokeLeases(cli, path);
}

interface SecretLocation {
  readonly mount: string;
  readonly path: string;
}

async function changeSecret(
  cli: Cli,
  secret: SecretLocation,
  values: readonly string[],
): Promise<Remedy> {
  const read = `${secret.mount}/${secret.path}`;
  const leakedVersion = cli.options.number('version') ?? 0;
  const currentVersion = await versionInUse(cli, secret, leakedVersion > 0);
  if (leakedVersion > 0 && currentVersion > leakedVersion)
    return { done: `Nothing had to change: version ${currentVersion} is in use`, read };
  await reportLeak(cli, { path: read });
  if (values.length > 0) {
    const data = utf8Bytes(stringifyExactly(await readKeyValues(values, cli.io)));
    await cli.call('kv.patch', { ...secret, data });
    return { done: 'Changed the secret', read };
  }
  try {
    await cli.call('kv.runRotation', { ...secret, leaked: true });
  } catch (error) {
    if (!hasCode(error, 'kv.rotation-not-found')) throw error;
    throw changeByHand(read, 'it has no rotation', error);
  }
  return { done: 'Changed the secret', read };
}

/**
 * Returns the current version of a leaked secret. A mistyped path fails, because the user has to know that nothing was
 * changed. Without the right to read metadata, the secret is changed without this check.
 *
 * @throws StrongroomError `kv.not-found`
 */
async function versionInUse(cli: Cli, secret: SecretLocation, isNeeded: boolean): Promise<number> {
  try {
    const metadata = await cli.call('kv.getMetadata', { ...secret }, { currentVersion: 1 });
    return metadata.currentVersion;
  } catch (error) {
    if (!isNeeded && hasCode(error, 'auth.permission-denied')) return 0;
    throw error;
  }
}

/** Changes a role's password, or revokes the logins of a role or one lease. */
async function remedyOfAccounts(
  cli: Cli,
  type: AccountEngine,
  { mount, path }: SecretLocation,
): Promise<Remedy> {
  const { ofAccounts, ofLogins } = accountEngines[type];
  const [kind = '', ...rest] = path.split('/');
  const name = rest.join('/');
  if (ofAccounts.some((account) => account === kind) && name !== '')
    return await rotateRole({ cli, type, mount, path: name });
  if (kind === ofLogins && name !== '') return await revokeLeases(cli, `${mount}/creds/${name}`);
  if (kind === 'creds' || kind === 'library') return await revokeLeases(cli, `${mount}/${path}`);
  const { keys } = await listAll(cli, `${type}.listStaticRoles` as const, { mount }, 'keys');
  return keys.includes(path)
    ? await rotateRole({ cli, type, mount, path })
    : await revokeLeases(cli, `${mount}/creds/${path}`);
}

interface Account extends SecretLocation {
  readonly type: AccountEngine;
  readonly cli: Cli;
}

async function rotateRole({ cli, type, mount, path }: Account): Promise<Remedy> {
  const sinceMs = cli.io.nowMs();
  const { drift } = accountEngines[type];
  const read = drift === undefined ? undefined : `${mount}/${drift}/${path}`;
  // Only the start of the leak is reported, because the vault notices the new password by itself.
  if (read !== undefined) await reportLeak(cli, { path: read });
  await cli.call(`${type}.rotateRole` as const, { mount, name: path, endsFormer: true });
  const done = 'Changed the password';
  if (read !== undefined) return { done, read, cli };
  await reportLeak(cli, { path: `${mount}/static-role/${path}`, sinceMs, ended: true });
  return { done };
}

/** Revokes one lease by its id, or all leases below a path. */
async function revokeLeases(cli: Cli, path: string): Promise<Remedy> {
  const sinceMs = cli.io.nowMs();
  try {
    await cli.call('lease.lookup', { leaseId: path });
  } catch (error) {
    if (!hasCode(error, 'lease.not-found')) throw error;
    const response = await cli.call('lease.revokePrefix', { prefix: path });
    const [nothing] = response.warnings;
    // Revoking nothing is an error, because after a mistyped path the leaked secret still works.
    if (nothing !== undefined) throw usageError(nothing);
    await reportLeak(cli, { path, sinceMs, ended: true });
    return { done: `Revoked all that was issued below ${safeForTerminal(path)}` };
  }
  await cli.call('lease.revoke', { leaseId: path });
  await reportLeak(cli, { path, sinceMs, ended: true });
  return { done: 'Revoked the lease' };
}

/**
 * Changes or revokes what the name belongs to: a login, an account at an external server, or the accessor of a token.
 */
async function remedyOfName(cli: Cli, name: string): Promise<Remedy> {
  const namespaces = await namespacesBelow(cli);
  const leases = await inEach(namespaces, async (one) => {
    const { leases: found } = await one.call('leak.findLogin', { username: name });
    return found.map((leaseId) => ({ cli: one, leaseId }));
  });
  for (const lease of leases) await revokeLeases(lease.cli, lease.leaseId);
  if (leases.length > 0) return { done: 'Revoked the login' };
  const [account, another] = await inEach(namespaces, (one) => accountsOf(one, name));
  if (another !== undefined) {
    const locations = [account, another].map((target) => target && locationText(target)).join(', ');
    throw usageError(
      `Several accounts are named ${JSON.stringify(name)}. Pass the path of the one that leaked: ${locations}, ...`,
    );
  }
  if (account !== undefined) return await rotateRole(account);
  const response = await cli.call('token.revoke', { accessor: name });
  if (!response.hadEnded) return { done: 'Revoked the token' };
  throw usageError(
    'Cannot find what leaked: there is no login, account or token with this name. For a secret, include its mount, such as secret/app/db',
  );
}

function locationText({ cli, mount, path }: Account): string {
  const { namespace } = cli;
  return `${mount}/${path}${namespace === '' ? '' : ` (--namespace ${namespace})`}`;
}

/** Returns this namespace, and all below it in which the caller has any rights. */
async function namespacesBelow(cli: Cli): Promise<readonly Cli[]> {
  const found = [cli];
  // The loop also visits the namespaces that it adds.
  for (const one of found) {
    const { names } = await listAll(one, 'namespace.listReachable', {}, 'names');
    for (const name of names) found.push(one.inside(name));
  }
  return found;
}

/** Runs a request in each namespace. Inner namespaces that the caller may not read are skipped. */
async function inEach<T>(
  [own, ...inner]: readonly Cli[],
  query: (cli: Cli) => Promise<readonly T[]>,
): Promise<readonly T[]> {
  const found: T[] = [];
  for (let at = 0; at < inner.length; at += AT_ONCE) {
    const some = inner.slice(at, at + AT_ONCE).map((one) =>
      query(one).catch((error: unknown) => {
        if (hasCode(error, 'auth.permission-denied')) return [];
        throw error;
      }),
    );
    found.push(...(await Promise.all(some)).flat());
  }
  if (own === undefined) return found;
  try {
    return [...(await query(own)), ...found];
  } catch (error) {
    if (found.length > 0 && hasCode(error, 'auth.permission-denied')) return found;
    throw error;
  }
}

/** Returns all accounts with a user name, because several servers may have an account of the same name. */
async function accountsOf(cli: Cli, username: string): Promise<readonly Account[]> {
  const found: Account[] = [];
  const { secrets } = await cli.call('namespace.reachableMounts', {});
  for (const secret of secrets) {
    const { type } = secret;
    if (!isAccountEngine(type)) continue;
    const mount = secret.path.replace(/\/$/, '');
    const { keys } = await listAll(cli, `${type}.listStaticRoles` as const, { mount }, 'keys');
    for (const name of keys) {
      const role = await cli.call(`${type}.getStaticRole` as const, { mount, name });
      const other: string | undefined = 'otherUsername' in role ? role.otherUsername : undefined;
      if (role.username === username || other === username)
        found.push({ cli, type, mount, path: name });
    }
  }
  return found;
}

/** Reports each program that has received the new version, until all have it or the time is over. */
async function followed(cli: Cli, paths: readonly string[], beganMs: number) {
  const untilMs = performance.now() + (cli.options.number('wait') ?? 0);
  const reported = new Set<string>();
  for (;;) {
    const all = await Promise.all(paths.map((path) => cli.call('drift.get', { path })));
    const holdings = all.flatMap((one) => one.holdings);
    const drift = { holdings, others: all.some((one) => one.others) };
    const lagging = holdings
      .filter((holding) => holding.lagging)
      .map((holding) => holding.consumer);
    for (const holding of holdings) {
      const name = holding.consumer;
      if (holding.lagging || reported.has(name)) continue;
      reported.add(name);
      const after = durationText(Math.round(performance.now() - beganMs));
      if (cli.format === 'table')
        cli.io.err(`${after}: ${safeForTerminal(name)} has the new value\n`);
    }
    if (lagging.length === 0 || performance.now() >= untilMs) return { drift, lagging };
    await sleep(waitingClock, LOOK_MS, cli.io.signal);
    if (cli.io.signal.aborted) return { drift, lagging };
  }
}
