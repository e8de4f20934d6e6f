import { setMaxListeners } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { VaultHttp } from '../../client/vault-http/index.ts';
import {
  type Clock,
  deferred,
  type Random,
  StrongroomError,
  SystemRandom,
  waitingClock,
} from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import { LoginSession } from '../login/index.ts';
import type { Ending } from '../program/supervised-program.ts';
import type { AgentCache } from './cache/agent-cache.ts';
import { cachedLogin } from './cache/cached-login.ts';
import { CachedReads } from './cache/cached-reads.ts';
import { openAgentCache } from './cache/open-agent-cache.ts';
import { FollowedChanges } from './changes/followed-changes.ts';
import type { AgentConfig } from './config/agent-config.ts';
import { logNotices } from './log-notices.ts';
import { startListeners } from './proxy/start-listeners.ts';
import { IssuedCertificates } from './reads/issued-certificates.ts';
import { ReadGate } from './reads/read-gate.ts';
import { SharedReads } from './reads/shared-reads.ts';
import { StaleMonitor } from './reads/stale-monitor.ts';
import { Commands } from './templates/commands.ts';
import { fileRenderings } from './templates/file-renderings.ts';
import { FirstRender } from './templates/first-render.ts';
import { SuppliedProgram } from './templates/supplied-program.ts';
import { variableRenderings } from './templates/variable-renderings.ts';
import { TokenSink } from './token-sink.ts';

const WELL: Ending = { code: 0, signal: null };
/** Timeout for revoking the token at exit. It is short, because the token would expire anyway. */
const REVOKE_MS = 5_000;

export interface AgentPorts {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly log: Logger;
  /** Stops the agent. */
  readonly signal: AbortSignal;
  readonly clock?: Clock;
}

interface Shared extends AgentPorts {
  readonly http: VaultHttp;
  readonly clock: Clock;
  readonly random: Random;
  readonly stale: StaleMonitor;
}

/**
 * Logs in, keeps the secrets of files and programs up to date, and answers local programs. Runs until it is stopped, or
 * until it has done everything that it was configured for.
 *
 * @returns how it has ended: like its program, if it runs one.
 */
export async function runAgent(config: AgentConfig, ports: AgentPorts): Promise<Ending> {
  const { log } = ports;
  const ending = new AbortController();
  const end = () => ending.abort(ports.signal.reason);
  ports.signal.addEventListener('abort', end, { once: true });
  if (ports.signal.aborted) end();
  const { signal } = ending;
  // Each template and each request adds a listener.
  setMaxListeners(0, signal);
  const { clock = waitingClock } = ports;
  using http = new VaultHttp({ ...config.connection, clock, onNotice: logNotices(log, clock) });
  using stale = new StaleMonitor({ clock, log });
  const shared = { ...ports, signal, http, clock, stale, random: new SystemRandom() };
  try {
    if (config.pidFile !== undefined) writeFileSync(config.pidFile, `${process.pid}`);
    // A ready file may be left from an earlier run.
    if (config.readyFile !== undefined) rmSync(config.readyFile, { force: true });
    return await work(config, shared, () => ending.abort(new Error('it was asked to stop')));
  } catch (error) {
    if (signal.aborted) return WELL;
    if (!(error instanceof StrongroomError)) throw error;
    log.error({ error: error.message, code: error.code }, 'The agent is stopping');
    return { code: 1, signal: null };
  } finally {
    ending.abort('the agent ends');
    ports.signal.removeEventListener('abort', end);
    if (config.pidFile !== undefined) rmSync(config.pidFile, { force: true });
  }
}

async function work(config: AgentConfig, shared: Shared, quit: () => void): Promise<Ending> {
  const { signal } = shared;
  const over = new Promise<void>((resolve) => {
    signal.addEventListener('abort', () => resolve(), { once: true });
    if (signal.aborted) resolve();
  });
  const { login } = config;
  using cache = await openAgentCache(config, shared);
  const memory = cache && cachedLogin(cache, shared.clock);
  const session =
    login === undefined
      ? undefined
      : new LoginSession({ ...login, ...shared, memory, isShared: config.sinks.length > 0 });
  using changes =
    session === undefined
      ? undefined
      : new FollowedChanges({
          ...shared,
          connection: config.connection,
          session,
          everyMs: config.reads.everyMs,
        });
  await using _ = await startListeners(config, {
    ...shared,
    session,
    changes,
    diskCache: cache,
    quit,
  });
  if (session === undefined || changes === undefined) {
    await over;
    return WELL;
  }
  return await supply(config, shared, { session, changes, cache, over });
}

/** Provides files and programs with their secrets. */
async function supply(
  config: AgentConfig,
  shared: Shared,
  {
    session,
    changes,
    cache,
    over,
  }: {
    readonly session: LoginSession;
    readonly changes: FollowedChanges;
    readonly cache: AgentCache | undefined;
    readonly over: Promise<void>;
  },
): Promise<Ending> {
  const { signal, log } = shared;
  const { everyMs, failuresMax: timesMax, endsOnFailure } = config.reads;
  const failuresMax = endsOnFailure ? timesMax : undefined;
  const broke = deferred<never>();
  broke.promise.catch(() => {});
  const { addresses, namespace = '' } = config.connection;
  const issued = new IssuedCertificates(`${addresses.join()} ${namespace}`);
  const reads = new SharedReads({
    ...shared,
    issued,
    session,
    follow: changes.follow,
    diskCache: cache && new CachedReads(cache),
    gate: new ReadGate({ ...config.reads, ...shared, failuresMax }),
    everyMs,
    broken: broke.reject,
  });
  shared.stale.add(() => reads.staleCopies(), signal);
  const commands = new Commands(shared);
  const program = programOf(config, shared);
  const renderings = [
    ...fileRenderings(config.templates, { ...shared, reads, issued, commands }),
    ...variableRenderings(config.variables, { ...shared, reads, program }),
  ];
  const sinks = config.sinks.map((sink) => new TokenSink({ ...shared, config: sink }));
  const first = new FirstRender(sinks, renderings, failuresMax, shared);
  session.onLogin((current) => first.loggedIn(current));
  const written = first.done.then(async () => {
    log.info({ files: sinks.length + config.templates.length }, 'Everything is written');
    if (config.readyFile !== undefined) writeFileSync(config.readyFile, '');
    if (config.endsWhenWritten) await commands.settled();
    else await over;
  });
  const loggedIn = session.run(signal).then(() => over);
  const how = await Promise.race([program?.ended ?? over, over, loggedIn, written, broke.promise]);
  const revokes = config.revokesOnShutdown && signal.aborted;
  if (program === undefined) {
    if (revokes) await revoke(shared, session.current?.token);
    return WELL;
  }
  // The program has received the signal as well, and may take its time to end.
  const wasSignalled = ((signal.reason as Error | undefined)?.message ?? '').startsWith('SIG');
  const ending = how ?? (await program.stop(wasSignalled));
  // The token is only revoked if no other program uses it, because its leases end with it.
  const isOwn = config.login?.method.isProvided !== true;
  const isAlone = ending !== undefined && isOwn && sinks.length === 0 && cache === undefined;
  if (isAlone || revokes) await revoke(shared, session.current?.token);
  return ending ?? WELL;
}

function programOf(
  { program, variables }: AgentConfig,
  { env, log }: Shared,
): SuppliedProgram | undefined {
  if (program === undefined) return undefined;
  const names = variables.map(({ name }) => name);
  return new SuppliedProgram({ config: program, names, env, log });
}

async function revoke({ http, log }: Shared, token: string | undefined): Promise<void> {
  if (token === undefined) return;
  try {
    const request = { method: 'POST', path: 'auth/token/revoke-self', body: {}, token } as const;
    await http.send({ ...request, timeoutMs: REVOKE_MS, retriesMax: 0 });
  } catch (error) {
    // The token will soon expire anyway.
    log.debug({ error: (error as Error).message }, 'The token was not revoked');
  }
}
