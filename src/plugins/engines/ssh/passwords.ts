import { randomUUID } from 'node:crypto';
import {
  canonicalAddress,
  hex,
  invalidRequest,
  Networks,
  readAddress,
  type StrongroomError,
  sha256,
} from '../../../lib/index.ts';
import {
  defineOperation,
  type Importer,
  issueLease,
  leaseImporter,
  leaseResponse,
  type MessageSpec,
  MountRecords,
  type Operation,
  type ReadsMount,
  revision,
} from '../../../vault/index.ts';
import { mountField as mount, roleField as role } from '../common-fields.ts';
import { type TypedLeaseKind } from '../typed-lease-kind.ts';
import { partsOf } from './names.ts';
import { kinds, roles } from './records.ts';
import type { Role } from './role-fields.ts';
import { zeroAddressRoles } from './zero-addresses.ts';

/** The test message with which a host checks that its agent reaches the vault, and the response to it. */
const ECHO = { question: 'verify-echo-request', answer: 'verify-echo-response' } as const;

/** The host, user and role that a one-time password is valid for. */
interface Password {
  readonly username: string;
  readonly ip: string;
  readonly role: string;
  readonly endsAtMs: number;
}

const passwords = new MountRecords<Password>(kinds.password);

/** Hashes a one-time password for storage. A plain hash is safe, because the passwords are random. */
const hashOf = (password: string) => hex(sha256(password));

/** The lease of a one-time password. Revoking it deletes the password, unless that was used or has expired. */
export const passwordLease: TypedLeaseKind<{ readonly hash: string }> = {
  expiresByItself: 'one-time passwords',
  async revoke({ transact, mount: at }, { data }) {
    const { hash } = data;
    await transact((storage) => passwords.delete({ storage, mount: at }, hash));
  },
};

/** One-time passwords, by their hashes. Unlike its lease, a password is stored once, so no later import undoes its use. */
export const passwordImporters = {
  lease: leaseImporter('password', passwordLease, (_, hash: string) => ({ hash })),
  password: {
    put: (c, hash, password) => passwords.write(c, [hash], password),
    remove: (c, hash) => passwords.delete(c, hash),
  } satisfies Importer<Password>,
};

const ip = {
  type: 'string',
  max: 64,
  canonical: canonicalAddress,
  about: 'IP address of the host',
} as const;
const username = { type: 'string', max: 256, about: 'The user on the host' } as const;
const loginFields = {
  username,
  ip,
} as const satisfies MessageSpec;

export function passwordOperations(): readonly Operation[] {
  return [create(), verify(), lookup()];
}

function create(): Operation {
  return defineOperation({
    name: 'ssh.createPassword',
    summary: 'Creates a one-time password for a host',
    pathTemplate: '{mount}/creds/{role}',
    engine: 'ssh',
    capability: 'update',
    addsData: true,
    request: {
      mount,
      role,
      ip,
      username: { ...username, about: "The user on the host; empty: the role's default user" },
    },
    response: {
      revision,
      ...leaseResponse,
      keyType: { type: 'string', about: '"otp"' },
      key: { type: 'string', sensitive: true, about: 'The password' },
      ...loginFields,
      port: { type: 'uint32', about: 'The SSH port of the host' },
    },
    run: {
      kind: 'procedure',
      async handle(c, request) {
        const found = await c.transact((storage) => {
          const at = { storage, mount: c.mount };
          const stored = roles.read(at, request.role);
          if (stored === undefined) throw invalidRequest(`Unknown role: ${request.role}`);
          if (stored.keyType !== 'otp')
            throw invalidRequest(
              `Role ${request.role} signs certificates at sign/, and does not issue passwords`,
            );
          requireHost(stored, zeroAddressRoles(at).includes(request.role), request.ip);
          return { ...stored, user: userFor(stored, request.username) };
        });
        const { user, port } = found.result;
        const key = randomUUID();
        const grant = {
          kind: 'password',
          path: `creds/${request.role}`,
          data: { hash: hashOf(key) },
          renewable: false,
        };
        return issueLease(c, grant, async ({ endsAtMs }) => {
          const password: Password = {
            username: user,
            ip: request.ip,
            role: request.role,
            endsAtMs,
          };
          await c.transact((storage) =>
            passwords.write({ storage, mount: c.mount }, [hashOf(key)], password),
          );
          return { keyType: 'otp', key, username: user, ip: request.ip, port };
        });
      },
    },
  });
}

/** @throws StrongroomError `request.invalid` */
function userFor({ allowedUsers, defaultUser }: Role, requested: string): string {
  const user = requested || defaultUser;
  if (user === defaultUser || allowedUsers.trim() === '*' || partsOf(allowedUsers).includes(user))
    return user;
  throw invalidRequest(
    allowedUsers === ''
      ? 'The role allows only its default user'
      : 'The role does not list this user',
  );
}

/** @throws StrongroomError `request.invalid` */
function requireHost(found: Role, isAnywhere: boolean, address: string): void {
  requireAddress(address);
  if (!isAnywhere && !isHostOf(found, address))
    throw invalidRequest("The host is in none of the role's networks");
}

/** @throws StrongroomError `request.invalid` */
function requireAddress(address: string): void {
  if (readAddress(address) !== undefined) return;
  throw invalidRequest(
    address === ''
      ? 'ip is required: the IP address of the host'
      : `ip is not an IP address: ${address}`,
  );
}

function isHostOf({ cidrList, excludeCidrList }: Role, address: string): boolean {
  const isIn = (networks: string) => new Networks(partsOf(networks)).has(address);
  return isIn(cidrList) && !isIn(excludeCidrList);
}

/** The operation with which a host verifies a one-time password. Knowing the password replaces a token. */
function verify(): Operation {
  return defineOperation({
    name: 'ssh.verifyPassword',
    summary: 'Uses up a one-time password, and returns its user and host',
    pathTemplate: '{mount}/verify',
    engine: 'ssh',
    access: 'anonymous',
    capability: 'update',
    request: { mount, otp: { type: 'string', sensitive: true, max: 256, about: 'The password' } },
    response: {
      revision,
      message: {
        type: 'string',
        httpUnset: 'left-out',
        about: `The response to "${ECHO.question}"`,
      },
      username: { ...username, httpUnset: 'left-out' },
      ip: { ...ip, httpUnset: 'left-out' },
      roleName: { type: 'string', httpUnset: 'left-out', about: 'The role of the password' },
    },
    run: {
      kind: 'write',
      handle(c, { otp }) {
        if (otp === ECHO.question) return { message: ECHO.answer };
        const hash = hashOf(otp);
        const found = passwords.read(c, hash);
        if (found === undefined || found.endsAtMs <= c.nowMs) throw unknownPassword();
        passwords.delete(c, hash);
        return { username: found.username, ip: found.ip, roleName: found.role };
      },
    },
  });
}

function unknownPassword(): StrongroomError {
  return invalidRequest('OTP not found: it was used already, has expired, or is wrong');
}

function lookup(): Operation {
  return defineOperation({
    name: 'ssh.lookup',
    summary: 'Lists the roles that have one-time passwords for a host',
    pathTemplate: '{mount}/lookup',
    engine: 'ssh',
    capability: 'update',
    request: { mount, ip },
    response: { revision, roles: { type: { list: 'string' }, about: 'Their names' } },
    run: {
      kind: 'read',
      async handle(c, request) {
        requireAddress(request.ip);
        return { roles: await rolesFor(c, request.ip) };
      },
    },
  });
}

async function rolesFor(c: Parameters<typeof roles.all>[0] & ReadsMount, address: string) {
  const anywhere = new Set(zeroAddressRoles(c));
  const found: string[] = [];
  for await (const [name, one] of roles.all(c))
    if (one.keyType === 'otp' && (anywhere.has(name) || isHostOf(one, address))) found.push(name);
  return found;
}
