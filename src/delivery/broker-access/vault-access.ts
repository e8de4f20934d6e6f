import { type Login, likelyLogin, type SecretCopies } from '../../client/index.ts';
import type {
  BrokerAccess,
  BrokeredRequest,
  BrokeredService,
  SecretFields,
  UseOptions,
} from '../../formats/broker-rules/index.ts';
import {
  type Clock,
  type Consistency,
  hasCode,
  type Payload,
  StrongroomError,
  systemClock,
  type Timer,
} from '../../lib/index.ts';
import type { ResponseOf } from '../../lib/wire/index.ts';
import type { AccessCall } from './access-call.ts';
import { ApprovedUses } from './approved-uses.ts';

export interface VaultAccessDeps {
  /** Sends requests with the token of the program, so its rights decide. */
  readonly call: AccessCall;
  /** Reads the credentials, with the broker's own token. */
  readonly copies: Pick<SecretCopies, 'get' | 'login'>;
  /** Restricts the program to these services. Default: all that it may use. */
  readonly only?: readonly string[] | undefined;
  readonly clock?: Clock;
}

/** The staleness limit for checks, so that a revoked right also ends soon at a node that lags behind. */
const FRESH: Consistency = { kind: 'bounded', stalenessMs: 500 };
/** How long the list of services is cached. It only maps hosts to services; the vault checks each request itself. */
const LIST_MS = 1_000;
const LOOK_MS = 500;
/** Open connections end if the vault confirms no rights for this long. The election of a leader takes less. */
const UNCONFIRMED_MS = 10_000;
const REPORT_MS = 200;
/** The name reported as the secrets' reader, so that the inventory doesn't list them as unused. */
const CONSUMER = 'broker';
const RESULTS_MAX = 1_000;
/** Limit for results that wait to be reported while the vault is unavailable. Later ones are dropped. */
const WAITING_MAX = 10_000;
/** A blocked host is reported once in this time, because programs retry. Only so many hosts are. */
const BLOCKED_MS = 60_000;
const BLOCKED_HOSTS_MAX = 100;

type Usable = ResponseOf<'broker.listUsable'>['services'][number];

/** The access of one program, as the vault decides it. */
export class VaultAccess implements BrokerAccess, AsyncDisposable {
  readonly #deps: VaultAccessDeps;
  readonly #clock: Clock;
  readonly #approved: ApprovedUses;
  readonly #fields = new WeakMap<object, SecretFields>();
  #listed: { readonly atMs: number; readonly services: readonly Usable[] } | undefined;
  #listing: Promise<readonly Usable[]> | undefined;
  readonly #results: { readonly useId: string; readonly status: number }[] = [];
  #reporting: Timer | undefined;
  readonly #connections = new Set<{
    readonly service: string | undefined;
    readonly ended: () => void;
  }>();
  readonly #listeners = new Set<(text: string) => void>();
  #blocked = { untilMs: 0, hosts: new Set<string>() };
  readonly #blockReports = new Set<Promise<unknown>>();
  #checkTimer: Timer | undefined;
  #unconfirmed: Timer | undefined;
  /** The types of engines, by the paths of credentials. */
  readonly #engines = new Map<string, string>();

  constructor(deps: VaultAccessDeps) {
    this.#deps = deps;
    this.#clock = deps.clock ?? systemClock;
    this.#approved = new ApprovedUses(deps.call, this.#clock, (text) => this.#notify(text));
  }

  /** Whether connections are open that end with the program's rights. */
  get isInUse(): boolean {
    return this.#connections.size > 0;
  }

  async services(): Promise<readonly BrokeredService[]> {
    // The messages have the same fields, and the vault has checked their values.
    return (await this.#usable()) as readonly BrokeredService[];
  }

  /** The names of services whose credentials the program could also read. */
  async readable(): Promise<readonly string[]> {
    return (await this.#usable()).flatMap(({ name, readable }) => (readable ? [name] : []));
  }

  async use(
    request: BrokeredRequest,
    signal: AbortSignal,
    options: UseOptions = {},
  ): Promise<string> {
    try {
      const callOptions = { consistency: FRESH, signal };
      return (await this.#deps.call('broker.use', request, callOptions)).useId;
    } catch (error) {
      if (!hasCode(error, 'auth.approval-needed')) throw error;
      const service = (await this.services()).find(({ name }) => name === request.service);
      return await this.#approved.wait(request, service?.rules ?? [], signal, options);
    }
  }

  async fieldsOf(_: string, secret: string): Promise<SecretFields> {
    const { copies } = this.#deps;
    const path = secret.replace(/#[^#]*$/, '');
    const engine = await this.#loginEngine(path);
    if (engine !== undefined) {
      const login = await copies.login(path);
      return engine === 'awscredentials' ? awsFields(login) : { ...login };
    }
    const at = path.indexOf('/');
    const { data } = await copies.get(path.slice(at + 1), {
      mount: path.slice(0, at),
      consumer: CONSUMER,
    });
    if (data === undefined)
      throw new StrongroomError(
        'request.invalid',
        `The secret ${path} is deleted or was never set`,
      );
    const known = this.#fields.get(data);
    if (known !== undefined) return known;
    const fields = secretFieldsOf(data);
    this.#fields.set(data, fields);
    return fields;
  }

  finished(useId: string, status: number): void {
    if (this.#results.length >= WAITING_MAX) return;
    this.#results.push({ useId, status });
    this.#reporting ??= this.#clock.after(REPORT_MS, () => void this.#report());
  }

  blocked(host: string): void {
    const nowMs = this.#clock.wallMs();
    if (nowMs >= this.#blocked.untilMs)
      this.#blocked = { untilMs: nowMs + BLOCKED_MS, hosts: new Set() };
    const { hosts } = this.#blocked;
    if (hosts.has(host) || hosts.size >= BLOCKED_HOSTS_MAX) return;
    hosts.add(host);
    this.#notify(
      `Blocked ${host}, because no service has this host. To allow it: --allow-host ${host}`,
    );
    const report: Promise<unknown> = this.#deps
      .call('broker.reportBlocked', { host })
      // The host is blocked anyway, also if the vault is unreachable.
      .catch(() => {})
      .finally(() => this.#blockReports.delete(report));
    this.#blockReports.add(report);
  }

  onNotice(listener: (text: string) => void): Disposable {
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) };
  }

  onEnded(service: string | undefined, ended: () => void): Disposable {
    const connection = { service, ended };
    this.#connections.add(connection);
    this.#checkSoon();
    return { [Symbol.dispose]: () => void this.#connections.delete(connection) };
  }

  /** Closes the program's connections, because nothing would check them any more, and reports the last results. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#checkTimer?.cancel();
    this.#cancelDeadline();
    this.#endAllBut(undefined);
    this.#reporting?.cancel();
    await Promise.all([this.#report(), ...this.#blockReports]);
  }

  #notify(text: string): void {
    for (const listener of this.#listeners) listener(text);
  }

  /**
   * The type of the engine that issues the login, or undefined for a secret. Secrets can have paths like those of
   * logins, such as "secret/team/creds/github".
   */
  async #loginEngine(path: string): Promise<string | undefined> {
    if (likelyLogin(path) === undefined) return undefined;
    const type =
      this.#engines.get(path) ?? (await this.#deps.call('namespace.findMount', { path })).type;
    this.#engines.set(path, type);
    return type === 'kv' || type === 'kv1' ? undefined : type;
  }

  #usable(): Promise<readonly Usable[]> | readonly Usable[] {
    const listed = this.#listed;
    if (listed !== undefined && this.#clock.wallMs() - listed.atMs < LIST_MS)
      return listed.services;
    this.#listing ??= this.#list().finally(() => {
      this.#listing = undefined;
    });
    return this.#listing;
  }

  async #list(): Promise<readonly Usable[]> {
    const atMs = this.#clock.wallMs();
    const { call, only } = this.#deps;
    const services: Usable[] = [];
    for (let after = '', more = true; more; ) {
      const page = await call('broker.listUsable', { after }, { consistency: FRESH });
      services.push(...page.services);
      after = page.services.at(-1)?.name ?? '';
      more = page.more && after !== '';
    }
    const wanted = services.filter(({ name }) => only === undefined || only.includes(name));
    const before = this.#listed?.services;
    const isSame = JSON.stringify(before) === JSON.stringify(wanted);
    this.#listed = { atMs, services: isSame && before !== undefined ? before : wanted };
    return this.#listed.services;
  }

  /** Reports the results of requests to the vault. Never rejects. */
  async #report(): Promise<void> {
    this.#reporting = undefined;
    while (this.#results.length > 0) {
      const results = this.#results.splice(0, RESULTS_MAX);
      try {
        await this.#deps.call('broker.finish', { results });
      } catch {
        // The report is dropped, because a program without access can't send one. The request is already audited.
        return;
      }
    }
  }

  #checkSoon(): void {
    if (this.#connections.size === 0) {
      this.#cancelDeadline();
      return;
    }
    this.#checkTimer ??= this.#clock.after(LOOK_MS, () => void this.#check());
  }

  /** Closes connections to services that the program may no longer use, also if the vault doesn't answer. */
  async #check(): Promise<void> {
    this.#unconfirmed ??= this.#clock.after(UNCONFIRMED_MS, () => {
      this.#unconfirmed = undefined;
      this.#endAllBut(undefined);
    });
    try {
      this.#endAllBut(new Set((await this.#list()).map(({ name }) => name)));
      this.#cancelDeadline();
    } catch (error) {
      if (error instanceof StrongroomError && error.traits.retry === 'never')
        this.#endAllBut(undefined);
    }
    this.#checkTimer = undefined;
    this.#checkSoon();
  }

  #cancelDeadline(): void {
    this.#unconfirmed?.cancel();
    this.#unconfirmed = undefined;
  }

  /** @param services undefined if the program has no access at all, which also ends connections to other hosts. */
  #endAllBut(services: ReadonlySet<string> | undefined): void {
    for (const connection of this.#connections) {
      const { service } = connection;
      if (services !== undefined && (service === undefined || services.has(service))) continue;
      this.#connections.delete(connection);
      connection.ended();
    }
  }
}

/** The fields of a stored secret as texts. */
export function secretFieldsOf(data: Payload): SecretFields {
  return Object.fromEntries(
    Object.entries(data).map(([name, value]) => [
      name,
      typeof value === 'string' ? value : JSON.stringify(value),
    ]),
  );
}

/** Converts credentials of the AWS engine to the fields that a stored key has. */
function awsFields({ username, password, sessionToken }: Login): SecretFields {
  return {
    access_key: username,
    secret_key: password,
    ...(sessionToken === undefined ? {} : { security_token: sessionToken }),
  };
}
