import type { Client } from 'ldapts';
import { hasCode } from '../../../lib/index.ts';
import { connectDirectory, resultCodeOf, resultCodes } from '../../../outbound/ldap/index.ts';
import { failedCheck, type ProcedureContext } from '../../../vault/index.ts';
import { noServerAt, wrongSetting } from '../outside/wrong-setting.ts';
import { type LdapConfig, type ReachedLdap } from './config.ts';
import { type DirectoryUser, userOf } from './directory.ts';

const TESTED = { path: 'test' };

/**
 * Connects with these settings, and looks up a person as a login would.
 * @param user "": only connects.
 * @throws StrongroomError `request.invalid` with the field that is wrong
 */
export async function trySettings(
  c: Pick<ProcedureContext, 'signal' | 'log' | 'nowMs'>,
  config: ReachedLdap,
  user: string,
  password: string,
): Promise<DirectoryUser | undefined> {
  const client = await connectDirectory(config, c.signal).catch((error: unknown) => {
    const { cause } = error as Error;
    if (resultCodeOf(cause) === undefined) throw noServerAt('url', config.url, cause);
    throw wrongSetting('bindpass', 'The directory rejects this account or its password');
  });
  try {
    await requireFolder(client, config);
  } finally {
    await client.unbind().catch(() => {});
  }
  if (user === '') return undefined;
  const { signal, log, nowMs } = c;
  const context = { signal, log, nowMs, mount: TESTED };
  try {
    return await userOf(context, config, user, password === '' ? undefined : password);
  } catch (error) {
    if (!hasCode(error, 'auth.wrong-credentials')) throw error;
    // The caller manages the auth method, so they get the detailed reason that the audit log would show.
    throw wrongSetting('user', failedCheck(error));
  }
}

/** Checks the entry below which people are searched. Some directories refuse this without an account. */
async function requireFolder(client: Client, config: LdapConfig): Promise<void> {
  try {
    await client.search(config.userdn, { scope: 'base', attributes: ['1.1'] });
  } catch (error) {
    const code = resultCodeOf(error);
    if (code === undefined) throw noServerAt('url', config.url, error);
    if (code === resultCodes.noSuchObject || code === resultCodes.invalidDNSyntax)
      throw wrongSetting('userdn', 'The directory has no such entry');
  }
}
