import { neededCapability } from '../../plugin/operations/define-operation.ts';
import type { AclQuestion } from '../../policy/acl.ts';
import { isLacking } from '../../policy/extended-acl.ts';
import { folderPath, isOfFolder } from '../../policy/policy-rule.ts';
import type { Caller } from '../../records/caller.ts';
import { PolicyRefusal } from '../../tokens/policy-refusal.ts';
import type { RequestDeps } from '../request-deps.ts';
import type { ResolvedRequest } from '../resolved-request.ts';
import { pathForPolicies, policyRefusal } from './authorise.ts';

type Asked = Pick<ResolvedRequest, 'operation' | 'namespace' | 'policyPath'>;

/** Paths that act on the calling token itself, in whichever namespace they are requested. */
const OF_OWN_TOKEN = /^(?:cubbyhole(?:\/|$)|auth\/token\/[a-z]+-self$)/;

/**
 * Authorises a request with the caller's own policies, and adds those of the namespaces below one by one while they lack
 * the right. So a request that the own policies allow runs without anything that a tenant has written.
 * @throws StrongroomError what the last attempt has thrown.
 */
export function withGuestRights<Allowed>(
  { authenticator: { guests } }: Pick<RequestDeps, 'authenticator'>,
  asked: Asked,
  caller: Caller,
  authoriseAs: (caller: Caller) => Allowed,
): Allowed {
  const { operation, namespace } = asked;
  // These operations show what the caller may see, and their handlers check that.
  if (operation.capability === 'none' && operation.alsoNeeds === undefined)
    return authoriseAs(guests.callerIn(caller, namespace));
  let steps: Caller[] | undefined;
  for (let as = caller; ; ) {
    try {
      return authoriseAs(as);
    } catch (error) {
      if (!(error instanceof PolicyRefusal) || !isLacking(error.question.because)) throw error;
      steps ??= [...guests.stepsOf(caller, namespace)];
      const next = steps.shift();
      if (next === undefined) throw error;
      requireAtHome(asked, next);
      as = next;
    }
  }
}

/**
 * Does the slow work for a tenant's policies beforehand, unless the caller's own seem to decide the request. Await the
 * result if there is one. @throws StrongroomError
 */
export function prepareGuestRights(
  { authenticator: { guests } }: Pick<RequestDeps, 'authenticator'>,
  asked: Asked,
  caller: Caller,
): Promise<unknown> | undefined {
  const { namespace } = asked;
  if (caller.identity === undefined || caller.namespace.path === namespace.path) return undefined;
  if (asked.operation.capability === 'none') return guests.prepare(caller, namespace);
  const question = plainQuestion(asked);
  const path = pathForPolicies(caller, namespace, question.path);
  return isLacking(caller.acl.judge({ ...question, path }))
    ? guests.prepare(caller, namespace)
    : undefined;
}

function plainQuestion({ operation, policyPath }: Asked): AclQuestion {
  const capability = neededCapability(operation, true);
  const path = isOfFolder(capability) ? folderPath(policyPath) : policyPath;
  return { path, capability, sudo: false, parameters: () => ({}) };
}

/** A tenant cannot let a token renew itself, or store data in its namespace, unless its own policies do so there. */
function requireAtHome(asked: Asked, { withoutGuestRights: own }: Caller): void {
  if (own === undefined || !OF_OWN_TOKEN.test(asked.policyPath)) return;
  const question = plainQuestion(asked);
  if (!own.acl.allows(question)) throw policyRefusal(own, question);
}
