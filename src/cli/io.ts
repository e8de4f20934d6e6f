import type { Consistency, RestoreOptions, WatchBatch, WatchOptions } from '../client/index.ts';
import { type Payload, type TrustedCa } from '../lib/index.ts';
import type { CallOperation } from '../lib/wire/index.ts';

/** The cluster that a command connects to, and the credentials. */
export interface Target {
  /** `host:port` of one or more nodes. */
  readonly addresses: readonly string[];
  /** The cluster's CA. Undefined: the system's trust store. */
  readonly ca: TrustedCa | undefined;
  /** The name to ask for in TLS, if it isn't the host. */
  readonly serverName?: string | undefined;
  readonly insecurePlaintext: boolean;
  readonly token: string | undefined;
  readonly namespace: string;
  readonly region: string | undefined;
  /** Undefined: the operator's setting. */
  readonly consistency?: Consistency | undefined;
  /** The name of the program that runs the command, such as "billing". */
  readonly consumer?: string | undefined;
  readonly deadlineMs: number;
  /** The TLS client certificate for HTTP, as PEM. */
  readonly client?: { readonly certificate: string; readonly privateKey: string };
}

export interface CallOptions {
  /** The token of this call, instead of the target's. "" sends none. */
  readonly token?: string;
  /** The namespace of this call, instead of the target's. */
  readonly namespace?: string;
  readonly consistency?: Consistency | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs?: number | undefined;
  /** The response that `--show-policy` pretends to get, for a call whose result a later call needs. */
  readonly assumed?: Payload;
}

/** A request of the HTTP API. Its path is the one that policies use. */
export interface PathRequest {
  readonly method: 'GET' | 'LIST' | 'PUT' | 'PATCH' | 'DELETE';
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  /** The request's body, as JSON text. */
  readonly body?: string;
  /** The reason for the request, if others have to approve it. */
  readonly reason?: string;
  /** The vault stores the response for this long, and returns a token that reads it once. */
  readonly wrapTtlMs?: number;
}

/** The part of the API client that the command line uses. */
export interface ApiClient extends AsyncDisposable {
  readonly call: CallOperation<[options?: CallOptions]>;
  watch(
    request: { readonly mount: string; readonly path: string; readonly afterRevision: number },
    signal: AbortSignal,
    options: WatchOptions,
  ): AsyncIterable<WatchBatch>;
  saveSnapshot(signal: AbortSignal): AsyncIterable<Uint8Array>;
  /** Restores a snapshot. @returns the revision after the restore. */
  restoreSnapshot(
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    options: RestoreOptions,
  ): Promise<number>;
}

/** The environment of a command. It is passed in, so that tests need no process. */
export interface CliIo {
  out(text: string): void;
  /** Writes bytes to standard output unchanged. @throws StrongroomError `cli.file-unwritable` */
  outBytes(chunk: Uint8Array): Promise<void>;
  err(text: string): void;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The user's home folder as an absolute path. Undefined if they have none. */
  readonly homeDir: string | undefined;
  /** Whether standard output is a terminal. */
  readonly isTerminal: boolean;
  readonly columns: () => number;
  /** Reads all of standard input, up to a limit. */
  readStdin(): Promise<string>;
  readStdinBytes(): AsyncIterable<Uint8Array>;
  /** Asks at the terminal without showing what is typed. Undefined without a terminal. */
  askHidden(question: string): Promise<string | undefined>;
  /** Asks at the terminal for a hidden text, which can have several lines if it is pasted. */
  askHiddenText(question: string): Promise<string | undefined>;
  /**
   * Asks at the terminal. Undefined without one.
   * @param more called after each line. It returns the question for the next line, or undefined after the last one.
   *   Pasted lines are read one by one.
   * @returns the last line.
   */
  ask(question: string, more?: (line: string) => string | undefined): Promise<string | undefined>;
  connect(target: Target): Promise<ApiClient>;
  /** Sends a request of the HTTP API. @returns the body of the response. @throws StrongroomError */
  request(target: Target, request: PathRequest): Promise<string>;
  /** Fires at Ctrl-C or SIGTERM. */
  readonly signal: AbortSignal;
  nowMs(): number;
}
