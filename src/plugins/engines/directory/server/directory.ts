import type { Client, Entry } from 'ldapts';
import { dnKey } from '../../../../formats/ldap-names/index.ts';
import type { Random } from '../../../../lib/index.ts';
import { invalidRequest } from '../../../../lib/index.ts';
import {
  causeCodeOf,
  closedAccountCodes,
  connectDirectory,
  type ReachedDirectory,
  resultCodes,
  urlsOf,
} from '../../../../outbound/ldap/index.ts';
import type { LoginResponse } from '../../../account-rotation/index.ts';
import type { LdifRecord } from '../ldif/ldif.ts';
import { dnOfLogin, resetOwnPassword } from './active-directory.ts';
import { applyRecords } from './apply-records.ts';
import { failureOf } from './failures.ts';
import { addPassword, type PasswordForm, replacePassword } from './password-change.ts';

/** How the directory stores and names its accounts. */
export interface AccountForm extends PasswordForm {
  /** The entry that contains all accounts. */
  readonly userdn: string;
  /** The attribute with the account's name. */
  readonly userattr: string;
  /** The domain for names such as NAME@DOMAIN; "" for plain names. */
  readonly upndomain: string;
}

/** An account by its name, or by its distinguished name if that is configured. */
export interface AccountRef {
  readonly username: string;
  readonly dn: string;
}

/**
 * Matches Active Directory's own codes for a restricted account, such as `52f` for members of Protected Users. It
 * reports every refused login as a wrong password, but only `52e` and `525` mean that.
 */
const RESTRICTED = /\bdata (?!0*(?:52e|525)\b)[\da-f]+\b/i;

/**
 * A directory with accounts that the vault manages. Refusals are `account.refused`. Requests with an unknown result are
 * `account.server-unreachable`.
 */
export class Directory implements AsyncDisposable {
  readonly #settings: ReachedDirectory;
  readonly #form: AccountForm;
  readonly #random: Random;
  #client: Promise<Client> | undefined;
  /** The distinguished name of the vault's own account, after the first lookup. */
  #ownDn = '';

  constructor(settings: ReachedDirectory, form: AccountForm, random: Random) {
    this.#settings = settings;
    this.#form = form;
    this.#random = random;
  }

  /** Tests that the directory answers and accepts the vault's own account. */
  async check(signal: AbortSignal): Promise<void> {
    await this.#send('Cannot log in', signal, () => Promise.resolve());
  }

  /** Looks up an account's distinguished name. @throws StrongroomError `request.invalid` unless exactly one fits. */
  async find(account: AccountRef, signal: AbortSignal): Promise<string> {
    return await this.#send('Cannot look up the account', signal, (client) =>
      this.#find(client, account),
    );
  }

  /** Returns the first of some distinguished names whose entry exists. */
  async taken(dns: readonly string[], signal: AbortSignal): Promise<string | undefined> {
    return await this.#send('Cannot look up an entry', signal, async (client) => {
      for (const dn of dns) if (await isThere(client, dn)) return dn;
      return undefined;
    });
  }

  /**
   * Changes a password with a new connection, and then uses the same connection to log in with it.
   * @param isAdded the previous password stays valid, if the directory supports two.
   * @returns how the server answered the login; undefined if it did not.
   */
  async setPassword(
    account: AccountRef,
    password: string,
    isAdded: boolean,
    signal: AbortSignal,
  ): Promise<LoginResponse | undefined> {
    const what = 'Cannot change the password';
    let client: Client;
    try {
      client = await within(signal, connectDirectory(this.#settings, signal));
    } catch (error) {
      throw failureOf(what, error);
    }
    try {
      const dn = await within(signal, this.#changePassword(client, account, password, isAdded));
      return await within(signal, client.bind(dn, password)).then(() => 'accepted', responseOf);
    } catch (error) {
      throw failureOf(what, error);
    } finally {
      client.unbind().catch(() => {});
    }
  }

  /** Sets an account's password, and returns the account's distinguished name. */
  async #changePassword(
    client: Client,
    account: AccountRef,
    password: string,
    isAdded: boolean,
  ): Promise<string> {
    const { binddn, bindpass } = this.#settings;
    const own = await this.#own(client);
    const isOwn = account.username === binddn;
    const dn = (isOwn && own) || (await this.#find(client, account));
    // Rejects the vault's own account under another name, because changing its password here would lock the vault out.
    if (!isOwn && dnKey(dn) === dnKey(own))
      throw invalidRequest(
        `${JSON.stringify(account.username)} is the vault's own account: rotate-root changes its password`,
      );
    if (isOwn && this.#form.schema === 'ad') await resetOwnPassword(client, dn, password, bindpass);
    else if (isAdded) await addPassword(client, this.#form, dn, password, this.#random);
    else await replacePassword(client, this.#form, dn, password);
    return dn;
  }

  /** Tests a password by logging in once, over a new connection. */
  async tryLogin(
    account: AccountRef,
    password: string,
    signal: AbortSignal,
  ): Promise<LoginResponse> {
    // An empty password counts as refused, because directories would accept it as an anonymous login (RFC 4513 5.1.2).
    if (password === '') return 'refused';
    const binddn = account.dn || (await this.find(account, signal));
    let failure: unknown;
    // The first server that answers decides, because another attempt could lock the account.
    for (const url of urlsOf(this.#settings)) {
      const settings = { ...this.#settings, url, binddn, bindpass: password };
      try {
        const client = await within(signal, connectDirectory(settings, signal));
        await client.unbind().catch(() => {});
        return 'accepted';
      } catch (error) {
        const response = responseOf(error);
        if (response !== undefined) return response;
        failure = error;
      }
    }
    throw failureOf('Cannot test the password', failure);
  }

  /**
   * Applies LDIF records in order.
   * @param how `all`: continues after errors, and treats changes that were already made as successful.
   */
  async apply(
    what: string,
    records: readonly LdifRecord[],
    how: { readonly password?: string; readonly all?: boolean },
    signal: AbortSignal,
  ): Promise<void> {
    await this.#send(what, signal, (client) =>
      applyRecords(client, this.#form, records, { ...how, random: this.#random }),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const client = await this.#client?.catch(() => undefined);
    await client?.unbind().catch(() => {});
  }

  async #send<T>(
    what: string,
    signal: AbortSignal,
    work: (client: Client) => Promise<T>,
  ): Promise<T> {
    try {
      const client = await within(signal, this.#connected());
      try {
        return await within(signal, work(client));
      } catch (error) {
        // If the connection was lost in the meantime, its error says nothing about the request, which is sent once
        // more.
        if (client.isBound) throw error;
        return await within(signal, work(await this.#connected()));
      }
    } catch (error) {
      throw failureOf(what, error);
    }
  }

  /** Returns the connection that all requests share, and opens it again if it was lost. */
  #connected(): Promise<Client> {
    const open = () => connectDirectory(this.#settings, new AbortController().signal);
    this.#client =
      this.#client?.then((client) => (client.isBound ? client : open()), open) ?? open();
    return this.#client;
  }

  /** The distinguished name of the vault's own account; "" if the directory does not reveal it. */
  async #own(client: Client): Promise<string> {
    const { binddn } = this.#settings;
    if (binddn.includes('=') || this.#form.schema !== 'ad') return binddn;
    this.#ownDn ||= await dnOfLogin(client, binddn);
    return this.#ownDn;
  }

  async #find(client: Client, { username, dn }: AccountRef): Promise<string> {
    if (dn !== '') return dn;
    const { userdn, userattr, upndomain } = this.#form;
    const { EqualityFilter } = await import('ldapts');
    const isPrincipal = userattr.toLowerCase() === 'userprincipalname';
    const value =
      isPrincipal && upndomain !== '' && !username.includes('@')
        ? `${username}@${upndomain}`
        : username;
    const { searchEntries } = await client.search(userdn, {
      scope: 'sub',
      filter: new EqualityFilter({ attribute: userattr, value }),
      attributes: ['1.1'],
      sizeLimit: 2,
      derefAliases: 'never',
    });
    return one(searchEntries, `${userattr}=${username}`, userdn);
  }
}

async function isThere(client: Client, dn: string): Promise<boolean> {
  try {
    const { searchEntries } = await client.search(dn, { scope: 'base', attributes: ['1.1'] });
    return searchEntries.length > 0;
  } catch (error) {
    if (causeCodeOf(error) === resultCodes.noSuchObject) return false;
    throw error;
  }
}

function one([entry, ...others]: readonly Entry[], what: string, where: string): string {
  const account = `${JSON.stringify(what)} below ${JSON.stringify(where)}`;
  if (entry === undefined)
    throw invalidRequest(
      `the directory has no entry ${account}: check userdn and userattr, or set "dn"`,
    );
  if (others.length > 0)
    throw invalidRequest(`the directory has several entries ${account}: set "dn"`);
  return entry.dn;
}

/** Interprets a failed login as a wrong or an unchecked password; undefined if the directory didn't answer. */
function responseOf(error: unknown): LoginResponse | undefined {
  const code = causeCodeOf(error);
  if (code === resultCodes.invalidCredentials) return isRestricted(error) ? 'undecided' : 'refused';
  return closedAccountCodes.has(code) ? 'undecided' : undefined;
}

function isRestricted(error: unknown): boolean {
  for (let one = error; one instanceof Error; one = one.cause)
    if (RESTRICTED.test(one.message)) return true;
  return false;
}

/** Rejects when the signal aborts, because the LDAP library doesn't support signals itself. */
async function within<T>(signal: AbortSignal, work: Promise<T>): Promise<T> {
  work.catch(() => {});
  let stop = () => {};
  const aborted = new Promise<never>((_, reject) => {
    stop = () => reject(new Error('The directory timed out'));
    if (signal.aborted) stop();
    else signal.addEventListener('abort', stop, { once: true });
  });
  try {
    return await Promise.race([work, aborted]);
  } finally {
    signal.removeEventListener('abort', stop);
  }
}
