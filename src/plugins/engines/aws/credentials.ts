import { invalidRequest, type Random } from '../../../lib/index.ts';
import {
  defineOperation,
  issueLease,
  type LeaseKind,
  leaseImporter,
  leaseResponse,
  lifeTimes,
  type MessageOf,
  type Operation,
  type ProcedureContext,
  revision,
} from '../../../vault/index.ts';
import { nameTaken, requireSettled } from '../../account-rotation/index.ts';
import { mountField, roleField } from '../common-fields.ts';
import { type TypedLeaseKind } from '../typed-lease-kind.ts';
import { accountOf, knownRoot } from './accounts.ts';
import type { AwsDeps } from './aws-account.ts';
import { times } from './config-lease.ts';
import { dropUser, hasUser, makeUser } from './iam-users.ts';
import { namesOf } from './names.ts';
import { kinds, userLeases } from './records.ts';
import { requireRole, roles, SESSION_MS_MIN } from './roles.ts';
import { chosenArn, newSession } from './sessions.ts';

const TIMEOUT_MS = 20_000;
const SESSION_MS = 3_600_000;

/** The data that a lease stores about its IAM user. */
interface UserLease {
  readonly username: string;
  readonly madeAtMs: number;
}

/** The lease of an STS session. Revoking it does nothing, because AWS can't end a session early. */
export const sessionLease: LeaseKind = {
  expiresByItself: 'STS credentials',
  revoke: () => Promise.resolve(),
};

/** The lease of an IAM user. Revoking it deletes the user. */
export function userLease(deps: AwsDeps): TypedLeaseKind<UserLease> {
  return {
    server: () => 'aws',
    needs: [kinds.root, kinds.rootKey, kinds.user],
    currentLimits(c, [, ...name]) {
      const role = roles.read(c, name.join('/'));
      return role?.credentialType === 'iam_user' ? (times.read(c) ?? {}) : undefined;
    },
    async revoke(c, { data }) {
      const { username, madeAtMs } = data;
      const { mount } = c;
      const known = await c.transact((storage) => knownRoot({ storage, mount }));
      const wasThere = await dropUser(
        accountOf(deps, known),
        username,
        AbortSignal.timeout(TIMEOUT_MS),
      );
      if (!wasThere) requireSettled(`Cannot delete the IAM user ${username}`, c.nowMs, madeAtMs);
    },
    forgotten(storage, mount, { data }) {
      userLeases.delete({ storage, mount }, data.username);
    },
  };
}

export function userImporter(deps: AwsDeps) {
  return leaseImporter('user', userLease(deps), (c, user: UserLease, lease) => {
    knownRoot(c);
    userLeases.write(c, [user.username], { lease });
    return user;
  });
}

const request = {
  mount: mountField,
  name: roleField,
  ttlMs: { type: 'uint64', about: 'TTL of a session; 0: as set for the role' },
  roleArn: {
    type: 'string',
    max: 2048,
    about: 'One of the roles in role_arns, if there are several',
  },
  roleSessionName: { type: 'string', max: 64, about: 'Name of the session; "": from the template' },
  mfaCode: {
    type: 'string',
    max: 16,
    sensitive: true,
    about: 'Code of the device in mfa_serial_number',
  },
} as const;

const secret = (about: string) => ({ type: 'string', sensitive: true, about }) as const;
const response = {
  revision,
  ...leaseResponse,
  accessKey: secret('The access key id'),
  secretKey: secret('The secret access key'),
  securityToken: { ...secret('The token of a session'), httpUnset: 'null' },
  sessionToken: { ...secret('The same token, under the name that AWS uses'), httpUnset: 'null' },
  arn: { type: 'string', httpUnset: 'left-out', about: 'ARN of the owner of the credentials' },
} as const;

/** The two operations that issue AWS credentials: clients read or write the same path, with different rights. */
export function issuingOperations(deps: AwsDeps, random: Random): readonly Operation[] {
  const ways = [
    ['awscredentials.issue', 'read'],
    ['awscredentials.issueFor', 'update'],
  ] as const;
  return ways.map(([name, capability]) =>
    defineOperation({
      name,
      summary:
        capability === 'read'
          ? 'Issues temporary AWS credentials'
          : 'Issues temporary AWS credentials, for clients that send their parameters in a write',
      pathTemplate: '{mount}/creds/{name}',
      http: { alsoAt: ['{mount}/sts/{name}'] },
      capability,
      engine: 'awscredentials',
      makesNew: true,
      addsData: true,
      request,
      response,
      run: { kind: 'procedure', handle: (c, request) => issue(deps, random, c, request) },
    }),
  );
}

async function issue(
  deps: AwsDeps,
  random: Random,
  c: ProcedureContext,
  input: MessageOf<typeof request>,
) {
  const { mount } = c;
  const { result: found } = await c.transact((storage) => {
    const at = { storage, mount };
    return { role: requireRole(at, input.name), known: knownRoot(at), lasts: times.read(at) };
  });
  const { role, known, lasts = { ttlMs: 0, maxTtlMs: 0 } } = found;
  const account = accountOf(deps, known);
  const { usernameTemplate } = known.root;
  const nameFor = (type: 'IAM' | 'STS') =>
    namesOf(type, usernameTemplate, random, c.nowMs)(c.caller.record.displayName, input.name);
  const path = `creds/${input.name}`;

  if (role.credentialType === 'iam_user') {
    const username = nameFor('IAM');
    // Default names are unique. A name from a custom template may belong to an existing user, which the vault must not
    // delete.
    const isOwnName = usernameTemplate !== '';
    if (isOwnName && (await hasUser(account, username, AbortSignal.timeout(TIMEOUT_MS))))
      throw nameTaken(username);
    const data: UserLease = { username, madeAtMs: c.nowMs };
    const grant = {
      kind: 'user',
      path,
      data,
      ...lasts,
      noted(storage: Parameters<typeof userLeases.write>[0]['storage'], { id }: { id: string }) {
        const at = { storage, mount };
        if (userLeases.read(at, username) !== undefined) throw nameTaken(username);
        userLeases.write(at, [username], { lease: id });
      },
    };
    return await issueLease(c, grant, async (_, signal) => {
      const { id, secret: secretKey } = await makeUser(account, username, role, deps.clock, signal);
      return { accessKey: id, secretKey };
    });
  }

  if (role.credentialType === 'assumed_role') chosenArn(role, input.roleArn);
  const name =
    input.roleSessionName || nameFor(role.credentialType === 'federation_token' ? 'STS' : 'IAM');
  const maxTtlMs = role.maxStsTtlMs;
  const ttlMs = input.ttlMs || role.defaultStsTtlMs || SESSION_MS;
  // The mount's maximum lifetime may be shorter than the shortest session that AWS issues.
  const longestMs = Math.min(ttlMs, maxTtlMs || ttlMs, lifeTimes(mount.tuning ?? {}).maxMs);
  if (longestMs < SESSION_MS_MIN) throw tooShort();
  const grant = { kind: 'session', path, data: {}, ttlMs, maxTtlMs, renewable: false };
  return await issueLease(c, grant, async ({ endsAtMs }, signal) => {
    const leftMs = endsAtMs - c.nowMs;
    if (leftMs < SESSION_MS_MIN) throw tooShort();
    const { roleArn, mfaCode } = input;
    const wanted = { role, name, ttlMs: leftMs, roleArn, mfaCode };
    const session = await newSession(account, wanted, signal);
    return { ...session, sessionToken: session.securityToken };
  });
}

function tooShort() {
  return invalidRequest(
    "Cannot issue a session for less than 15 minutes, the minimum in AWS: request a longer ttl, or raise the mount's maximum TTL",
  );
}
