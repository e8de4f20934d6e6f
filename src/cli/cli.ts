import { exactDurationText, type Payload, shellWord } from '../lib/index.ts';
import type { HandlerResponseOf, KnownName, RequestOf, ResponseOf } from '../lib/wire/index.ts';
import { callEitherKv } from './errors/kv-refusals.ts';
import { usageError } from './errors/usage.ts';
import { Options } from './input/options.ts';
import type { ApiClient, CliIo } from './io.ts';
import {
  everyFormat,
  type Format,
  formats,
  type Render,
  rendererOf,
  type View,
} from './output/document.ts';
import { renderKeyValues, safeForTerminal } from './output/table.ts';
import { timeText } from './output/times.ts';
import { ApprovalRequests } from './requests/approval-requests.ts';
import { resolveTarget } from './requests/target.ts';

/**
 * Timeout of calls that create keys or return secrets once. A slow HSM needs a minute for a key, one that does not
 * answer delays the others, and after a timeout the shares would be lost. Nodes allow no longer timeout.
 */
const KEYS_MS = 120_000;

/** The environment and the flags with which a command of either command line was called. */
export interface Invocation<Name extends string = string> {
  readonly io: CliIo;
  readonly options: Options<Name>;
}

/** The options, client and output of one run of a command of `strongroom`. */
export class Cli implements Invocation, AsyncDisposable {
  readonly io: CliIo;
  readonly options: Options;
  readonly format: Format;
  readonly approvals: ApprovalRequests;
  readonly #render: Render;
  #client: Promise<ApiClient> | undefined;
  /** The namespace of this object's calls, if it differs from the one on the command line. */
  #namespace: string | undefined;

  private constructor(
    io: CliIo,
    options: Options,
    format: Format,
    render: Render,
    approvals = new ApprovalRequests(options.text('reason')),
  ) {
    this.approvals = approvals;
    this.io = io;
    this.options = options;
    this.format = format;
    this.#render = render;
  }

  /** @throws StrongroomError `cli.usage` if the environment names an unknown format. */
  static async open(
    { io, options }: Invocation,
    also: { readonly csv?: true; readonly variables?: true },
  ): Promise<Cli> {
    const requested = io.env['STRONGROOM_FORMAT'] ?? '';
    if (requested !== '' && !formats.some((candidate) => candidate === requested)) {
      throw usageError(
        `Invalid STRONGROOM_FORMAT ${JSON.stringify(requested)}: use one of ${formats.join(', ')}`,
      );
    }
    const format = formatOf(io, options);
    const isSupported = format === 'csv' ? also.csv : also.variables;
    if (!formats.some((usual) => usual === format) && isSupported !== true)
      throw usageError(
        `This command does not support the format ${format}: use one of ${formats.join(', ')}`,
      );
    return new Cli(io, options, format, await rendererOf(format));
  }

  /** Returns the API client. It connects on first use, so that a usage error never waits for the network. */
  client(): Promise<ApiClient> {
    this.#client ??= this.io.connect(resolveTarget(this.io, this.options));
    return this.#client;
  }

  /** Makes calls in a namespace directly inside this one, over the same connection. */
  inside(name: string): Cli {
    return this.at([this.namespace, name].filter((segment) => segment !== '').join('/'));
  }

  /** Makes calls in the namespace with this path from the root, over the same connection. */
  at(namespace: string): Cli {
    const other = new Cli(this.io, this.options, this.format, this.#render, this.approvals);
    other.#client = this.client();
    other.#namespace = namespace;
    return other;
  }

  /** The namespace of the command's calls. "" is the root namespace. */
  get namespace(): string {
    return this.#namespace ?? resolveTarget(this.io, this.options).namespace;
  }

  /** Runs an operation. @param assumed the response that `--show-policy` uses instead of calling the cluster. */
  async call<Name extends string>(
    operation: Name & KnownName<Name>,
    request: RequestOf<Name>,
    assumed?: HandlerResponseOf<Name>,
  ): Promise<ResponseOf<Name>> {
    const call = this.approvals.callOf(await this.client());
    const options = {
      signal: this.io.signal,
      ...(assumed === undefined ? {} : { assumed }),
      ...(this.#namespace === undefined ? {} : { namespace: this.#namespace }),
    };
    return callEitherKv((name, payload) => call(name, payload, options), operation, request);
  }

  /** Runs an operation that creates keys, with a longer timeout unless the user has set one. */
  async makeKeys<Name extends string>(
    operation: Name & KnownName<Name>,
    request: RequestOf<Name>,
  ): Promise<ResponseOf<Name>> {
    const { io, options } = this;
    const hasTimeout = options.has('timeout') || (io.env['STRONGROOM_TIMEOUT'] ?? '') !== '';
    const client = await this.client();
    const timeout = hasTimeout ? {} : { timeoutMs: KEYS_MS };
    return this.approvals.callOf(client)(operation, request, { signal: io.signal, ...timeout });
  }

  /** A command that the user can run next, in the same namespace. */
  commandLine(...words: readonly string[]): string {
    const flags = this.options.has('namespace') ? ['--namespace', this.namespace] : [];
    return safeForTerminal(
      ['strongroom', ...flags, ...words].map((word) => shellWord(word)).join(' '),
    );
  }

  print(view: View): void {
    this.io.out(this.#render(view));
  }

  /** Prints a response as it is, or as a table of its fields. */
  printResponse(response: Payload, fields: Payload = readableFields(response)): void {
    this.print({ document: response, table: () => renderKeyValues(fields) });
  }

  /** Prints a sentence, or the response itself in formats for programs. */
  printDone(sentence: string, document: Payload): void {
    this.print({ document, table: () => `${sentence}\n` });
  }

  /** Prints the warnings of a response to standard error. Formats for programs include them already. */
  warn({ warnings }: { readonly warnings?: readonly string[] | null }, about?: string): void {
    for (const warning of warnings ?? []) {
      this.io.err(
        `Warning: ${safeForTerminal(about === undefined ? warning : `${about}: ${warning}`)}\n`,
      );
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const client = await this.#client?.catch(() => undefined);
    await client?.[Symbol.asyncDispose]();
  }
}

export function formatOf(io: CliIo, options: Options): Format {
  const requested = options.text('format') ?? io.env['STRONGROOM_FORMAT'];
  return everyFormat.find((candidate) => candidate === requested) ?? 'table';
}

/**
 * Formats the fields of a response for a table: times as dates, durations with units. Warnings are printed separately.
 */
function readableFields(response: Payload): Payload {
  const { warnings: _, ...fields } = response;
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => {
      if (typeof value !== 'number' || !name.endsWith('Ms')) return [name, value];
      const isMoment = name.endsWith('AtMs');
      return [name.slice(0, -'Ms'.length), isMoment ? timeText(value) : exactDurationText(value)];
    }),
  );
}
