import { connect as connectTcp, type Socket } from 'node:net';
import { type ConnectionOptions, connect as connectTls } from 'node:tls';
import type { Client } from 'ldapts';
import { type LdapUrl } from '../../formats/connection-strings/index.ts';
import {
  type Cancellation,
  deferred,
  type Reach,
  RecentCache,
  serverNameOf,
  systemClock,
} from '../../lib/index.ts';
import { type DirectorySettings, directoriesOf } from './directory-settings.ts';
import { resultCodeOf, resultCodes } from './result-codes.ts';

const RESPONSE_MS_MAX = 10_000;
/** How long a server may take before the next one is tried as well. */
const HEAD_START_MS = 1_000;
/** How long a server that didn't respond is tried last. */
const SILENT_MS = 5 * 60_000;
const SILENT_MAX = 1_024;
const VERSIONS = { tls12: 'TLSv1.2', tls13: 'TLSv1.3' } as const;

/** When each server last failed to respond. */
const silentAtMs = new RecentCache<string, number>({ sizeMax: SILENT_MAX });
const serverOf = new WeakMap<Client, string>();

export type ReachedDirectory = DirectorySettings & { readonly reach: Reach };

interface Attempt {
  readonly client: Client;
  /** Resolves when the server has responded, and accepted the account if there is one. */
  readonly opened: Promise<void>;
  close(): void;
}

/**
 * Connects to the first directory that responds, and logs in. If TLS is configured, nothing is sent before it. Attempts
 * overlap as in RFC 8305 5, so that servers that hang don't use up the time of a login.
 * @throws Error whose cause is the refusal of a directory if there was one, otherwise the last error.
 */
export async function connectDirectory(
  settings: ReachedDirectory,
  signal: Pick<Cancellation, 'throwIfAborted'>,
): Promise<Client> {
  // The LDAP library is loaded on demand, so that a node starts without it.
  const { Client } = await import('ldapts');
  const waiting = new Set<Attempt>();
  const ends: Promise<void>[] = [];
  const [won, refused] = [deferred<void>(), deferred<void>()];
  const outcome: { winner?: Client; refusal?: unknown; failure?: unknown } = {};
  try {
    for (const directory of responsiveFirst(settings)) {
      if (outcome.winner !== undefined) break;
      signal.throwIfAborted();
      const attempt = open(Client, settings, directory);
      serverOf.set(attempt.client, serverKey(settings, directory));
      waiting.add(attempt);
      const end = attempt.opened.then(
        () => {
          if (outcome.winner !== undefined) return;
          waiting.delete(attempt);
          outcome.winner = attempt.client;
          won.resolve();
        },
        (error: unknown) => {
          if (!waiting.delete(attempt)) return;
          attempt.close();
          outcome.failure = error;
          if (resultCodeOf(error) === undefined) return noteSilent(attempt.client);
          outcome.refusal = error;
          refused.resolve();
        },
      );
      ends.push(end);
      await untilAny([won.promise, end], HEAD_START_MS);
    }
    await Promise.race([won.promise, refused.promise, Promise.all(ends)]);
    // Another server may accept a password that was just changed, but nobody should wait long for that.
    await untilAny([won.promise, Promise.all(ends)], HEAD_START_MS);
  } finally {
    for (const attempt of waiting) {
      noteSilent(attempt.client);
      attempt.close();
    }
    waiting.clear();
  }
  if (outcome.winner !== undefined) return outcome.winner;
  // The error is wrapped, because a failed login of the vault's own account must not look like a user's wrong password.
  throw new Error('No directory server is reachable', {
    cause: outcome.refusal ?? outcome.failure,
  });
}

/** Remembers that the server of this connection didn't respond, so that others are tried first for a while. */
export function noteSilent(client: Client): void {
  const server = serverOf.get(client);
  if (server !== undefined) silentAtMs.set(server, systemClock.monotonicMs());
}

/** Includes other settings, so that a mount with wrong ones doesn't change the order for others. */
function serverKey({ url: urls, binddn, starttls }: DirectorySettings, { url }: LdapUrl): string {
  return JSON.stringify([url, urls, binddn, starttls]);
}

function responsiveFirst(settings: DirectorySettings): readonly LdapUrl[] {
  const sinceMs = systemClock.monotonicMs() - SILENT_MS;
  const failedAtMs = (directory: LdapUrl) =>
    Math.max(silentAtMs.get(serverKey(settings, directory)) ?? sinceMs, sinceMs);
  return directoriesOf(settings).toSorted((a, b) => failedAtMs(a) - failedAtMs(b));
}

/** @returns whether one of the promises was resolved in time. */
async function untilAny(promises: readonly Promise<unknown>[], ms: number): Promise<boolean> {
  const late = deferred<false>();
  const timer = setTimeout(() => late.resolve(false), ms);
  try {
    return await Promise.race([Promise.race(promises).then(() => true), late.promise]);
  } finally {
    clearTimeout(timer);
  }
}

function open(Connection: typeof Client, settings: ReachedDirectory, directory: LdapUrl): Attempt {
  const { reach } = settings;
  const { url, host, isSecure } = directory;
  const tls = { ...tlsOptions(settings), host, servername: serverNameOf(host) };
  let socket: Socket | undefined;
  const client = new Connection({
    url,
    timeout: bounded(settings.requestTimeoutMs),
    connectTimeout: bounded(settings.connectionTimeoutMs),
    strictDN: false,
    // TLS options are only passed for ldaps://, because with any of them the library uses TLS from the first byte.
    ...(isSecure && {
      tlsOptions: tls,
      createSecureConnection: ((port: number, _: string, options: ConnectionOptions) =>
        (socket = connectTls({ ...options, port, ...reach.to(host) }))) as typeof connectTls,
    }),
    // Only one connection is allowed, because the library would reconnect by itself, and then continue without TLS.
    createConnection: ((port: number) => {
      if (socket !== undefined) throw new Error('The directory has closed the connection');
      return (socket = connectTcp({ port, ...reach.to(host) }));
    }) as typeof connectTcp,
  });
  const begin = async () => {
    reach.to(host);
    if (settings.starttls && !isSecure) {
      // The library has no timeout for this handshake.
      const timeoutMs = bounded(settings.connectionTimeoutMs);
      if (!(await untilAny([client.startTLS(tls)], timeoutMs)))
        throw new Error('Connection timeout');
    }
    // The library only connects with its first request.
    if (settings.binddn !== '') await client.bind(settings.binddn, settings.bindpass);
    else if (directoriesOf(settings).length > 1) await probe(client);
  };
  return { client, opened: begin(), close: () => void socket?.destroy() };
}

/** Reads the server's own entry (RFC 4512 5.1). A refusal also shows that the server responds. */
async function probe(client: Client): Promise<void> {
  try {
    await client.search('', { scope: 'base', attributes: ['1.1'] });
  } catch (error) {
    const code = resultCodeOf(error);
    if (code === undefined || code === resultCodes.busy || code === resultCodes.unavailable)
      throw error;
  }
}

function tlsOptions(settings: DirectorySettings): ConnectionOptions {
  const { certificate, clientTlsCert, clientTlsKey, insecureTls } = settings;
  return {
    minVersion: VERSIONS[settings.tlsMinVersion as keyof typeof VERSIONS] ?? 'TLSv1.2',
    maxVersion: VERSIONS[settings.tlsMaxVersion as keyof typeof VERSIONS] ?? 'TLSv1.3',
    rejectUnauthorized: !insecureTls,
    ...(certificate === '' ? {} : { ca: certificate }),
    ...(clientTlsCert === '' ? {} : { cert: clientTlsCert, key: clientTlsKey }),
  };
}

/** Limits a configured timeout. Clients send 0 if they have no preference. */
function bounded(ms: number): number {
  return Math.min(ms || RESPONSE_MS_MAX, RESPONSE_MS_MAX);
}
