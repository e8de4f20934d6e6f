import { existsSync } from 'node:fs';
import { hasJobIdentity, type LoginSettings } from '../../delivery/run/index.ts';
import { homePath } from '../../lib/index.ts';
import type { CliIo, Target } from '../io.ts';
import { loginWith, POD_TOKEN } from '../login/logins.ts';
import type { OwnLogin } from './program-session.ts';

/**
 * Returns how a program gets its own token. Undefined if it has one already. A login in the project's file is meant for
 * machines, so people who logged in by hand keep their token unless the credentials for that login are available.
 *
 * @param isExplicit the login was named for this command.
 */
export function ownLogin(
  io: CliIo,
  target: Target,
  login: LoginSettings | undefined,
  isExplicit: boolean,
): (() => Promise<OwnLogin>) | undefined {
  if (login === undefined) return undefined;
  const hasToken = (io.env['STRONGROOM_TOKEN'] ?? '') !== '';
  if (!isExplicit && (hasToken || (target.token !== undefined && !hasProof(io, login)))) {
    return undefined;
  }
  return async () => {
    // The login never prompts, because the terminal belongs to the program.
    const silent = { ...io, askHidden: async () => undefined };
    const { token, answer } = await loginWith(silent, { ...target, token: undefined }, login);
    const { lease_duration: seconds, renewable, token_type: type } = answer;
    return {
      token,
      ttlMs: Number(seconds ?? 0) * 1_000 || Infinity,
      isRenewable: renewable === true,
      isBatch: type === 'batch',
    };
  };
}

function hasProof(io: CliIo, { method, args }: LoginSettings): boolean {
  // A role id proves nothing, and may be part of the project.
  const proof = args
    .filter((argument) => !argument.startsWith('role_id='))
    .map((argument) => /=(@|env:)(.+)$/s.exec(argument))
    .find((found) => found !== null);
  const [, kind, name = ''] = proof ?? [];
  if (kind === '@') return existsSync(homePath(name));
  if (kind === 'env:') return (io.env[name] ?? '') !== '';
  if (method === 'kubernetes') return existsSync(POD_TOKEN);
  // AWS keys in variables don't count as a machine's identity, because people have them on their own machines, too.
  if (method === 'aws')
    return [
      'AWS_CONTAINER_CREDENTIALS_FULL_URI',
      'AWS_CONTAINER_CREDENTIALS_RELATIVE_URI',
      'AWS_WEB_IDENTITY_TOKEN_FILE',
    ].some((name) => (io.env[name] ?? '') !== '');
  const ofCloud: Readonly<Record<string, readonly string[]>> = {
    gcp: ['K_SERVICE'],
    azure: ['AZURE_FEDERATED_TOKEN_FILE', 'IDENTITY_HEADER'],
  };
  if (ofCloud[method]?.some((name) => (io.env[name] ?? '') !== '') === true) return true;
  return method === 'jwt' && hasJobIdentity(io.env);
}
