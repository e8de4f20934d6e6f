import { addressOf } from '../components/address.ts';
import { call, mayAt } from '../components/call.ts';

export const PASSWORD_CHARACTERS_MIN = 12;
/** How long somebody can open the link with which they choose a password. */
export const INVITED_MS = 3 * 86_400_000;

/** The content of a link. Those of earlier releases have only `user` and `password`. */
export interface Invitation {
  readonly user: string;
  readonly password: string;
  /** Whether the password is the temporary one of a reset, instead of the user's first. */
  readonly isReset?: boolean;
  /** New keys for the second factors that the user needs and lacks. */
  readonly factorUrls?: readonly string[];
}

export type Invited = Awaited<ReturnType<typeof invite>>;

/** Returns a link with which somebody chooses a password, once. It contains only what the issuer's own rights create. */
export async function invite(
  login: { readonly mount: string; readonly user: string },
  entityId: string,
  firstPassword?: string,
) {
  const { mount, user } = login;
  // Somebody who may only create users passes on the first password.
  const isReset =
    firstPassword === undefined ||
    (await mayAt(`auth/${mount}/users/${user.toLowerCase()}/password`, 'update'));
  const password = firstPassword ?? randomPassword();
  if (isReset) await call('userpass.startReset', { mount, user, password });
  const factorUrls: string[] = [];
  const findMissing = async () =>
    (await factorsOf(entityId)).find(({ isNeeded, hasKey }) => isNeeded && !hasKey);
  // One key may meet several rules, so they are checked again after each.
  let missing = await findMissing();
  while (missing && (await mayAt('identity/mfa/method/totp/admin-generate', 'update'))) {
    factorUrls.push((await call('mfa.adminGenerate', { methodId: missing.id, entityId })).url);
    missing = await findMissing();
  }
  const body = JSON.stringify({ user, password, isReset, factorUrls } satisfies Invitation);
  const { token } = await call('wrapping.wrap', {
    body,
    ttlMs: INVITED_MS,
    path: 'console/welcome',
  });
  const link = new URL(addressOf('welcome', '', { method: mount }), location.href);
  // Browsers don't send the fragment to the server, and the page removes it from the address at once.
  link.hash = token;
  const hasFactor = (await factorsOf(entityId)).some(({ hasKey }) => hasKey);
  return {
    hasFactor,
    href: link.href,
    enrols: factorUrls.length > 0,
    lacksFactor: missing !== undefined,
  };
}

/** The second factors of a person; none if the user may not see them. */
export async function factorsOf(id: string) {
  const mayRead = await mayAt(`identity/entity/id/${id}`, 'read');
  return mayRead ? (await call('mfa.listOfEntity', { id })).methods : [];
}

export function randomPassword(): string {
  return btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(24))));
}
