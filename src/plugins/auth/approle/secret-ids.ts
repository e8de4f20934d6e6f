import { invalidRequest, jsonObjectIn, newUuid } from '../../../lib/index.ts';
import {
  defineOperation,
  type Operation,
  pageOf,
  pluginError,
  type ReadContext,
  type WriteContext,
} from '../../../vault/index.ts';
import { areWithin, checkNetworks } from '../bound-addresses.ts';
import { roleName } from '../names.ts';
import * as messages from './messages.ts';
import {
  accessors,
  dropSecretId,
  hashOf,
  kinds,
  ROLE,
  type Role,
  roles,
  type SecretId,
  secretIds,
  writeSecretId,
} from './records.ts';

/** The error for an unknown accessor. Existing tools search for this text. */
const NO_ACCESSOR = 'failed to find accessor entry for secret_id_accessor';

const auth = 'approle';

interface SecretIdRequest {
  readonly role: string;
  readonly metadata: string;
  readonly cidrList: readonly string[];
  readonly tokenBoundCidrs: readonly string[];
  readonly numUses: number | undefined;
  readonly ttlMs: number | undefined;
}

/** Operations on secret ids, which prove that a program may log in with a role. */
export function secretIdOperations(): readonly Operation[] {
  return [...makeSecretIds(), listSecretIds(), ...lookups(), ...destructions(), tidy()];
}

/** The tidy operation. Expired secret ids are deleted automatically, but existing programs still call it. */
function tidy(): Operation {
  return defineOperation({
    name: 'approle.tidySecretIds',
    summary:
      'Has no effect, because expired secret ids are deleted automatically; kept for existing programs',
    pathTemplate: 'auth/{mount}/tidy/secret-id',
    capability: 'update',
    onlyRemoves: true,
    auth,
    http: { responseForm: 'begun' },
    request: messages.tidyRequest,
    response: messages.change,
    run: { kind: 'write', handle: () => ({}) },
  });
}

function makeSecretIds(): readonly Operation[] {
  return [
    defineOperation({
      name: 'approle.createSecretId',
      summary: 'Creates a secret id, which is shown only once',
      pathTemplate: `${ROLE}/secret-id`,
      capability: 'update',
      auth,
      addsData: true,
      request: messages.createSecretIdRequest,
      response: messages.secretIdResponse,
      run: { kind: 'write', handle: (c, request) => make(c, request, newUuid(c.random)) },
    }),
    defineOperation({
      name: 'approle.createCustomSecretId',
      summary: 'Creates a secret id with a value of your choice',
      pathTemplate: `${ROLE}/custom-secret-id`,
      capability: 'update',
      auth,
      addsData: true,
      request: messages.customSecretIdRequest,
      response: messages.secretIdResponse,
      run: {
        kind: 'write',
        handle(c, request) {
          // A login trims the secret id, too.
          const secretId = request.secretId.trim();
          if (secretId === '') throw invalidRequest('missing secret_id');
          return make(c, request, secretId);
        },
      },
    }),
  ];
}

function make(c: WriteContext, request: SecretIdRequest, secretId: string) {
  const { storage, mount, nowMs, random, caller } = c;
  const name = roleName(request.role);
  const role = roles.require(c, name);
  const ttlMs = request.ttlMs ?? role.secretIdTtlMs;
  const usesLeft = request.numUses ?? role.secretIdNumUses;
  const networks = {
    cidrList: checkNetworks(request.cidrList),
    tokenBoundCidrs: checkNetworks(request.tokenBoundCidrs),
  };
  requireWithinRole(role, { ttlMs, usesLeft, ...networks });
  const hash = hashOf(storage, mount, name, secretId);
  if (secretIds.read({ storage, mount }, name, hash) !== undefined)
    throw invalidRequest('SecretID is already registered');
  const accessor = newUuid(random);
  const stored: SecretId = {
    accessor,
    createdAtMs: nowMs,
    expiresAtMs: ttlMs === 0 ? 0 : nowMs + ttlMs,
    ttlMs,
    usesLeft,
    metadata: metadataFrom(request.metadata),
    ...networks,
    ...(caller.identity === undefined ? {} : { madeBy: caller.identity.id }),
  };
  writeSecretId({ storage, mount }, [name, hash], stored);
  accessors.write({ storage, mount }, [name, accessor], { hash });
  return {
    secretId,
    secretIdAccessor: accessor,
    secretIdTtlMs: ttlMs,
    secretIdNumUses: usesLeft,
  };
}

/** A secret id must not allow more than its role. @throws StrongroomError `request.invalid` */
function requireWithinRole(
  role: Role,
  input: Pick<SecretId, 'ttlMs' | 'usesLeft' | 'cidrList'> & {
    readonly tokenBoundCidrs: readonly string[];
  },
): void {
  const isOver = (wanted: number, most: number) => most > 0 && (wanted === 0 || wanted > most);
  if (isOver(input.usesLeft, role.secretIdNumUses))
    throw invalidRequest("num_uses cannot be higher than the role's secret_id_num_uses");
  if (isOver(input.ttlMs, role.secretIdTtlMs))
    throw invalidRequest("ttl cannot be longer than the role's secret_id_ttl");
  for (const [what, outer, inner] of [
    ['cidr_list', role.secretIdBoundCidrs, input.cidrList],
    ['token_bound_cidrs', role.tokenBoundCidrs ?? [], input.tokenBoundCidrs],
  ] as const)
    if (!areWithin(outer, inner))
      throw invalidRequest(
        `${what} is not a subset of the CIDR blocks on the role: ${outer.join(', ')}`,
      );
}

function metadataFrom(text: string): Readonly<Record<string, string>> {
  if (text === '') return {};
  const parsed =
    jsonObjectIn(text) ?? jsonObjectIn(Buffer.from(text, 'base64').toString()) ?? pairsIn(text);
  if (parsed !== undefined && Object.values(parsed).every((value) => typeof value === 'string'))
    return parsed as Readonly<Record<string, string>>;
  throw invalidRequest('metadata must be a JSON object of strings, or pairs such as a=b,c=d');
}

/** Vault reads pairs in lower case, so policies that were written for it expect that. */
function pairsIn(text: string): Readonly<Record<string, string>> | undefined {
  const pairs = text
    .toLowerCase()
    .split(',')
    .map((pair) => pair.split('=').map((part) => part.trim()));
  const isValid = pairs.every((pair) => pair.length === 2 && !pair.includes(''));
  return isValid && !text.includes('{') ? Object.fromEntries(pairs) : undefined;
}

function listSecretIds(): Operation {
  return defineOperation({
    name: 'approle.listSecretIds',
    summary: "Lists the accessors of a role's secret ids",
    pathTemplate: `${ROLE}/secret-id`,
    capability: 'list',
    auth,
    request: messages.listSecretIdsRequest,
    response: messages.listSecretIdsResponse,
    run: {
      kind: 'read',
      async handle({ storage, mount }, request) {
        const area = mount.area(kinds.accessor);
        const page = await storage.list(area, [roleName(request.role)], pageOf(request));
        return { keys: page.names, more: page.more };
      },
    },
  });
}

function lookups(): readonly Operation[] {
  return [
    defineOperation({
      name: 'approle.lookupSecretId',
      summary: 'Shows the properties of a secret id',
      pathTemplate: `${ROLE}/secret-id/lookup`,
      capability: 'update',
      auth,
      http: { ifNotFound: '' },
      request: messages.bySecretIdRequest,
      response: messages.lookupResponse,
      run: {
        kind: 'read',
        handle: (c, request) => describeSecretId(found(c, bySecretId(c, request))),
      },
    }),
    defineOperation({
      name: 'approle.lookupSecretIdAccessor',
      summary: 'Shows the properties of a secret id, by its accessor',
      pathTemplate: `${ROLE}/secret-id-accessor/lookup`,
      capability: 'update',
      auth,
      http: { ifNotFound: NO_ACCESSOR },
      request: messages.byAccessorRequest,
      response: messages.lookupResponse,
      run: {
        kind: 'read',
        handle: (c, request) => describeSecretId(found(c, byAccessor(c, request))),
      },
    }),
  ];
}

function destructions(): readonly Operation[] {
  return [
    defineOperation({
      name: 'approle.destroySecretId',
      summary: 'Revokes a secret id',
      pathTemplate: `${ROLE}/secret-id/destroy`,
      capability: 'update',
      onlyRemoves: true,
      auth,
      http: { ifNotFound: '' },
      request: messages.bySecretIdRequest,
      response: messages.change,
      run: {
        kind: 'write',
        handle: (c, request) => destroy(c, bySecretId(c, request)),
      },
    }),
    defineOperation({
      name: 'approle.destroySecretIdAccessor',
      summary: 'Revokes a secret id, by its accessor',
      pathTemplate: `${ROLE}/secret-id-accessor/destroy`,
      capability: 'update',
      onlyRemoves: true,
      auth,
      http: { ifNotFound: NO_ACCESSOR },
      request: messages.byAccessorRequest,
      response: messages.change,
      run: {
        kind: 'write',
        handle: (c, request) => destroy(c, byAccessor(c, request)),
      },
    }),
  ];
}

function destroy(c: WriteContext, at: readonly [string, string]) {
  const stored = secretIds.read(c, ...at);
  if (stored === undefined) throw notFound();
  dropSecretId(c, at, stored);
  return {};
}

function bySecretId(
  c: ReadContext,
  request: { readonly role: string; readonly secretId: string },
): readonly [string, string] {
  const name = existing(c, request.role);
  return [name, hashOf(c.storage, c.mount, name, request.secretId.trim())];
}

function byAccessor(
  c: ReadContext,
  request: { readonly role: string; readonly secretIdAccessor: string },
): readonly [string, string] {
  const name = existing(c, request.role);
  const found = accessors.read(c, name, request.secretIdAccessor || '-');
  if (found === undefined) throw notFound();
  return [name, found.hash];
}

/**
 * Requires that the role exists. Otherwise a mistyped role would get the same empty response as an unknown secret id.
 */
function existing(c: ReadContext, role: string): string {
  const name = roleName(role);
  if (roles.read(c, name) === undefined)
    throw invalidRequest(`role "${name}" does not exist`, { details: { because: 'role-absent' } });
  return name;
}

function found(c: ReadContext, at: readonly [string, string]): SecretId {
  const stored = secretIds.read(c, ...at);
  if (stored === undefined || (stored.expiresAtMs !== 0 && stored.expiresAtMs <= c.nowMs))
    throw notFound();
  return stored;
}

function describeSecretId(stored: SecretId) {
  return {
    secretIdAccessor: stored.accessor,
    secretIdTtlMs: stored.ttlMs,
    secretIdNumUses: stored.usesLeft,
    creationAtMs: stored.createdAtMs,
    expirationAtMs: stored.expiresAtMs,
    metadata: stored.metadata,
    cidrList: stored.cidrList,
    tokenBoundCidrs: stored.tokenBoundCidrs ?? [],
    lastUpdatedAtMs: stored.updatedAtMs ?? stored.createdAtMs,
  };
}

function notFound() {
  return pluginError(
    'approle.not-found',
    'Cannot find the secret id: it does not exist in this role',
  );
}
