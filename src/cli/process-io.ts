import { homedir, userInfo } from 'node:os';
import { isAbsolute } from 'node:path';
import { addAbortSignal, type Readable } from 'node:stream';
import type { Notice } from '../client/index.ts';
import { CaFile, caText, readBody, StrongroomError } from '../lib/index.ts';
import { unwritable } from './errors/file-trouble.ts';
import { usageError } from './errors/usage.ts';
import { textOf } from './input/secret-text.ts';
import { Terminal } from './input/terminal.ts';
import type { ApiClient, CliIo, Target } from './io.ts';
import { noticePrinter } from './output/notices.ts';
import { lookupOutside } from './requests/name-lookup.ts';

const STDIN_BYTES_MAX = 16 * 1024 * 1024;
const COLUMNS = 100;
/** How long a command retries silently before it prints what it waits for. An election takes less. */
const QUIET_MS = 2_000;

/** Returns the input, output and connections of the real process, for commands. */
export function processIo(signal: AbortSignal): CliIo {
  const terminal = new Terminal(signal);
  const onNotice = noticePrinter((text) => void process.stderr.write(text));
  return {
    out: (text) => {
      // A failed output ends the command, which would otherwise continue to write.
      if (process.stdout.errored !== null) throw process.stdout.errored;
      process.stdout.write(text);
    },
    outBytes,
    err: (text) => void process.stderr.write(text),
    env: process.env,
    homeDir: homeFolder(),
    isTerminal: process.stdout.isTTY === true,
    columns: () => process.stdout.columns || COLUMNS,
    readStdin: () => readStdin(signal),
    readStdinBytes: async function* () {
      for await (const chunk of stdinUntil(signal)) yield new Uint8Array(chunk as Buffer);
    },
    askHidden: (question) => terminal.askHidden(question),
    askHiddenText: (question) => terminal.askHiddenText(question),
    ask: (question, more) => terminal.ask(question, more),
    connect: (target) => connectTo(target, onNotice),
    async request(target, request) {
      const { requestPath } = await import('./requests/http-request.ts');
      return await requestPath(target, request, signal, onNotice);
    },
    signal,
    nowMs: () => Date.now(),
  };
}

/** Returns the user's home folder. If HOME is empty, as in some CI jobs, the system's list of users is read. */
function homeFolder(): string | undefined {
  for (const source of [homedir, () => userInfo().homedir]) {
    try {
      const folder = source();
      if (isAbsolute(folder)) return folder;
    } catch {
      // The user has no entry in the system's list of users, as in some containers.
    }
  }
  return undefined;
}

/** Writes bytes to standard output and waits for a slow reader, so that unread output does not fill the memory. */
function outBytes(chunk: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    process.stdout.write(chunk, (error) => {
      if (error instanceof Error) reject(unwritable('standard output', error));
      else resolve();
    });
  });
}

async function connectTo(target: Target, onNotice: (notice: Notice) => void): Promise<ApiClient> {
  // The client library is imported here, because completion and help start faster without it.
  const { connect, shareHostNames } = await import('../client/index.ts');
  shareHostNames(lookupOutside);
  const client = await connect({
    addresses: target.addresses,
    ca: target.ca && caText(target.ca),
    caFile: target.ca instanceof CaFile ? target.ca.path : undefined,
    serverName: target.serverName,
    insecurePlaintext: target.insecurePlaintext,
    token: target.token,
    namespace: target.namespace,
    region: target.region,
    consistency: target.consistency,
    // Most commands end after a call or two, and a watch discovers the nodes anyway.
    discoversEarly: false,
    onNotice,
    consumer: target.consumer,
    timeoutMs: target.deadlineMs,
    onWaiting: waitNotice(target.deadlineMs),
  });
  return {
    call: (operation, payload, options) => client.call(operation, payload, options),
    watch: async function* (request, signal, options) {
      const changes = client.watch(request, { ...options, signal });
      for await (const { events, ...batch } of changes) {
        yield { ...batch, events: events.map((event) => ({ ...event })) };
      }
    },
    saveSnapshot: (signal) => client.saveSnapshot({ signal }),
    restoreSnapshot: (chunks, signal, options) =>
      client.restoreSnapshot(chunks, { signal, ...options }),
    [Symbol.asyncDispose]: () => client.close(),
  };
}

/** Prints once what a slow command waits for, to standard error. */
function waitNotice(deadlineMs: number) {
  let isPrinted = false;
  return (because: StrongroomError, elapsedMs: number) => {
    if (isPrinted || elapsedMs < QUIET_MS) return;
    isPrinted = true;
    const seconds = Math.round(deadlineMs / 1_000);
    process.stderr.write(`Retrying for up to ${seconds} s: ${because.message}\n`);
  };
}

/** Standard input that ends with `signal`, even if nothing is typed. */
function stdinUntil(signal: AbortSignal): Readable {
  return addAbortSignal(signal, process.stdin);
}

async function readStdin(signal: AbortSignal): Promise<string> {
  const bytes = await readBody(stdinUntil(signal), STDIN_BYTES_MAX);
  if (bytes === undefined)
    throw usageError(`Cannot read more than ${STDIN_BYTES_MAX} bytes from standard input`);
  return textOf(bytes, 'standard input');
}
