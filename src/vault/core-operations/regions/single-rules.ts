/**
 * Each rule as a setting with its own path. A request also needs the right to do the same at `sys/config/consistency`,
 * because a policy that restricts that path may allow the paths below it with a wildcard.
 */

import { type Payload, rethrowUnless, StrongroomError } from '../../../lib/index.ts';
import { revision } from '../../plugin/messages/common-fields.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import { text } from '../../plugin/operations/path-template.ts';
import { insideOf } from '../../plugin/settings/changed-fields.ts';
import { steeringFields } from '../../plugin/settings/setting-fields.ts';
import { consistencySetting } from '../../records/consistency-record.ts';
import { pathSegments } from '../../storage/paths.ts';
import {
  type ConsistencyDeps,
  changeRule,
  changes,
  EMPTY,
  findMount,
  ownRule,
  removeRule,
  ruledMounts,
  ruleInForce,
} from './consistency-operations.ts';
import { fullPathOf } from './rule-warnings.ts';

const PATH = 'sys/config/consistency';
const reading = {
  rootNamespaceOnly: true,
  alsoNeeds: () => ({ access: [{ path: PATH, anyOf: ['read'] }] }) as const,
} as const;
const writing = { rootNamespaceOnly: true, needsSudo: () => true } as const;
const path = {
  type: 'string',
  max: 2048,
  about: 'A mount with its namespace, such as "team/secret" or "auth/approle"',
} as const;

interface Scope {
  readonly what: 'Cluster' | 'Mount';
  readonly pathTemplate: string;
  readonly request: { readonly path: typeof path } | Record<never, never>;
  /** The mount that a request names; "" for the cluster. */
  mountOf(request: Payload): string;
}

const scopes: readonly Scope[] = [
  { what: 'Cluster', pathTemplate: `${PATH}/cluster`, request: {}, mountOf: () => '' },
  {
    what: 'Mount',
    pathTemplate: `${PATH}/mounts/{path}`,
    request: { path },
    mountOf: (request) =>
      pathSegments(text(request['path'] ?? request['mount']).replace(/^\/|\/$/g, ''), 'path').join(
        '/',
      ),
  },
];

export function singleRuleOperations(deps: ConsistencyDeps): readonly Operation[] {
  return [
    ...scopes.flatMap((scope) => [
      putRule(deps, scope),
      getRule(deps, scope),
      deleteRule(deps, scope),
    ]),
    listRules(deps),
  ];
}

function putRule(deps: ConsistencyDeps, scope: Scope): Operation {
  const { what, pathTemplate } = scope;
  return defineOperation({
    ...writing,
    name: `consistency.put${what}Rule`,
    summary: `Replaces the ${what.toLowerCase()}'s own rule`,
    pathTemplate,
    capability: 'update',
    setting: {
      alsoChangedBy: ['consistency.set', 'consistency.delete'],
      concerns: (_, { mount }) => mount === undefined || (mount === '') === (what === 'Cluster'),
      targetOf: (_, request) => ({ path: scope.mountOf(request) }),
      writtenAs: ({ outageRoles }) => ({ outageRoles: insideOf(outageRoles) }),
      omitsUnset: true,
    },
    request: { ...scope.request, ...changes },
    response: ruleInForce,
    run: {
      kind: 'procedure',
      handle(c, request) {
        const mount = scope.mountOf(request);
        c.secrets.requireRequest('consistency.set', { ...request, mount });
        return changeRule(deps, c, { ...request, mount }, (before, sent) => {
          if (Object.keys(before).some((field) => !(field in sent)))
            c.secrets.requireRequest('consistency.delete', { mount });
          return sent;
        });
      },
    },
  });
}

function getRule(deps: ConsistencyDeps, scope: Scope): Operation {
  const { what, pathTemplate } = scope;
  return defineOperation({
    ...reading,
    name: `consistency.get${what}Rule`,
    summary: `Shows the fields that the ${what.toLowerCase()}'s own rule sets`,
    pathTemplate,
    capability: 'read',
    request: scope.request,
    response: { revision, ...changes, outageRoles: { ...changes.outageRoles, toHttp: insideOf } },
    run: {
      kind: 'read',
      handle({ storage }, request) {
        const mount = scope.mountOf(request);
        const uuid = mount === '' ? undefined : findMount(deps, mount).uuid;
        const rule = ownRule(consistencySetting.read(storage) ?? EMPTY, uuid);
        if (Object.keys(rule).length === 0)
          throw new StrongroomError('config.not-found', 'Cannot find the rule: none is set here');
        const { outageRoles, ...limits } = rule;
        return { ...limits, ...(outageRoles && { outageRoles: { items: outageRoles } }) };
      },
    },
  });
}

function deleteRule(deps: ConsistencyDeps, scope: Scope): Operation {
  const { what, pathTemplate } = scope;
  return defineOperation({
    ...writing,
    name: `consistency.delete${what}Rule`,
    summary: `Removes the ${what.toLowerCase()}'s own rule, and no other`,
    pathTemplate,
    capability: 'delete',
    request: { ...scope.request, ...steeringFields },
    response: { revision },
    run: {
      kind: 'write',
      async handle(c, request) {
        const mount = scope.mountOf(request);
        c.secrets.requireRequest('consistency.delete', { mount });
        // The rule of a deleted mount has been removed with it.
        await removeRule(deps, c.storage, mount).catch((error: unknown) =>
          rethrowUnless(error, ['mount.not-found']),
        );
        return {};
      },
    },
  });
}

function listRules(deps: ConsistencyDeps): Operation {
  return defineOperation({
    ...reading,
    name: 'consistency.listMountRules',
    summary: 'Lists the mounts that have their own rule',
    pathTemplate: `${PATH}/mounts`,
    capability: 'list',
    request: {},
    response: { revision, keys: { type: { list: 'string' }, about: 'Their paths, sorted' } },
    run: {
      kind: 'read',
      async handle({ storage }) {
        const ruled = await ruledMounts(deps, storage, consistencySetting.read(storage) ?? EMPTY);
        return { keys: [...ruled.values()].map(fullPathOf).sort() };
      },
    },
  });
}
