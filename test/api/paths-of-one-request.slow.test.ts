import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findRouteShape } from '../../src/api/http/spec/route-shape.ts';
import { allRoutes } from '../../src/api/http/vault-api/all-routes.ts';
import type { Payload } from '../../src/lib/index.ts';
import { httpNames, type Operation } from '../../src/vault/index.ts';
import { cases } from '../harness/all-cases.ts';
import { Neighbours } from '../harness/neighbours.ts';
import { type Faces, openFaces } from './faces.ts';

/** A path of the API's document, and what is requested there. */
interface Place {
  readonly operation: Operation;
  readonly fields: readonly string[];
  readonly payload: Payload;
  readonly path: string;
}

/** Operations that do the same at different paths. Others share their code, by which they are found. */
const SAME: Readonly<Record<string, string>> = Object.fromEntries(
  ['Entity', 'Group', 'EntityAlias', 'GroupAlias'].flatMap((what) =>
    ['', 'ById', 'ByName'].map((by) => [`identity.put${what}${by}`, `put${what}`]),
  ),
);

/** Fields that a path can contain, if the usual request of an operation leaves them out. */
const FIELDS: Payload = {
  leaseId: 'database/creds/mine/x',
  issuerRef: 'default',
  role: 'mine',
  algorithm: 'sha2-512',
  hashAlgorithm: 'sha2-512',
  bytes: 16,
  source: 'platform',
  version: 'latest',
  issuerName: 'new',
  sink: 'file',
  plugin: 'kv',
  accessor: 'x',
  token: 'x',
  paths: ['a'],
  noParent: true,
};

/** Requests at the second path aren't those that the first one is about. */
const OTHERS = new Set([
  // A role limits what can be created.
  'auth/token/create/mine auth/token/create-orphan',
  'auth/token/create-orphan auth/token/create/mine',
  'auth/token/create/mine auth/token/create',
  'auth/token/create auth/token/create/mine',
  // This one is about the caller's own token.
  'sys/capabilities sys/capabilities-self',
  'sys/capabilities-self sys/capabilities',
  'sys/capabilities-accessor sys/capabilities-self',
  'sys/capabilities-self sys/capabilities-accessor',
  // All headers, whichever is named.
  'sys/config/auditing/request-headers/x sys/config/auditing/request-headers',
  // The list with details contains more.
  'secret/detailed-metadata/mine secret/metadata/mine',
  'secret/detailed-metadata secret/metadata',
]);

/** At these paths, the effect of a request also depends on its body, or it consists of several requests. */
const BODY_DECIDES = /^(?:auth\/token\/create|sys\/capabilities|secret\/detailed-metadata)/;

/** Views that send plain requests. Rules for those apply to them, and their own paths are not paths of policies. */
const VIEWS = /^(?:secret\/linked-fields|agent-registry\/definition)\//;

const ALL = '"create", "read", "update", "delete", "list", "scan", "patch", "sudo"';

let both: Neighbours;
let faces: Faces;
let groups: readonly (readonly Place[])[];
const named: Record<string, Payload> = {};
beforeAll(async () => {
  both = await Neighbours.start();
  faces = await openFaces(both.vault, '');
  for (const kind of ['entity', 'group']) {
    const put = `identity.put${kind === 'entity' ? 'Entity' : 'Group'}ByName`;
    const { id } = await both.vault.call(put, { name: 'auditors' });
    named[kind] = { id, name: 'auditors' };
  }
  const { id: entityId } = await both.vault.call('identity.putEntity', { name: 'robot' });
  const agent = { displayName: 'robot', entityId };
  named['agent-registry'] = { ...agent, ...(await both.vault.call('registry.register', agent)) };
  both.remember();
  groups = await placesByRequest();
});
afterAll(async () => {
  await faces[Symbol.asyncDispose]();
  await both[Symbol.asyncDispose]();
});

async function placesByRequest(): Promise<readonly (readonly Place[])[]> {
  const { operations } = both.vault.vault;
  const routes = allRoutes(
    operations,
    () => ({ isReplica: false }) as never,
    () => 0,
  );
  const found = new Map<unknown, Place[]>();
  for (const route of routes.filter(({ isHint }) => isHint !== true)) {
    const { operation: face } = await findRouteShape(route, operations);
    const operation = operations.get(face?.name ?? '');
    if (operation?.access !== 'token' || operation.capability === 'none') continue;
    const { template } = route;
    const payload = payloadOf(operation, template);
    const fields = [...template.matchAll(/\{(\w+)\}/g)].map(([, field = '']) =>
      field === 'id' && 'leaseId' in operation.request ? 'leaseId' : field,
    );
    let at = 0;
    const path = template.replace(/\{\w+\}/g, () => {
      const field = fields[at++] ?? '';
      const value = payload[field] ?? FIELDS[field];
      return typeof value === 'string' || typeof value === 'number' ? String(value) : 'x';
    });
    const key = SAME[operation.name] ?? operation.run;
    const same = found.get(key) ?? [];
    if (!same.some((one) => one.path === path)) same.push({ operation, fields, payload, path });
    found.set(key, same);
  }
  return [...found.values()].filter((same) => same.length > 1);
}

function payloadOf(operation: Operation, template: string): Payload {
  const more = Object.entries(FIELDS).filter(([field]) => field in operation.request);
  const [, kind = ''] =
    /^(?:identity\/)?(entity|group|agent-registry)(?:\/|$)/.exec(template) ?? [];
  const usual = both.requestFor(operation, 'mine');
  const payload = { ...Object.fromEntries(more), ...usual, ...named[kind] };
  // A token is named in one way.
  const unused = template.endsWith('-accessor') ? 'token' : 'accessor';
  return Object.fromEntries(Object.entries(payload).filter(([field]) => field !== unused));
}

/** Whether a request at one path can be the same as at another, because each can say what the other one does. */
function isSame(called: Place, other: Place): boolean {
  if (VIEWS.test(other.path) || OTHERS.has(`${other.path} ${called.path}`)) return false;
  return canSay(called, other.fields) && canSay(other, called.fields);
}

/** Whether the path or the body of a request has these fields. */
function canSay({ operation, fields: inPath }: Place, fields: readonly string[]): boolean {
  const { name, request, pathTemplate } = operation;
  return fields.every((field) => {
    if (inPath.includes(field) || field === 'source') return true;
    const spec = request[field];
    const isInBody = name.startsWith('identity.') || !pathTemplate.includes(`{${field}}`);
    return spec !== undefined && httpNames(field, spec).length > 0 && isInBody;
  });
}

/** How a rule can restrict a path that another rule allows. */
const RESTRICTIONS = [
  ['deny', 'capabilities = ["deny"]', 1],
  ['limit on parameters', `capabilities = [${ALL}]\nrequired_parameters = ["never_given"]`, 3],
  [
    'need for approval',
    `capabilities = [${ALL}]
     control_group = { factor "a" { identity { group_names = ["auditors"], approvals = 1 } } }`,
    3,
  ],
] as const;

describe.each(RESTRICTIONS)('a %s at one path of a request', (kind, rule, step) => {
  it('applies at all others', { timeout: 300_000 }, async () => {
    const open: string[] = [];
    let pairs = 0;
    for (const same of groups.filter((_, at) => at % cases(step, 1) === 0))
      for (const restricted of same) {
        const { capability } = restricted.operation;
        const isUnlimited =
          capability === 'list' || capability === 'delete' || capability === 'scan';
        if (kind === 'limit on parameters' && isUnlimited) continue;
        const policy = `path "*" { capabilities = [${ALL}] }\npath "${restricted.path}" { ${rule} }`;
        const token = await both.tokenOf('ana', policy);
        // Writes of a call are undone, but the token stays.
        both.remember();
        for (const called of same.filter((one) => one !== restricted && isSame(one, restricted))) {
          pairs++;
          const shown = await faces.http({ ...called, token }).catch(String);
          if (!/permission denied|"wrap_info":\{/i.test(shown))
            open.push(`${restricted.path} at ${called.path}: ${shown.slice(0, 100)}`);
          await both.undo();
          // Without the fields in its body, nobody can say more about a path.
          const isDecided = restricted.fields.every((field) => called.fields.includes(field));
          if (kind !== 'deny' || !isDecided || BODY_DECIDES.test(called.path)) continue;
          if (VIEWS.test(called.path)) continue;
          const paths = [called.path];
          const answer = await both.vault.call('token.capabilities', { token, paths });
          const capabilities = answer.paths[0]?.capabilities ?? [];
          const { capability: needed } = called.operation;
          if (capabilities.includes(needed === 'create-or-update' ? 'update' : needed))
            open.push(`${restricted.path} in the capabilities of ${called.path}`);
        }
      }
    expect(open).toEqual([]);
    expect(pairs).toBeGreaterThan(step === 1 ? 150 : 30);
  });
});
