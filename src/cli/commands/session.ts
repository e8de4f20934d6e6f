import { rmSync } from 'node:fs';
import { hasCode, StrongroomError } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { renderKeyValues } from '../output/table.ts';
import { durationText, timeText } from '../output/times.ts';
import { resolveTarget, storedToken, tokenFile } from '../requests/target.ts';
import { forgetIssuer } from '../requests/token-issuer.ts';

const VARIABLE = 'STRONGROOM_TOKEN';

/** Commands that show and end what `login` has begun. */
export const sessionCommands: CommandTable = {
  logout: {
    about:
      'revoke the token of your login with its child tokens and leases, and remove it from ~/.strongroom-token',
    flags: { '--no-revoke': 'only remove the file, without contacting the cluster' },
    run: logout,
  },
  whoami: {
    about: 'show who you are logged in as, with which policies, and until when',
    run: whoami,
  },
};

async function whoami(cli: Cli): Promise<void> {
  const { token: _hidden, ...self } = await cli.call('token.lookupSelf', {});
  const tokenFrom = cli.io.env[VARIABLE] ? VARIABLE : tokenFile(cli.io);
  const { expiresAtMs, ttlMs } = self;
  cli.print({
    document: { ...self, tokenFrom },
    table: () =>
      renderKeyValues({
        name: self.name || self.displayName,
        namespace: self.namespace || 'root',
        policies: [...new Set([...self.policies, ...self.identityPolicies])],
        expires:
          expiresAtMs === 0 ? 'never' : `${timeText(expiresAtMs)}, in ${durationText(ttlMs)}`,
        token_from: tokenFrom,
      }),
  });
}

async function logout(cli: Cli): Promise<void> {
  const { io, options } = cli;
  const revokes = options.flag('revoke');
  if (options.flag('show-policy')) {
    if (!revokes) return;
    await cli.call('token.lookupSelf', {}, {});
    await cli.call('token.revokeSelf', {}, {});
    return;
  }
  const [file, token] = [tokenFile(io), storedToken(io)];
  if (file === undefined || token === undefined)
    cli.printDone('No token is stored', { removed: false, revoked: false });
  else {
    const whyNot = revokes ? await revokeLogin(cli) : 'you passed --no-revoke';
    rmSync(file, { force: true });
    forgetIssuer(file);
    cli.printDone(
      whyNot === undefined
        ? `Logged out: revoked the token, and removed ${file}`
        : `Removed ${file}. The token was not revoked, because ${whyNot}`,
      { removed: true, revoked: whyNot === undefined },
    );
  }
  if (io.env[VARIABLE])
    cli.warn({ warnings: [`commands still use the token in ${VARIABLE}: unset ${VARIABLE}`] });
}

/**
 * Revokes the stored token if logging in again replaces it. Others, such as the only root token, may be irreplaceable.
 *
 * @returns why it was not revoked; undefined if it was.
 * @throws StrongroomError if it may still be valid, so that the user keeps it for another attempt.
 */
async function revokeLogin({ io, options }: Cli): Promise<string | undefined> {
  try {
    const target = resolveTarget({ ...io, env: { ...io.env, [VARIABLE]: '' } }, options);
    if (target.token === undefined)
      throw usageError('The login is from another cluster: name it with --address');
    await using client = await io.connect(target);
    const { signal } = io;
    const { type, path, namespace } = await client.call('token.lookupSelf', {}, { signal });
    if (type === 'batch') return 'a batch token stays valid until it expires';
    if (path.startsWith('auth/token/'))
      return 'it is not from a login, and may be in use elsewhere: "strongroom token revoke -" revokes it';
    await client.call('token.revokeSelf', {}, { signal, namespace });
    return undefined;
  } catch (error) {
    if (io.signal.aborted || !(error instanceof StrongroomError)) throw error;
    if (hasCode(error, 'auth.bad-token') || error.details['because'] === 'bad-token')
      return 'it is not accepted here: it has expired, was revoked or suspended, or is for another cluster or namespace';
    throw new StrongroomError(
      error.code,
      `Still logged in ("strongroom logout --no-revoke" only removes the file): ${error.message}`,
      { details: error.details, traits: error.traits, cause: error },
    );
  }
}
