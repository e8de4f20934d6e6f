import { inSlices } from '../../../lib/index.ts';
import {
  defineOperation,
  type Plugin,
  pluginError,
  type ReadContext,
  requesterOf,
} from '../../../vault/index.ts';
import { rootNamespace } from '../../../vault/namespaces/index.ts';
import { emptyTemplates, isDefaultPolicy, smallestChange } from '../../../vault/policy/index.ts';
import { rulesInSteps, whenRulesReady } from '../../../vault/policy-store/index.ts';
import { type KnownIdentity, storedPolicies } from '../../../vault/records/index.ts';
import type { Authenticator } from '../../../vault/tokens/index.ts';
import { breadth } from './breadth.ts';
import { earlierRules } from './earlier-rules.ts';
import { explanationOf, remedyOf } from './explanation.ts';
import { refusalSeenFrom } from './guest-refusal.ts';
import { linkingPaths } from './linking-paths.ts';
import { policyManagers } from './policy-managers.ts';
import { type PreviewDeps, previewPolicy } from './preview-policy.ts';
import { nodeOfRefusal, type StoredRefusal } from './refusal-memory.ts';
import type { RememberedRefusals } from './remembered-refusals.ts';
import { type WhoCanDeps, whoCan } from './who-can.ts';
import { whyRequest, whyResponse } from './why-messages.ts';

export interface WhyDeps extends WhoCanDeps {
  readonly refusals: RememberedRefusals;
  readonly authenticator: Authenticator;
  readonly acls: PreviewDeps['acls'];
}

/** `why.*`: explains each refusal by its id, and shows who has access to what. */
export function whyPlugin(deps: WhyDeps): Plugin {
  return {
    kind: 'system',
    type: 'why',
    about: 'Explains why requests were denied, and who has access.',
    errors: { 'why.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
    operations: [
      defineOperation({
        name: 'why.get',
        summary: 'Explains which rule denied a request, and what would allow it',
        pathTemplate: 'sys/why/{id}',
        capability: 'read',
        // A refusal is stored on the node that decided it.
        answeredBy: ({ id }) => nodeOfRefusal(id),
        request: whyRequest,
        response: whyResponse,
        run: { kind: 'read', handle: (context, { id }) => responseOf(deps, context, id) },
      }),
      whoCan(deps),
      breadth(deps),
      policyManagers(deps),
      previewPolicy(deps),
      earlierRules,
    ],
  };
}

async function responseOf(deps: WhyDeps, context: ReadContext, id: string) {
  const stored = deps.refusals.find(id, context.nowMs);
  const found = stored && refusalSeenFrom(context.namespace, stored);
  if (stored === undefined || found === undefined) {
    throw pluginError(
      'why.not-found',
      'Cannot explain the refusal: there was no such refusal here, or it was over a day ago, or the node has restarted since',
    );
  }
  const { question, objection, who } = found;
  const grant = question?.grant;
  const bound = question?.bound;
  const policies = bound?.policies ?? who.policies;
  const deciding =
    grant === undefined ? [] : await policiesWith(context, found, grant.path, policies);
  // No change of policies is suggested for a signed token, because nobody can change what it says.
  const isSigned = bound?.kind === 'authorization-details';
  const change = question === undefined || isSigned ? undefined : smallestChange(question);
  const silent =
    question === undefined
      ? []
      : await silentRules(
          context,
          found,
          await whenRulesReady(() => identityBehind(deps, context, stored)),
          question.path,
        );
  const own = policies.filter((name) => !isDefaultPolicy(name));
  return {
    explanation: [
      explanationOf(found, deciding),
      ...silent,
      ...(await whenRulesReady(() => byLinks(deps, context, stored))),
    ].join(' '),
    operation: found.operation,
    path: found.path,
    capabilities: found.capabilities,
    namespace: found.namespace,
    displayName: who.displayName,
    accessor: who.accessor,
    policies: who.policies,
    policyNamespace: who.namespace.path,
    remoteAddress: found.remoteAddress,
    correlationId: found.correlationId,
    firstAtMs: found.firstAtMs,
    lastAtMs: found.lastAtMs,
    times: found.times,
    because: question?.because ?? objection?.because ?? '',
    rule: grant?.path ?? '',
    rulePolicies: deciding,
    change: change?.text ?? '',
    changePolicies: change?.how === 'replace' ? deciding : own,
    replaces: change?.how === 'replace',
    allowedByNow: await whenRulesReady(() => isAllowedNow(deps, context, stored)),
    remedy: remedyOf(found),
  };
}

/** Returns those of the named policies that have a rule for exactly this path now. */
async function policiesWith(
  context: ReadContext,
  found: StoredRefusal,
  path: string,
  policies: readonly string[],
): Promise<readonly string[]> {
  const names = [];
  for (const name of policies) {
    const rules = await currentRules(context, found, name);
    if (rules.some((rule) => rule.path === path)) names.push(name);
  }
  return names;
}

async function currentRules(context: ReadContext, { who }: StoredRefusal, policy: string) {
  const record = storedPolicies.read(context.storage, who.namespace.uuid, [policy]);
  if (record === undefined) return [];
  return await inSlices(rulesInSteps(record), requesterOf(context));
}

/** Who the token's owner is for the policies that have decided; "ended" if the token is no longer valid. */
function identityBehind(
  { authenticator }: WhyDeps,
  { nowMs }: ReadContext,
  { who, question }: StoredRefusal,
): KnownIdentity | 'ended' | undefined {
  const caller = authenticator.findByHash(who.hash, who.namespace, nowMs);
  if (caller === undefined) return 'ended';
  const { identity } = caller;
  if (identity === undefined || question?.added === undefined) return identity;
  const { path } = question.added.namespace;
  const { guests } = authenticator;
  const all = guests.identitiesOf(
    who.namespace,
    identity,
    guests.namespaceOf(rootNamespace, `${path}/`),
  );
  return all.find(({ namespace }) => namespace.path === path)?.identity;
}

/** Describes the rules that would apply to the path if their templates had a value for this caller. */
async function silentRules(
  context: ReadContext,
  found: StoredRefusal,
  identity: KnownIdentity | 'ended' | undefined,
  path: string,
): Promise<readonly string[]> {
  if (identity === 'ended') return [];
  const sentences = [];
  for (const name of new Set([...found.who.policies, ...(identity?.policies ?? [])]))
    for (const rule of await currentRules(context, found, name)) {
      const empty = emptyTemplates(rule, identity, path);
      if (empty.length === 0) continue;
      const have = empty.length === 1 ? 'has' : 'have';
      sentences.push(
        `The rule for "${rule.path}" in "${name}" has no effect: ${empty.join(' and ')} ${have} no value for this token.`,
      );
    }
  return sentences;
}

/** Says if a token that was refused a secret can get some of its values through links. */
function byLinks(deps: WhyDeps, context: ReadContext, found: StoredRefusal): readonly string[] {
  const { who, question } = found;
  // Paths only mean the same if the token, the refusal and this request are in one namespace.
  const isHere = [found.namespace, who.namespace.path].every((at) => at === context.namespace.path);
  if (question?.capability !== 'read' || !isHere) return [];
  const acl = deps.authenticator.findByHash(who.hash, who.namespace, context.nowMs)?.acl;
  const readable = linkingPaths(deps.engines, context, question.path).find((path) =>
    acl?.allows({ path, capability: 'read', sudo: false, parameters: () => ({}) }),
  );
  return readable === undefined
    ? []
    : [`The token may read "${readable}", which is allowed to link to this secret.`];
}

/** Checks the token's present policies, but not the fields of the request, because these aren't stored. */
function isAllowedNow(
  { authenticator }: WhyDeps,
  { nowMs }: ReadContext,
  { who, question }: StoredRefusal,
): boolean {
  if (question === undefined || question.because === 'parameters') return false;
  const caller = authenticator.findByHash(who.hash, who.namespace, nowMs);
  const { asked, capability, sudo } = question;
  if (caller === undefined) return false;
  const { guests } = authenticator;
  const { acl } = guests.callerIn(caller, guests.namespaceOf(who.namespace, asked.path));
  return acl.allows({ ...asked, capability, sudo, parameters: () => ({}) });
}
