import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { likelyLogin } from '../../client/index.ts';
import {
  drainOutput,
  endAlike,
  environmentWith,
  isReadByRunner,
  type KnownSecrets,
  keyInFile,
  keyInMemory,
  locationsOf,
  maskOutput,
  masksForGitHub,
  passSignals,
  readSecrets,
  SealedCache,
  type SecretSource,
  SupervisedProgram,
  statusOf,
  ValueWatch,
  variablesOf,
} from '../../delivery/run/index.ts';
import { StrongroomError, shellWord, utf8Bytes } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import type { CliIo } from '../io.ts';
import { durationText } from '../output/times.ts';
import { requireNoBroker } from './brokered-plan.ts';
import { notify } from './notify.ts';
import { ownLogin } from './program-login.ts';
import { ProgramLogins } from './program-logins.ts';
import { ProgramSession } from './program-session.ts';
import { type RunPlan, runPlan } from './run-plan.ts';
import { startFailure } from './start-failure.ts';

type Values = Readonly<Record<string, string>>;

/** Timeout of requests to the vault if stored copies of the secrets can be used instead. */
const AWAY_AFTER_MS = 5_000;
const STANDARD_ERROR = 2;

/** Runs a program with its secrets. @returns its exit status. */
export async function runProgram(cli: Cli, words: readonly string[]): Promise<number> {
  const { io, options } = cli;
  requireNoBroker(options);
  const plan = runPlan(cli, words);
  if (options.flag('show-policy')) return await rehearseReads(cli, plan);
  const logIn = ownLogin(io, plan.target, plan.login, plan.isLoginExplicit);
  await using session = await ProgramSession.open(io, plan.target, logIn);
  await using logins = new ProgramLogins(session, (path) =>
    notify(
      io,
      `The login of ${path} expires soon and can no longer be renewed: with --watch, ${plan.command} would be restarted with a new one`,
    ),
  );
  const copies = copiesFor(io, plan);
  const known = await firstSecrets(io, { session, logins }, plan, copies);
  const { values, refused } = variablesIn(plan, known);
  if (refused.length > 0) {
    notify(
      io,
      `Skipped ${refused.join(', ')}: such variables change how programs behave. List them individually if you want them`,
    );
  }
  hideInLog(io, values);

  const isMasked = options.flag('mask');
  const seen = new Set(Object.values(values));
  let masked = Promise.resolve();
  let last: ChildProcess | undefined;
  const isShared = options.flag('pass-token');
  const environment = (secrets: Values) => {
    if (isShared && session.token !== undefined) seen.add(session.token);
    return environmentOf(cli, plan, session, secrets);
  };
  const program = new SupervisedProgram({
    command: plan.command,
    args: plan.args,
    env: environment(values),
    stdio: isMasked ? ['inherit', 'pipe', 'pipe'] : 'inherit',
    onStart: (child) => {
      if (!isMasked) return;
      last = child;
      const { stdout: out, stderr: err } = process;
      masked = Promise.all([masked, maskOutput(child, seen, { out, err })]).then(() => {});
    },
  });
  using _forwarding = passSignals(program);
  const failure = await startFailure(cli, program.start());
  if (failure !== undefined) return failure;
  /** The secrets that changed since the program was last started. */
  const changed = new Set<string>();
  const isWatching = options.flag('watch');
  using _following = isWatching
    ? follow(io, { session, logins }, plan, { known, values, copies }, (next, names, isUrgent) => {
        hideInLog(io, next);
        for (const value of Object.values(next)) seen.add(value);
        const isFirst = changed.size === 0;
        for (const name of names) changed.add(name);
        const restart = program.restart(environment(next), { isUrgent });
        restart.then(
          (isRunning) => {
            if (isFirst && isRunning)
              notify(io, `Restarted ${plan.command}: ${[...changed].join(', ')} changed`);
            changed.clear();
          },
          (error: Error) => isFirst && notify(io, error.message),
        );
      })
    : undefined;
  if (isWatching) session.stayLoggedIn(troubleOf(io), { isShared });
  // No more secrets will be read, so the token is revoked unless the program needs it, or logins that end with it.
  else if (logins.isEmpty && !isShared) void session.logOut();
  const ending = await program.ended;
  await drainOutput(masked, last);
  endAlike(ending);
  return statusOf(ending);
}

/** Has GitHub Actions mask the secret values in its log, because it stores this process's output. */
function hideInLog(io: CliIo, values: Values): void {
  if (io.env['GITHUB_ACTIONS'] === 'true' && isReadByRunner(STANDARD_ERROR))
    io.err(masksForGitHub(Object.values(values)));
}

/** Makes the reads of `run` without starting the program, for `--show-policy`. */
async function rehearseReads(cli: Cli, { wanted }: RunPlan): Promise<number> {
  const locations = locationsOf(wanted);
  const assumed = { data: utf8Bytes('{}'), version: {} };
  for (const location of locations) {
    const login = likelyLogin(`${location.mount}/${location.path}`);
    if (login === undefined) await cli.call('kv.get', { ...location, version: 0 }, assumed);
    else await cli.call(login.operation, { mount: login.mount, name: login.name }, {});
  }
  return 0;
}

function variablesIn({ wanted }: RunPlan, known: KnownSecrets) {
  return variablesOf(wanted, new Map([...known].map(([name, { fields }]) => [name, fields])));
}

function environmentOf(
  { io, options }: Cli,
  { login, connection, target }: RunPlan,
  { token }: ProgramSession,
  secrets: Values,
): Values {
  const namesIn = (args: readonly string[]) =>
    args.flatMap((argument) => /=env:(.+)$/s.exec(argument)?.[1] ?? []);
  const args = login?.args ?? [];
  // A role id proves nothing, and may be a name that other variables contain.
  const proofs = namesIn(args.filter((argument) => !argument.startsWith('role_id=')));
  const passedToken = options.flag('pass-token') ? token : undefined;
  const environment = environmentWith(secrets, io.env, {
    onlySecrets: options.flag('only-secrets'),
    keepsOwn: options.flag('keep-env'),
    hidden: namesIn(args),
    tokens: [target.token ?? '', ...proofs.map((name) => io.env[name]?.trim() ?? '')],
    passedToken,
  });
  if (passedToken === undefined) return environment;
  return { ...environment, ...connection, STRONGROOM_TOKEN: passedToken };
}

/** The sources of a program's secrets. */
interface Sources {
  readonly session: ProgramSession;
  readonly logins: ProgramLogins;
}

function sourceOf(
  { session, logins }: Sources,
  options: Parameters<ProgramSession['call']>[2] = {},
): SecretSource {
  return {
    call: (...call) => session.call(...call, options),
    login: (location) => logins.read(location),
  };
}

/** Reads the secrets from the vault, or from copies if it is unreachable. */
async function firstSecrets(
  io: CliIo,
  sources: Sources,
  { wanted, target }: RunPlan,
  copies: SealedCache | undefined,
): Promise<KnownSecrets> {
  const nowMs = io.nowMs();
  const old = copies?.use(nowMs);
  const timeoutMs =
    old === undefined ? target.deadlineMs : Math.min(AWAY_AFTER_MS, target.deadlineMs);
  const options = { signal: io.signal, timeoutMs };
  try {
    const read = await readSecrets(sourceOf(sources, options), locationsOf(wanted));
    storeCopies(io, copies, read);
    return read;
  } catch (error) {
    if (io.signal.aborted || !(error instanceof StrongroomError)) throw error;
    if (error.traits.retry === 'never') {
      // The vault refused the secret, so its copy must not be used either.
      copies?.forget();
      throw error;
    }
    if (old === undefined) throw error;
    notify(
      io,
      `The vault is unavailable (${error.code}). Using values cached ${durationText(old.ageMs)} ago, which are valid for another ${durationText(old.leftMs)}`,
    );
    return old.secrets;
  }
}

function copiesFor(io: CliIo, plan: RunPlan): SealedCache | undefined {
  const { offlineMs, offlineKeyFile, target, wanted } = plan;
  if (offlineMs === 0) return undefined;
  const key = offlineKeyFile === undefined ? keyInMemory(io.env) : keyInFile(offlineKeyFile);
  const cache = io.env['XDG_CACHE_HOME'] || (io.homeDir && join(io.homeDir, '.cache'));
  if (key === undefined || !cache) {
    const why = key === undefined ? 'no in-memory folder for its key' : 'no home folder';
    notify(io, `Cannot keep an offline cache: there is ${why}`);
    return undefined;
  }
  const locations = locationsOf(wanted).map(({ mount, path }) => `${mount}/${path}`);
  const identity = [...target.addresses, target.namespace, ...locations];
  return new SealedCache(join(cache, 'strongroom'), identity, key, offlineMs);
}

function storeCopies(io: CliIo, copies: SealedCache | undefined, read: KnownSecrets): void {
  try {
    const forbidden = copies?.store(read, io.nowMs()) ?? [];
    if (forbidden.length === 0) return;
    const logins = forbidden.filter((name) => read.get(name)?.isLogin);
    if (logins.length > 0)
      return notify(
        io,
        `No offline cache is kept, because ${logins.join(', ')} is a temporary login`,
      );
    notify(
      io,
      `No offline cache is kept, because ${forbidden.join(', ')} may not be cached on disk. To allow it: "strongroom kv metadata patch --offline-ttl 8h ${shellWord(forbidden[0] ?? '')}"`,
    );
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? String(error.code) : String(error);
    notify(io, `Cannot write the offline cache: ${code}`);
  }
}

/** Watches the program's secrets, and reports those whose value has really changed. */
function follow(
  io: CliIo,
  sources: Sources,
  plan: RunPlan,
  start: {
    readonly known: KnownSecrets;
    readonly values: Values;
    readonly copies: SealedCache | undefined;
  },
  onChange: (values: Values, names: readonly string[], isUrgent: boolean) => void,
): Disposable {
  // The previous password of a replaced login may already be invalid.
  let isLoginReplaced = false;
  const watch = new ValueWatch({
    known: start.values,
    onChange(values, names) {
      onChange(values, names, isLoginReplaced);
      isLoginReplaced = false;
    },
    onTrouble: troubleOf(io),
    async read() {
      const read = await readSecrets(sourceOf(sources), locationsOf(plan.wanted));
      const { values } = variablesIn(plan, read);
      // A failure to store the copies is not printed again, because it was reported at the start.
      storeCopies({ ...io, err: () => {} }, start.copies, read);
      return values;
    },
  });
  const changes = sources.session.changes({
    onFailing: troubleOf(io),
    onUnwatched: (error, mount) =>
      notify(
        io,
        `Cannot watch ${mount} for changes, polling every minute instead: ${error.message}`,
      ),
  });
  sources.logins.onReplaced(() => {
    isLoginReplaced = true;
    watch.refresh();
  });
  for (const { place, revision, isLogin } of start.known.values())
    if (isLogin !== true)
      changes.follow(place.mount, place.path, () => watch.refresh(), {
        afterRevision: revision,
      });
  return {
    [Symbol.dispose]() {
      changes.close();
      watch[Symbol.dispose]();
    },
  };
}

function troubleOf(io: CliIo) {
  return (error: unknown) => {
    const why = error instanceof Error ? error.message : String(error);
    notify(io, `The program keeps its current values: ${why}`);
  };
}
