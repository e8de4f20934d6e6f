import { readFile } from 'node:fs/promises';
import {
  encodingFault,
  invalidRequest,
  POD_ACCOUNT,
  plainLines,
  StrongroomError,
  savedText,
} from '../../lib/index.ts';
import type { ClientLogin } from './program-login.ts';

/**
 * The fields with which this program logs in, as Vault's HTTP API names them. Credentials are read again for each login.
 * The clouds' parts are loaded when they are used.
 *
 * @throws StrongroomError
 */
export async function ownIdentity(login: ClientLogin): Promise<Readonly<Record<string, string>>> {
  if (login.method === 'approle') {
    const { roleId, secretId = '', secretIdFile: file } = login;
    if (!roleId) throw invalidRequest('A login by AppRole needs "roleId"');
    return { role_id: roleId, secret_id: file === undefined ? secretId : await credentialIn(file) };
  }
  const options = { nowMs: Date.now(), environment: process.env };
  const { role = '' } = login;
  switch (login.method) {
    case 'aws': {
      const { awsIdentity } = await import('./aws-identity.ts');
      return { role, ...(await awsIdentity(login)) };
    }
    case 'azure': {
      const { azureIdentity } = await import('../../outbound/azure/index.ts');
      const { resource, credentialSource: source, clientId } = login;
      return { role, jwt: await azureIdentity({ resource, source, clientId }, options) };
    }
    case 'gcp': {
      const { googleIdentity } = await import('../../outbound/google/index.ts');
      return { role, jwt: await googleIdentity(login, options) };
    }
    case 'kubernetes':
      return { role, jwt: await credentialIn(login.tokenFile ?? `${POD_ACCOUNT}/token`) };
    default:
      throw invalidRequest('Unknown login method: use approle, aws, azure, gcp or kubernetes');
  }
}

async function credentialIn(path: string): Promise<string> {
  const failure = `Cannot read the login credentials in ${path}`;
  const bytes = await readFile(path).catch((cause: unknown) => {
    throw new StrongroomError('cli.file-unreadable', failure, { cause });
  });
  const text = savedText(bytes);
  if (text !== undefined) return plainLines(text).trim();
  throw new StrongroomError('cli.file-unreadable', `${failure}: ${encodingFault(bytes)}`);
}
