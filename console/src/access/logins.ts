import { call } from '../components/call.ts';
import { CallError } from '../components/post.ts';

export interface LoginMethod {
  readonly path: string;
  readonly type: string;
  readonly description: string;
  readonly accessor: string;
}

export const LOGIN_TYPES: Readonly<Record<string, string>> = {
  userpass: 'Name and password',
  oidc: 'Single sign-on',
  jwt: 'JWT',
  ldap: 'LDAP',
  approle: 'AppRole',
  kubernetes: 'Kubernetes',
  aws: 'AWS',
  azure: 'Azure',
  gcp: 'Google Cloud',
  cert: 'Certificates',
  emergency: 'Emergency access',
};

/** The types of methods with which people log in. */
export const FOR_PEOPLE: readonly string[] = ['userpass', 'ldap', 'oidc'];

/** The types of methods whose roles have a page, as programs. */
export const FOR_PROGRAMS: readonly string[] = ['approle', 'kubernetes', 'jwt'];

export async function loginMethods(): Promise<readonly LoginMethod[]> {
  const { auth } = await call('namespace.reachableMounts');
  return auth;
}

/** Returns the first auth method of a type, and enables one if there is none. */
export async function methodOfType(
  type: string,
  known: readonly LoginMethod[],
): Promise<LoginMethod> {
  const found = known.find((method) => method.type === type);
  if (found !== undefined) return found;
  const isForPeople = type === 'userpass';
  return await call('namespace.enableAuth', {
    path: type,
    type,
    description: isForPeople ? 'Name and password' : '',
    listingVisibility: isForPeople ? 'unauth' : '',
  });
}

export async function exists(operation: string, message: object): Promise<boolean> {
  return (await call(operation, message).catch(unlessMissing)) !== undefined;
}

/** For `catch`: returns undefined if the thing does not exist. */
export function unlessMissing(error: unknown): undefined {
  if (!(error instanceof CallError && error.code.endsWith('not-found'))) throw error;
}

/** The error for a name that is already in use, which a form shows at its name field. */
export function taken(message: string): CallError {
  return new CallError({
    code: 'console.name-taken',
    message,
    details: { field: 'name' },
    isFinal: true,
  });
}
