import type { Login } from './account-server.ts';

/**
 * An account whose password the vault changes. New credentials are stored before the server receives them, so that the
 * next leader knows every password that may be valid.
 */
export interface RotatingAccount {
  /** The credentials that readers get. The password is "" until the first change. */
  readonly login: Login;
  /** When the password was last rotated; 0: never. */
  readonly rotatedAtMs: number;
  /** When the next change is planned; 0: only on request. */
  readonly dueAtMs: number;
  /** The new credentials of a change that has begun and whose outcome is unknown. */
  readonly next?: Login;
  /** The previous credentials, which stay valid until `untilMs` if the server supports two passwords. */
  readonly former?: Login & { readonly untilMs: number };
  /** If two accounts alternate: the credentials of the other one, which stay valid until it is changed. */
  readonly other?: Login;
  /** Credentials from another state of the vault, which the server may have instead. */
  readonly candidates?: readonly Login[];
  /** Set until the server has decided between `login` and the candidates. */
  readonly isInDoubt?: true;
  /** The number of consecutive failed changes, and the reason for the last failure. */
  readonly failures?: number;
  readonly why?: string;
}

/** An account before its first rotation. @param password "" if it is unknown. */
export function firstAccount(username: string, password: string): RotatingAccount {
  return { login: { username, password }, rotatedAtMs: 0, dueAtMs: 0 };
}

/** When the background job must check an account whose settings have changed: at once if a rotation has begun. */
export function wakeOf(account: RotatingAccount): number {
  return account.next === undefined && !account.isInDoubt ? wakeAtMs(account) : 1;
}

/** Starts a rotation, with the pending password of an interrupted attempt or with a new one. */
export function begun(
  account: RotatingAccount,
  fresh: () => Login,
): RotatingAccount & { next: Login } {
  return { ...account, next: account.next ?? fresh() };
}

/** The account after the server has accepted the new password, and a login with it has succeeded. */
export function published(
  { next, login }: RotatingAccount & { readonly next: Login },
  times: {
    readonly nowMs: number;
    readonly dueAtMs: number;
    /** How long the previous password stays valid; 0 if the server has removed it already. */
    readonly formerUntilMs: number;
  },
): RotatingAccount {
  const { nowMs, dueAtMs, formerUntilMs } = times;
  const hasGracePeriod = formerUntilMs > 0 && login.password !== '';
  return {
    login: next,
    rotatedAtMs: nowMs,
    dueAtMs,
    ...(hasGracePeriod ? { former: { ...login, untilMs: formerUntilMs } } : {}),
    ...(next.username !== login.username && login.password !== '' ? { other: login } : {}),
  };
}

/**
 * The account after a failed change: the previous password is still valid. @param next stored if the server may have
 * accepted it.
 */
export function failed(
  before: RotatingAccount,
  why: string,
  next: Login | undefined,
): RotatingAccount {
  const { next: _, ...account } = before;
  return {
    ...account,
    ...(next === undefined ? {} : { next }),
    failures: (account.failures ?? 0) + 1,
    why,
  };
}

/** When the background job must check the account next. 0: never. */
export function wakeAtMs({ dueAtMs, former }: RotatingAccount): number {
  const times = [dueAtMs, former?.untilMs ?? 0].filter((timeMs) => timeMs > 0);
  return times.length === 0 ? 0 : Math.min(...times);
}

/** All passwords that the vault may send to the account's server. */
export function passwordsOf(account: Partial<RotatingAccount> = {}): readonly string[] {
  const { login, next, former, other, candidates = [] } = account;
  return [login, next, former, other, ...candidates].flatMap((one) => one?.password ?? []);
}
