import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Payload } from '../../src/lib/index.ts';
import type { FieldSpec, Operation } from '../../src/vault/index.ts';
import { cases, triesAll } from '../harness/all-cases.ts';
import { Neighbours, namesObject } from '../harness/neighbours.ts';
import { hasOutside } from '../harness/outside.ts';
import { CANARY } from '../harness/things.ts';
import { type Faces, openFaces } from './faces.ts';

type FaceName = Exclude<keyof Faces, symbol>;

/**
 * Fields that may name other people's objects, because the right to the path covers all objects of a kind, or
 * for the reason below.
 */
const REACHING_OTHERS = new Set([
  // Any caller who has the token.
  ...['lookup', 'renew', 'revoke', 'revokeOrphan'].map((verb) => `token.${verb} token`),
  'identity.putEntity id',
  'identity.putEntity name',
  'identity.deleteEntities ids',
  'identity.putGroup id',
  'identity.putGroup name',
  ...['Entity', 'Group'].flatMap((kind) =>
    ['id', 'name', 'aliasId'].map((field) => `identity.lookup${kind} ${field}`),
  ),
  'mfa.putMethod id',
  'mfa.putMethod name',
  // Only for the caller themselves.
  'mfa.generate methodId',
  'mfa.offerOwn methodId',
  'why.breadth who',
  // The leader of a group decides who its members are.
  ...['putGroup', 'putGroupById', 'putGroupByName'].flatMap((verb) =>
    ['memberEntityIds', 'memberGroupIds'].map((field) => `identity.${verb} ${field}`),
  ),
]);

/**
 * Operations that a caller can't use here with their own objects. They need several requests, another node,
 * the list of a CA, an HSM, or something that others have wrapped or signed.
 */
const NOT_TO_BE_DONE = new Set([
  // They need an account at a CA, and the names of zones are domains.
  ...'putCert getCert deleteCert renew putZone getZone deleteZone'
    .split(' ')
    .map((verb) => `acme.${verb}`),
  'audit.disable',
  'audit.enable',
  // It needs a mount that was restored from a backup.
  'restore.release',
  // These need the file of an external plug-in, as in test/plugins/external/.
  ...['register', 'get', 'deregister'].map((name) => `catalog.${name}`),
  ...['read', 'list', 'write', 'patch', 'delete'].flatMap((verb) => [
    `plugin.${verb}`,
    `pluginauth.${verb}`,
  ]),
  'cert.getCrl',
  'cert.putCrl',
  'cubbyhole.get',
  // A static role already has this name.
  'database.getAddress',
  'database.getRole',
  'database.login',
  'database.putRole',
  'emergency.review',
  // Somebody else has made the request, so that the caller can approve it.
  'emergency.getOwn',
  // It needs the receipt of another cluster, as in test/plugins/features/export/.
  'export.finishMove',
  // A static account or roleset issues either keys or tokens.
  'gcpcredentials.issueKey',
  'gcpcredentials.postKey',
  'gcpcredentials.issueRolesetKey',
  'gcpcredentials.postRolesetKey',
  // They need a client's certificate, request or object, as in test/plugins/engines/kmip/.
  ...['signCredential', 'lookupCredential', 'revokeCredential', 'getObject'].map(
    (verb) => `kmip.${verb}`,
  ),
  // A generated CA has this name, and a listener uses it.
  ...['generate', 'import', 'update', 'delete'].map((verb) => `kmip.${verb}Ca`),
  // Nothing listens at the address of the store.
  'sync.testDestination',
  // No secret is synced there.
  'sync.getAssociation',
  // Only the operator has profiles, as in test/vault/tenants/.
  ...['getProfile', 'putAssignment', 'getAssignment'].map((verb) => `tenant.${verb}`),
  'namespace.remounted',
  'namespace.unlock',
  'why.get',
  // It needs the response of a preview.
  'kv.promote',
  // It needs the versions of a promotion.
  'kv.undoPromotion',
  // No new value is being tried by only some consumers.
  'kv.takeBackRotation',
  'database.takeBackRole',
  'directory.takeBackRole',
  'hsm.getKey',
  'hsm.putKey',
  'hsm.testKey',
  // It names a feature of the server, and no object.
  'oauth.activate',
  'pki.enroll',
  'pki.sign',
  'ssh.createPassword',
  'transit.importKey',
  'transit.importVersion',
  'transit.setCertificate',
  // Its issuer needs it.
  'pki.deleteKey',
  // Their paths contain how a key is created, but not who owns it.
  'pki.generateIntermediate',
  'pki.generateKey',
  'pki.generateRoot',
]);

let both: Neighbours;
let faces: Faces;
let tokens: Readonly<Record<'usual' | 'mighty' | 'controlled' | 'mightyControlled', string>>;

const NEEDS_APPROVAL = `control_group = {
  factor "others" { identity { group_names = ["approvers"], approvals = 1 } }
}`;

beforeAll(async () => {
  both = await Neighbours.start();
  const approver = await both.tokenOf('approver', both.policy());
  const { entityId } = await both.vault.call('token.lookup', { token: approver });
  const memberEntityIds = { items: [entityId] };
  await both.vault.call('identity.putGroupByName', { name: 'approvers', memberEntityIds });
  faces = await openFaces(both.vault, approver);
  const [sudo, more] = [true, NEEDS_APPROVAL];
  tokens = {
    usual: await both.tokenOf('ana', both.policy()),
    mighty: await both.tokenOf('ben', both.policy({ sudo })),
    controlled: await both.tokenOf('cleo', both.policy({ more })),
    mightyControlled: await both.tokenOf('dora', both.policy({ sudo, more })),
  };
  both.remember();
});
afterAll(async () => {
  await faces[Symbol.asyncDispose]();
  await both[Symbol.asyncDispose]();
});

/** All operations that need a right, except the log, which has no end. */
const operations = () =>
  [...both.vault.vault.operations.values()].filter(
    ({ name, access, capability, streams, portClient }) =>
      access === 'token' &&
      portClient === undefined &&
      capability !== 'none' &&
      streams === undefined &&
      name !== 'cluster.readLog',
  );

/** Sends a request for the caller's own object, with changed fields. */
function askingBy(face: FaceName, operation: Operation, mine = both.requestFor(operation, 'mine')) {
  const [usual, mighty] =
    face === 'approval'
      ? [tokens.controlled, tokens.mightyControlled]
      : [tokens.usual, tokens.mighty];
  const token = operation.needsSudo({ shares: [], ...mine }) ? mighty : usual;
  const path = operation.policyPath(mine);
  return (more: object) => faces[face]({ operation, payload: { ...mine, ...more }, path, token });
}

/** The caller's existing objects and, for operations that create something, a new one. */
function ownThings(operation: Operation): readonly Payload[] {
  const mine = both.requestFor(operation, 'mine');
  const renamed = Object.entries(mine).map(([name, value]) => [
    name,
    value === 'mine' ? 'new' : value,
  ]);
  const isMaking = operation.effect === 'write' && Object.values(mine).includes('mine');
  return isMaking ? [mine, Object.fromEntries(renamed)] : [mine];
}

/** Each field is tested over each protocol, and over one of them with each name of the neighbour's objects. */
function namesOn(face: FaceName, operation: Operation, field: string): readonly string[] {
  const names = both.namesOfTheirs(operation, field);
  if (face === 'unary') return names;
  // Requests with another form there have ids in another place.
  const id = names.at(-1);
  return [...new Set([...names.slice(0, 1), ...(id === undefined ? [] : [id])])];
}

/** A name, for a field with one name or several. */
function naming(type: FieldSpec['type'], name: string): unknown {
  if (type === 'string') return name;
  if (typeof type !== 'object') return undefined;
  if ('list' in type) return type.list === 'string' ? [name] : undefined;
  return 'items' in type.message ? { items: [name] } : undefined;
}

const TOKEN = /"(?:client_)?token":"([^"]+)"/;
const SECRET_ID = /"secret_?[iI]d":"([^"]+)"/;

/** The rights of a token, or of the tokens that a secret id creates, as far as a role or policy can limit them. */
async function rightsIn(answer: string): Promise<Rights | undefined> {
  const { vault } = both;
  let token = TOKEN.exec(answer)?.[1];
  const secretId = SECRET_ID.exec(answer)?.[1];
  let ends: readonly unknown[] = [];
  if (secretId !== undefined) {
    const role = { mount: 'approle', role: 'mine' };
    const shown = await vault.call('approle.lookupSecretId', { ...role, secretId });
    ends = [shown.secretIdNumUses, shown.expirationAtMs];
    const { roleId } = await vault.call('approle.getRoleId', role);
    const login = { mount: 'approle', roleId, secretId };
    token = (await vault.call('approle.login', login)).token;
  }
  if (token === undefined) return undefined;
  const shown = await vault.call('token.lookup', { token }).catch(() => undefined);
  // Not a token, but for example the id by which others identify a user.
  if (shown === undefined) return undefined;
  const { policies, orphan, renewable, numUses, expiresAtMs, periodMs, boundCidrs, entityId } =
    shown;
  return {
    // A first login creates a new entity each time.
    names: [...policies, secretId === undefined ? String(entityId) : ''],
    flags: [orphan, renewable].map(Boolean),
    // 0 means unlimited.
    bounds: [numUses, expiresAtMs, ...ends].map((one) => Number(one) || Number.POSITIVE_INFINITY),
    periodMs: Number(periodMs),
    networks: boundCidrs,
  };
}

interface Rights {
  readonly names: readonly string[];
  readonly flags: readonly boolean[];
  readonly bounds: readonly number[];
  readonly periodMs: number;
  readonly networks: readonly string[];
}

function isWithin(given: Rights, usual: Rights): boolean {
  return (
    given.names.every((name) => usual.names.includes(name)) &&
    given.flags.every((flag, at) => !flag || usual.flags[at]) &&
    given.bounds.every((bound, at) => bound <= (usual.bounds[at] ?? 0)) &&
    given.periodMs <= usual.periodMs &&
    (usual.networks.length === 0 || given.networks.join() === usual.networks.join())
  );
}

/** Values that a caller might send to get more rights. */
function greedy(type: FieldSpec['type']): readonly unknown[] {
  if (type === 'bool') return [true, false];
  if (type === 'uint32' || type === 'uint64') return [0, 1_000_000];
  const texts = ['root', 'theirs', 'service', 'batch', '0.0.0.0/0'];
  return texts.map((one) => naming(type, one)).filter((one) => one !== undefined);
}

/** Rights are decided in one place for all protocols, so only the long suite tests each of them. */
const FACES: readonly FaceName[] = triesAll
  ? ['unary', 'pipeline', 'http', 'approval']
  : ['pipeline'];

describe.runIf(hasOutside).each(FACES)('a request by %s', (face) => {
  /** Operations that ran and didn't grant any rights. */
  const givingNone = new Set<string>();

  it('reaches no neighbour’s data through any field', { timeout: 300_000 }, async () => {
    const found = new Set<string>();
    // Operations that don't name an object are only tested over one protocol, because all of them would take minutes.
    const asked = (face === 'pipeline' ? operations() : operations().filter(namesObject)).filter(
      (_, at) => at % cases(3, 1) === 0,
    );
    for (const operation of asked)
      for (const own of ownThings(operation)) {
        const ask = askingBy(face, operation, own);
        const usual = await ask({}).catch(() => '');
        await both.undo();
        if (usual !== '' && !TOKEN.test(usual) && !SECRET_ID.test(usual))
          givingNone.add(operation.name);
        for (const [field, { type }] of Object.entries(operation.request))
          for (const name of namesOn(face, operation, field)) {
            const value = naming(type, name);
            if (value === undefined) break;
            const shown = await ask({ [field]: value }).catch(() => '');
            const isTold = shown.includes(CANARY) && !usual.includes(CANARY);
            if ((await both.undo()) || isTold) found.add(`${operation.name} ${field}`);
          }
      }
    expect([...found].filter((one) => !REACHING_OTHERS.has(one))).toEqual([]);
  });

  it('gets no more than its role or policy allows through any field', {
    timeout: 300_000,
  }, async () => {
    const found = new Set<string>();
    const giving = new Set<string>();
    for (const operation of operations().filter(({ name }) => !givingNone.has(name))) {
      const ask = askingBy(face, operation);
      // Operations on an existing token return its details, but don't create one.
      if (operation.request['token'] !== undefined) continue;
      const usual = await rightsIn(await ask({}).catch(() => ''));
      await both.undo();
      if (usual === undefined) continue;
      giving.add(operation.name);
      for (const [field, { type }] of Object.entries(operation.request))
        for (const value of greedy(type)) {
          const given = await rightsIn(await ask({ [field]: value }).catch(() => ''));
          if (given !== undefined && !isWithin(given, usual))
            found.add(`${operation.name} ${field}=${JSON.stringify(value)}`);
          await both.undo();
        }
    }
    expect([...found]).toEqual([]);
    const least = ['token.create', 'approle.createSecretId', 'approle.createCustomSecretId'];
    expect([...giving]).toEqual(expect.arrayContaining(least));
  });
});

it.runIf(hasOutside)('every operation works with the caller’s own resources', async () => {
  const undone: string[] = [];
  for (const operation of operations().filter(namesObject)) {
    await askingBy('unary', operation)({}).catch(() => undone.push(operation.name));
    await both.undo();
  }
  expect(undone.filter((name) => !NOT_TO_BE_DONE.has(name))).toEqual([]);
});
