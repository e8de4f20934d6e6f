import { enterNamespace, setUnsaved } from './address.ts';
import type { ResponseFields } from './messages.ts';
import { CallError, post } from './post.ts';
import { Store } from './store.ts';

/** Details of the session's token. The fields are "" or 0 if the token may not look itself up. */
export type Person = ResponseFields<'token.lookupSelf'>;

/** A login that needs a second factor: for each constraint, a code of any one of its methods. */
export type WaitingLogin = Pick<
  ResponseFields<'userpass.login'>,
  'mfaRequestId' | 'mfaConstraints'
>;
export type WantedFactor = WaitingLogin['mfaConstraints'][number];

/** The result of a login at another site. */
export type Visit = WaitingLogin | { readonly problem: string };

export type Session =
  | { readonly kind: 'asking' }
  | { readonly kind: 'failed'; readonly error: CallError }
  | { readonly kind: 'none'; readonly visit?: Visit }
  | {
      readonly kind: 'open';
      readonly person: Person;
      readonly by: 'login' | 'token';
      /** When the session ends, by this page's clock; undefined: never. */
      readonly endsAtMs: number | undefined;
    }
  /** The page stays open, and the user logs in on top of it. */
  | { readonly kind: 'ended'; readonly person: Person };

export const session = new Store<Session>({ kind: 'asking' });

interface SessionBody {
  readonly session: Person | null;
  readonly by: 'login' | 'token' | null;
  readonly visit: Visit | null;
}

/** Loads the current session, at the start and after each login or renewal. */
export async function loadSession({ isRenewal = false } = {}): Promise<void> {
  const previous = session.value;
  try {
    const { session: person, by, visit } = await post<SessionBody>('session', {});
    if (person === null) {
      // The user's input stays while they log in again.
      const isUsed = previous.kind === 'open' || previous.kind === 'ended';
      const nobody = { kind: 'none', ...(visit === null ? {} : { visit }) } as const;
      session.set(isUsed ? { kind: 'ended', person: previous.person } : nobody);
      return;
    }
    // Tabs share the cookie, so a renewal may find the login of another tab.
    const isNewLogin =
      previous.kind === 'ended' ||
      (isRenewal &&
        previous.kind === 'open' &&
        (previous.person.accessor !== person.accessor ||
          previous.person.entityId !== person.entityId));
    // Another user must not see the previous one's data.
    if (isNewLogin && !mayContinue(previous.person, person)) {
      // Unsaved input would let the user cancel the reload.
      setUnsaved(false);
      location.reload();
      return;
    }
    enterNamespace(person.namespace);
    const endsAtMs = person.expiresAtMs === 0 ? undefined : Date.now() + person.ttlMs;
    session.set({ kind: 'open', person, by: by ?? 'login', endsAtMs });
  } catch (error) {
    if (!(error instanceof CallError)) throw error;
    if (previous.kind === 'open') return;
    // The page still has the user's input, so the login form shows the error instead.
    if (previous.kind === 'ended') throw error;
    session.set({ kind: 'failed', error });
  }
}

/** Whether a login is by the same entity or token, with all its policies. Display names prove nothing: many tokens share one. */
function mayContinue(previous: Person, next: Person): boolean {
  const owner = previous.entityId || previous.accessor;
  const policiesOf = ({ policies, identityPolicies }: Person) => [...policies, ...identityPolicies];
  return (
    owner !== '' &&
    owner === (next.entityId || next.accessor) &&
    previous.namespace === next.namespace &&
    policiesOf(previous).every((policy) => policiesOf(next).includes(policy))
  );
}

export function endSession(): void {
  const { value } = session;
  if (value.kind === 'open') session.set({ kind: 'ended', person: value.person });
}

/** Resolves when the user has logged in again. */
export function whenOpen(): Promise<void> {
  return new Promise((resolve) => {
    const end = session.listen(({ kind }) => {
      if (kind !== 'open') return;
      end();
      resolve();
    });
  });
}
