import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtemp, realpath } from 'node:fs/promises';
import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from 'node:http2';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { createServiceCertificate } from '../../../formats/x509/index.ts';
import { deferred, RequestPace, StrongroomError, systemClock } from '../../../lib/index.ts';
import { pluginError, type VaultCore } from '../../../vault/index.ts';
import { nameOf, type Registered } from '../catalogue.ts';
import type { PluginSettings } from '../plugin-settings.ts';
import { launch, PluginFault, verifiedProgram } from './program.ts';
import { type Codec, framed, MESSAGE_BYTES_MAX, type Received, unframed, wire } from './wire.ts';

const START_MS = 20_000;
const HANDSHAKE_BYTES_MAX = 8192;
const CALLS_MAX = 128;
/** A plug-in is restarted after this many calls in a row got no response. */
const TIMEOUTS_MAX = 3;
/** A plug-in that prints more has to wait, so it can't keep the node busy or fill its log. */
const OUTPUT_KIB_PER_SECOND = 256;
/** Longer than a process runs. The key exists only for this one process. */
const CERTIFICATE_DAYS = 3650;
const TEXT_MAX = 2048;
const HEALTH = '/grpc.health.v1.Health/Check';

export interface ProcessDeps extends Pick<VaultCore, 'clock' | 'random' | 'log'> {
  readonly settings: PluginSettings;
  readonly isSandboxed: boolean;
}

/** The certificates of both sides. Each trusts only the other's. */
interface MutualTls {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

/** One running plug-in, and the gRPC connection to it. */
export class PluginProcess {
  /** The folder for the sockets of both sides. */
  readonly sockets: string;
  readonly #plugin: Registered;
  readonly #deps: ProcessDeps;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #ended = deferred<string>();
  readonly #output: RequestPace;
  #session: ClientHttp2Session | undefined;
  #tls: MutualTls | undefined;
  #whyEnded: string | undefined;
  #calls = 0;
  #timeouts = 0;

  /** Verifies a plug-in's file, starts it and connects to it. @throws PluginFault */
  static async start(plugin: Registered, deps: ProcessDeps): Promise<PluginProcess> {
    const { settings, random } = deps;
    const program = await verifiedProgram(settings, plugin);
    const { certificatePem, privateKeyPem } = await createServiceCertificate({
      names: ['localhost'],
      days: CERTIFICATE_DAYS,
      isClientToo: true,
      // The plug-in and TLS check it by the system's time, which the node's clock may doubt.
      clock: systemClock,
      random,
    });
    const sockets = await mkdtemp(join(await realpath(tmpdir()), 'sr-plugin-'));
    const readable = deps.isSandboxed ? settings.readable : undefined;
    const child = launch({ plugin, path: program.path, sockets, certificatePem, readable });
    const started = new PluginProcess(plugin, deps, child, sockets);
    try {
      const line = await started.#handshake();
      // A file that was replaced after it was read must get no secret.
      await program.requireUnchanged();
      started.#connect(line, { cert: certificatePem, key: privateKeyPem });
      return started;
    } catch (error) {
      started.kill('it could not start');
      throw error;
    }
  }

  private constructor(
    plugin: Registered,
    deps: ProcessDeps,
    child: ChildProcessWithoutNullStreams,
    sockets: string,
  ) {
    this.#plugin = plugin;
    this.#deps = deps;
    this.#child = child;
    this.sockets = sockets;
    const pace = { perSecondMax: OUTPUT_KIB_PER_SECOND, savedMs: 4000 };
    this.#output = new RequestPace(pace, deps.clock);
    child.on('error', () => this.kill('/bin/sh could not start it'));
    child.on('exit', (status, signal) =>
      this.kill(`it ended with ${signal ?? `status ${status}`}`),
    );
    child.stdin?.on('error', () => {});
    if (child.stderr) this.#drain(child.stderr);
  }

  /** Resolves with the reason once the process was killed or has ended. */
  get ended(): Promise<string> {
    return this.#ended.promise;
  }

  get isRunning(): boolean {
    return this.#whyEnded === undefined;
  }

  get tls(): MutualTls | undefined {
    return this.#tls;
  }

  /** Lets the watchdog kill the process, and everything that it has started. */
  kill(why: string): void {
    if (this.#whyEnded !== undefined) return;
    this.#whyEnded = why;
    this.#child.stdin?.destroy();
    this.#child.kill('SIGKILL');
    // The watchdog is in the process group, so it is stopped if the group was.
    if (this.#child.pid !== undefined) continueGroup(this.#child.pid);
    this.#session?.destroy();
    this.#ended.resolve(why);
  }

  /** Logs a text of the plug-in if the operator wants that. It may contain secrets. */
  note(text: string): void {
    const { settings, log } = this.#deps;
    if (settings.log) log.info({ plugin: nameOf(this.#plugin), text }, 'Output of a plug-in');
  }

  /**
   * Calls a method. A caller can't cancel it, because the response may name something that needs a lease.
   * @throws StrongroomError `plugin.refused` for an error status; `plugin.failed` if the outcome is unknown;
   *   `plugin.unavailable` and `request.overloaded` if nothing was sent.
   */
  async call<Request, Response>(
    method: string,
    [requestType, responseType]: readonly [Codec<Request>, Codec<Response>],
    request: NoInfer<Request>,
  ): Promise<Received<Response>> {
    if (this.#calls >= CALLS_MAX && method !== HEALTH)
      throw new StrongroomError(
        'request.overloaded',
        `Plug-in "${nameOf(this.#plugin)}" is busy with ${CALLS_MAX} requests; retry with backoff`,
      );
    this.#calls++;
    try {
      const frame = await this.#exchange(method, framed(requestType, request));
      return unframed(responseType, frame);
    } catch (error) {
      throw error instanceof StrongroomError ? error : this.#failed('its response is malformed');
    } finally {
      this.#calls--;
    }
  }

  /** Opens a stream that lasts as long as the process, and drains what the plug-in sends on it. */
  openStream(method: string, first: Buffer, { isOnly }: { readonly isOnly: boolean }): void {
    const stream = this.#request(method);
    if (isOnly) stream.end(first);
    else stream.write(first);
    this.#drain(stream);
  }

  /** Kills the process if it doesn't answer at all. Pings of HTTP/2 can't be used, because gRPC limits them. */
  async ping(): Promise<void> {
    await this.call(HEALTH, [wire.Text, wire.Nothing], { value: 'plugin' }).catch(() => {});
  }

  #request(method: string) {
    const session = this.#session;
    if (session === undefined || session.closed || session.destroyed)
      throw unavailable(this.#plugin, this.#whyEnded ?? 'it closed its connection');
    const stream = session.request({
      ':method': 'POST',
      ':path': method,
      'content-type': 'application/grpc',
      te: 'trailers',
      // A plug-in that can serve many mounts needs a name for each. Here it serves one.
      multiplex_id: 'only',
    });
    return stream.on('error', () => {});
  }

  #exchange(method: string, frame: Buffer): Promise<Buffer> {
    const { clock, settings } = this.#deps;
    return new Promise((resolve, reject) => {
      const stream = this.#request(method);
      const pieces: Buffer[] = [];
      let bytes = 0;
      let status: IncomingHttpHeaders = {};
      const giveUp = (why: string) => {
        reject(this.#failed(why));
        stream.destroy();
      };
      const limit = clock.after(settings.timeoutMs, () => {
        giveUp(`it did not respond within ${settings.timeoutMs} ms`);
        if (method === HEALTH || ++this.#timeouts >= TIMEOUTS_MAX) this.kill('it did not respond');
      });
      // An error without a message has its status in the headers.
      stream.on('response', (headers) => (status = headers));
      stream.on('trailers', (trailers: IncomingHttpHeaders) => (status = trailers));
      stream.on('data', (piece: Buffer) => {
        bytes += piece.length;
        if (bytes <= MESSAGE_BYTES_MAX) pieces.push(piece);
        else giveUp(`its response has more than ${MESSAGE_BYTES_MAX} bytes`);
      });
      stream.on('close', () => {
        limit.cancel();
        if (status['grpc-status'] === undefined)
          return reject(this.#failed('it ended during the request'));
        if (method !== HEALTH) this.#timeouts = 0;
        if (status['grpc-status'] === '0') resolve(Buffer.concat(pieces));
        else reject(this.error('plugin.refused', percentDecoded(String(status['grpc-message']))));
      });
      stream.end(frame);
    });
  }

  /** An error with the plug-in's own text, which only the caller may see. */
  error(code: string, text: string, details: StrongroomError['details'] = {}): StrongroomError {
    const short = text.slice(0, TEXT_MAX);
    this.note(short);
    return pluginError(code, short, { details });
  }

  #failed(why: string): StrongroomError {
    const what = `Plug-in "${nameOf(this.#plugin)}" failed, and may have done what was requested`;
    return pluginError('plugin.failed', `${what}: ${why}`, { details: { outage: why } });
  }

  /** Reads the line with which a plug-in says where it listens. */
  #handshake(): Promise<string> {
    const { stdout } = this.#child;
    return new Promise((resolve, reject) => {
      const limit = this.#deps.clock.after(START_MS, () => this.kill('it did not start in time'));
      let text = '';
      const read = (piece: Buffer) => {
        text += piece.toString('latin1');
        if (!text.includes('\n') && text.length < HANDSHAKE_BYTES_MAX) return;
        limit.cancel();
        stdout.off('data', read);
        this.#drain(stdout);
        resolve(text.split('\n', 1)[0] ?? '');
      };
      stdout?.on('data', read);
      void this.ended.then((why) => {
        limit.cancel();
        reject(new PluginFault(`${why} before its handshake: ${WRONG_PROGRAM}`));
      });
    });
  }

  #connect(line: string, own: Omit<MutualTls, 'ca'>): void {
    const [core, version, network, path = '', protocol, certificate = ''] = line.split('|');
    const versions = this.#plugin.kind === 'database' ? ['5', '6'] : ['5'];
    const isKnown = core === '1' && network === 'unix' && protocol === 'grpc';
    if (!isKnown || !versions.includes(version ?? '') || dirname(path) !== this.sockets)
      throw new PluginFault(`its handshake is not supported: ${WRONG_PROGRAM}`);
    // A plug-in without a certificate would work without TLS.
    const tls = { ...own, ca: pemOf(certificate) };
    const createConnection = () =>
      connectTls({ ...tls, path, servername: 'localhost', ALPNProtocols: ['h2'] });
    this.#tls = tls;
    this.#session = connect('https://localhost', { createConnection });
    // The exit of a process that has crashed is reported a little later, and says more.
    const lost = () => this.#deps.clock.after(100, () => this.kill('its connection was lost'));
    this.#session.on('error', () => {}).on('close', lost);
    this.openStream('/plugin.GRPCStdio/StreamStdio', framed(wire.Nothing, {}), { isOnly: true });
  }

  /** Reads output at a limited pace. Without a reader, a plug-in would block when it prints. */
  #drain(output: Readable): void {
    const read = async () => {
      for await (const piece of output as AsyncIterable<Buffer>) {
        this.note(piece.toString());
        for (let kib = piece.length >> 10; kib >= 0 && this.isRunning; kib--)
          await this.#output.turn();
      }
    };
    read().catch(() => {});
  }
}

const WRONG_PROGRAM =
  'is it built for this machine, with an SDK of Vault 1.12 or later, and registered with the right type?';

/** The error for a request that wasn't sent. */
export function unavailable(plugin: Parameters<typeof nameOf>[0], why: string): StrongroomError {
  const message = `Plug-in "${nameOf(plugin)}" is not running: ${why}`;
  return pluginError('plugin.unavailable', message, { details: { outage: why } });
}

function continueGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGCONT');
  } catch {
    // The group has ended already.
  }
}

function pemOf(base64: string): string {
  try {
    return new X509Certificate(Buffer.from(base64, 'base64')).toString();
  } catch {
    throw new PluginFault('it offers no certificate for mutual TLS');
  }
}

function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
