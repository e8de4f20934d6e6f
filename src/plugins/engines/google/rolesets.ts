import { type Clock, invalidRequest, randomLetters } from '../../../lib/index.ts';
import {
  changedFields,
  changeOf,
  defineOperation,
  endOwnLease,
  holdLease,
  leasesLeft,
  type MessageSpec,
  MountRecords,
  NamedRecords,
  type Operation,
  type ProcedureContext,
  requireNotHeld,
  revision,
  storeOf,
} from '../../../vault/index.ts';
import { requireSettled, retryUntilKnown } from '../../account-rotation/index.ts';
import { mountField, slowCloud, warningsField } from '../common-fields.ts';
import { type TypedLeaseKind } from '../typed-lease-kind.ts';
import { nameField } from './accounts.ts';
import { type Bindings, bindingsIn } from './bindings.ts';
import { kinds, knownGoogle } from './config.ts';
import { GoogleAccounts, type GoogleDeps } from './google-account.ts';
import { issuingKeys, newKeyFile } from './keys.ts';
import { addMember, checkResource, removeMember } from './policies.ts';
import { issuingTokens } from './tokens.ts';

const TIMEOUT_MS = 20_000;
const http = { timeoutMs: slowCloud.requestMs };
/** The HTTP statuses for a new service account that some of Google's servers don't know yet. */
const UNKNOWN = ['400', '404'];
const NAME_LENGTH = 16;
/** The lifetime of a roleset's own key. It is long, because the key is deleted together with its account. */
const KEY_MS = 10 * 365 * 86_400_000;
const TYPES = ['access_token', 'service_account_key'];

/** The prefix of the service accounts that the vault creates. Their names have 30 characters at most. */
export const PREFIX = 'strongroom-';

const fields = {
  secretType: {
    type: 'string',
    max: 64,
    choices: TYPES,
    default: 'access_token',
    about: `What it issues: ${TYPES.map((candidate) => `"${candidate}"`).join(' or ')}; it can't be changed`,
  },
  project: {
    type: 'string',
    max: 64,
    about: "The project of its service account; it can't be changed",
  },
  tokenScopes: {
    type: { list: 'string' },
    about: 'Scopes of its tokens; none: https://www.googleapis.com/auth/cloud-platform',
  },
} as const satisfies MessageSpec;

const readableFields = {
  ...fields,
  bindings: { type: 'string', isJson: true, about: 'The roles by the names of resources' },
  serviceAccountEmail: { type: 'string', about: 'The service account that the vault has created' },
} as const satisfies MessageSpec;

interface Roleset {
  readonly secretType: string;
  readonly project: string;
  readonly tokenScopes: readonly string[];
  readonly bindings: string;
  readonly serviceAccountEmail: string;
  /** The JSON file with the key that the roleset issues access tokens with; "" if the roleset issues keys. */
  readonly file: string;
  /** The lease of the service account, which ends with the roleset. */
  readonly lease: string;
}

/** The data that a lease stores about a roleset's service account. */
interface AccountLease {
  readonly email: string;
  readonly resources: readonly string[];
  readonly madeAtMs?: number;
}

export const rolesets = new NamedRecords<Roleset>({
  type: 'gcpcredentials',
  what: 'Roleset',
  isCreatedByEither: true,
  path: '{mount}/roleset/{name}',
  listAlsoAt: '{mount}/rolesets',
  request: { mount: mountField, name: nameField },
  store: storeOf(kinds.roleset),
  readableFields,
  http,
});

/** The leases of service accounts, also of those that are being created. */
export const accountLeases = new MountRecords<{ readonly lease: string }>(kinds.account);

/** The lease of a roleset's service account. Revoking it deletes the account and its rights. */
export function accountLease(deps: GoogleDeps): TypedLeaseKind<AccountLease> {
  return {
    server: () => 'google',
    needs: [kinds.config, kinds.ownKey, kinds.account],
    async revoke({ mount, nowMs, transact }, { data }) {
      const { email, resources } = data;
      const known = await transact((storage) => knownGoogle({ storage, mount }));
      const wasThere = await removeAccount(new GoogleAccounts(deps, known), email, resources, {
        clock: deps.clock,
        signal: AbortSignal.timeout(TIMEOUT_MS),
      });
      if (!wasThere) requireSettled('Cannot delete the service account', nowMs, data.madeAtMs);
    },
    forgotten: (storage, mount, { data }) => accountLeases.delete({ storage, mount }, data.email),
  };
}

/**
 * Deletes a service account before its bindings, so that nobody can use it even if the rest fails.
 * @returns whether there was an account.
 */
export async function removeAccount(
  accounts: GoogleAccounts,
  email: string,
  resources: readonly string[],
  at: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<boolean> {
  const wasThere = await accounts.delete(email, at.signal);
  for (const resource of resources) await removeMember(accounts, resource, email, at);
  return wasThere;
}

export function rolesetOperations(deps: GoogleDeps): readonly Operation[] {
  return [
    rolesets.putOutside({
      summary: 'Creates a service account with roles for resources, or changes the given settings',
      requestFields: {
        ...changeOf(fields),
        bindings: {
          type: 'string',
          max: 65_536,
          optional: true,
          fromHttp: (sent: unknown) => (typeof sent === 'object' ? JSON.stringify(sent) : sent),
          about:
            'Its roles: resource "//pubsub.googleapis.com/projects/P/topics/T" { roles = ["roles/pubsub.publisher"] }. Changing them creates a new account',
        },
      },
      async put(c, { bindings: bindingsText, ...request }, name) {
        const { mount } = c;
        const { result: before } = await c.transact((storage) =>
          rolesets.read({ storage, mount }, name),
        );
        const settings = changedFields(fields, request, before);
        check(settings, before);
        if (bindingsText === undefined && before === undefined)
          throw invalidRequest('A new roleset needs bindings');
        const bindings =
          bindingsText === undefined
            ? (before?.bindings ?? '')
            : JSON.stringify(bindingsIn(bindingsText));
        for (const resource of Object.keys(JSON.parse(bindings) as Bindings))
          checkResource(resource);
        if (before?.bindings !== bindings)
          await useNewAccount(deps, c, name, { ...settings, bindings });
        else
          await c.transact((storage) => {
            const last = rolesets.require({ storage, mount }, name);
            rolesets.write({ storage, mount }, name, { ...last, ...settings });
          });
        return [];
      },
    }),
    ...rolesets.others({
      delete: 'Deletes a roleset with its service account',
      describe: ({ file: _file, lease: _lease, ...shown }) => shown,
      dropped: ({ storage, mount }, _, { lease }) => endOwnLease(storage, mount, lease),
      deleteWarnings: (c, name) => leasesLeft(c, ['roleset', name]),
    }),
    rotation(
      'rotate',
      'Replaces the service account of a roleset, which invalidates all credentials that it has issued',
      {
        run: async (c, name, { secretType, project, tokenScopes, bindings }) => {
          await useNewAccount(deps, c, name, { secretType, project, tokenScopes, bindings });
          return [];
        },
      },
    ),
    rotation('rotate-key', "Rotates the key that the vault uses to get a roleset's tokens", {
      run: (c, name, roleset) => replaceKey(deps, c, name, roleset),
    }),
    ...issuingTokens(deps, 'RolesetToken', 'roleset', (storage, { mount }, name) => {
      const roleset = rolesets.require({ storage, mount }, name);
      if (roleset.file !== '') return roleset;
      throw invalidRequest('This roleset issues keys: its secret_type is service_account_key');
    }),
    ...issuingKeys(deps, 'RolesetKey', 'roleset', (storage, { mount }, name) =>
      rolesets.require({ storage, mount }, name),
    ),
  ];
}

function rotation(
  step: 'rotate' | 'rotate-key',
  summary: string,
  {
    run,
  }: {
    readonly run: (
      c: ProcedureContext,
      name: string,
      roleset: Roleset,
    ) => Promise<readonly string[]>;
  },
): Operation {
  return defineOperation({
    name: `gcpcredentials.${step === 'rotate' ? 'rotateRoleset' : 'rotateRolesetKey'}`,
    summary,
    pathTemplate: `{mount}/roleset/{name}/${step}`,
    http,
    capability: 'update',
    engine: 'gcpcredentials',
    request: { mount: mountField, name: nameField },
    response: { revision, warnings: warningsField },
    run: {
      kind: 'procedure',
      async handle(c, { name }) {
        const { mount } = c;
        const { result: roleset } = await c.transact((storage) =>
          rolesets.require({ storage, mount }, name),
        );
        await c.transact((storage) => requireNotHeld(storage, mount));
        return { warnings: await run(c, name, roleset) };
      },
    },
  });
}

/** Creates a new service account for a roleset. One transaction switches to it and ends the previous one. */
async function useNewAccount(
  deps: GoogleDeps,
  c: ProcedureContext,
  name: string,
  settings: Pick<Roleset, 'secretType' | 'project' | 'tokenScopes' | 'bindings'>,
): Promise<void> {
  const { mount } = c;
  const { result: known } = await c.transact((storage) => knownGoogle({ storage, mount }));
  const id = PREFIX + randomLetters(c.random, NAME_LENGTH).toLowerCase();
  const email = `${id}@${settings.project}.iam.gserviceaccount.com`;
  const bindings = JSON.parse(settings.bindings) as Bindings;
  const data: AccountLease = { email, resources: Object.keys(bindings), madeAtMs: c.nowMs };
  await holdLease(
    c,
    {
      kind: 'account',
      makeMs: slowCloud.makeMs,
      path: `account/${name}`,
      data,
      noted: (storage, { id: lease }) =>
        accountLeases.write({ storage, mount }, [email], { lease }),
    },
    async (signal) => {
      const accounts = new GoogleAccounts(deps, known);
      const at = { clock: deps.clock, signal };
      await accounts.create(email, `Roleset ${name} of Strongroom`, signal);
      for (const [resource, roles] of Object.entries(bindings)) {
        const added = { member: `serviceAccount:${email}`, roles };
        await retryUntilKnown(() => addMember(accounts, resource, added, at), UNKNOWN, at);
      }
      if (settings.secretType !== 'access_token') return '';
      const key = await retryUntilKnown(
        () => newKeyFile(deps, c, { known, email, lastsMs: KEY_MS }),
        UNKNOWN,
        at,
      );
      return await retryUntilKnown(() => key.add(signal), ['404'], at);
    },
    (storage, file, lease) => {
      const last = rolesets.read({ storage, mount }, name);
      if (last !== undefined) endOwnLease(storage, mount, last.lease);
      const roleset = { ...settings, serviceAccountEmail: email, file, lease };
      rolesets.write({ storage, mount }, name, roleset);
    },
  );
}

async function replaceKey(
  deps: GoogleDeps,
  c: ProcedureContext,
  name: string,
  { file: previousFile, serviceAccountEmail: email }: Roleset,
): Promise<readonly string[]> {
  if (previousFile === '')
    throw invalidRequest('This roleset has no key: its secret_type is service_account_key');
  const { mount } = c;
  const { result: known } = await c.transact((storage) => knownGoogle({ storage, mount }));
  const signal = AbortSignal.timeout(slowCloud.makeMs);
  const key = await newKeyFile(deps, c, { known, email, lastsMs: KEY_MS });
  const file = await key.add(signal);
  await c.transact((storage) => {
    const last = rolesets.require({ storage, mount }, name);
    if (last.file !== previousFile) throw invalidRequest('The key was rotated concurrently');
    rolesets.write({ storage, mount }, name, { ...last, file });
  });
  // All other keys of the account are deleted, including those from interrupted rotations, because only the vault has
  // keys of this account.
  const { private_key_id: own } = JSON.parse(file) as { readonly private_key_id: string };
  const accounts = new GoogleAccounts(deps, known);
  for (const id of await accounts.keyIds(email, signal))
    if (id !== own) await accounts.removeKey(email, id, signal);
  return [];
}

/** @throws StrongroomError `request.invalid` */
function check(
  { secretType, project, tokenScopes }: Pick<Roleset, 'secretType' | 'project' | 'tokenScopes'>,
  before: Roleset | undefined,
): void {
  if (!/^[a-z][a-z\d-]{1,28}[a-z\d]$/.test(project))
    throw invalidRequest('project must be a project id, such as "shop-prod"');
  if (before !== undefined && (before.secretType !== secretType || before.project !== project))
    throw invalidRequest('cannot change secret_type or project of a roleset');
  if (!tokenScopes.every((scope) => scope.startsWith('https://')))
    throw invalidRequest(
      'token_scopes must look like "https://www.googleapis.com/auth/cloud-platform"',
    );
}
