import { randomBytes } from 'node:crypto';
import { mkdir, rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage, stringifyExactly } from '../../../lib/index.ts';
import { requireResponse, type VaultResponse } from '../../vault-http/index.ts';
import { CachedResponses } from '../cached-responses.ts';
import type { Environment } from '../connection.ts';
import { VaultSession } from '../vault-session.ts';
import { ExtensionsApi } from './extensions-api.ts';
import { type Log, openLog } from './log.ts';
import { startProxy } from './proxy.ts';
import { type ExtensionSettings, logLevelIn, settingsIn } from './settings.ts';

/** How long the start of a function that only uses the proxy waits for the first login. */
const HEAD_START_MS = 1_000;
/** Timeout for the shutdown. Lambda kills an extension that hasn't ended after two seconds. */
const END_MS = 1_000;
/** The longest pause between two checks whether a file is due, where no invocation triggers one. */
const REFRESH_CHECK_MS = 5_000;

/** Only the owner may read the files, because the function runs as the same user. */
const SECRET_FILE_MODE = 0o600;

interface Work {
  readonly session: VaultSession;
  readonly answers: CachedResponses;
  readonly settings: ExtensionSettings;
  /** The response that each file contains. The cache may have a newer one, because the proxy reads, too. */
  readonly written: Map<string, VaultResponse>;
  readonly log: Log;
}

/**
 * Runs as an extension of AWS Lambda until the function's environment ends.
 * @param name the file name of the extension.
 * @returns the exit status of the process.
 */
export async function runExtension(environment: Environment, name: string): Promise<number> {
  const log = openLog(logLevelIn(environment));
  const isManaged = environment['AWS_LAMBDA_INITIALIZATION_TYPE'] === 'lambda-managed-instances';
  const api = new ExtensionsApi(environment['AWS_LAMBDA_RUNTIME_API'] ?? '', name, isManaged);
  const ending = new AbortController();
  let phase: 'init' | 'exit' = 'init';
  try {
    const settings = settingsIn(environment);
    using session = new VaultSession(settings.session);
    const answers = new CachedResponses(session, settings.cache);
    const work: Work = { session, answers, settings, written: new Map(), log };
    using _ = settings.proxy && (await startProxy(settings.proxy, work));
    await initialise(api, work);
    phase = 'exit';
    if (isManaged) void refreshByTime(work, ending.signal);
    while ((await api.next()) === 'INVOKE') await refreshFiles(work);
    ending.abort();
    await session.end(END_MS).catch(() => undefined);
    return 0;
  } catch (error) {
    log('error', 'The extension has to exit', { reason: errorMessage(error) });
    const type = phase === 'init' ? 'Extension.NoSecrets' : 'Extension.Failed';
    await api.fail(phase, type, error).catch(() => undefined);
    return 1;
  }
}

/** @throws StrongroomError if a file can't be written. */
async function initialise(api: ExtensionsApi, work: Work): Promise<void> {
  const { settings, answers, session, log } = work;
  if (settings.files.length > 0) {
    // The function starts as soon as the extension has registered, and may read its files at once.
    await writeSecrets(work);
    return await api.register();
  }
  const [path] = settings.cache.paths;
  const first = path === undefined ? session.read([]) : answers.get(path);
  const logged = first.then(
    () => log('debug', 'Logged in'),
    (error: unknown) => log('warn', 'Cannot log in yet', { reason: errorMessage(error) }),
  );
  // Meanwhile, the function's runtime starts.
  await api.register();
  await Promise.race([logged, sleep(HEAD_START_MS, undefined, { ref: false })]);
}

/** A Managed Instance reports no invocations. But it is never frozen, so timers work. */
async function refreshByTime(work: Work, signal: AbortSignal): Promise<void> {
  const pauseMs = Math.min(work.settings.cache.refreshMs, REFRESH_CHECK_MS);
  for (;;) {
    await sleep(pauseMs, undefined, { ref: false });
    if (signal.aborted) return;
    await refreshFiles(work);
  }
}

async function refreshFiles(work: Work): Promise<void> {
  try {
    await writeSecrets(work);
  } catch (error) {
    work.log('warn', 'Cannot refresh the files', { reason: errorMessage(error) });
  }
}

/** Writes the files that are out of date. Each is replaced in one step, because the function may be reading it. */
async function writeSecrets({ settings, answers, written }: Work): Promise<void> {
  await Promise.all(
    settings.files.map(async ({ path, file }) => {
      const response = await answers.get(path);
      if (written.get(file) === response) return;
      const { body } = requireResponse(response, `Cannot read ${path}`);
      await mkdir(dirname(file), { recursive: true });
      const next = `${file}.${randomBytes(6).toString('hex')}`;
      await writeFile(next, stringifyExactly(body, 2), { mode: SECRET_FILE_MODE });
      await rename(next, file);
      written.set(file, response);
    }),
  );
}
