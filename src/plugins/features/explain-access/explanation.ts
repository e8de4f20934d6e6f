import { shellWord } from '../../../lib/index.ts';
import type { Grant, RefusedQuestion } from '../../../vault/policy/index.ts';
import type { StoredRefusal } from './refusal-memory.ts';

/** Explains a refusal in a few sentences. */
export function explanationOf(
  { who, operation, path, capabilities, question, objection }: StoredRefusal,
  /** The policies with the rule that decided. */
  deciding: readonly string[],
): string {
  const name =
    who.hash === ''
      ? 'Somebody'
      : who.displayName === ''
        ? 'A token'
        : `The token "${who.displayName}"`;
  const needs =
    capabilities.length === 0 ? '' : `, which needs ${capabilities.join(' and ')} on "${path}"`;
  const reason = objection?.reason ?? (question && reasonOf(question, who.policies, deciding));
  const where =
    question?.added === undefined
      ? ''
      : ` It belongs to a namespace above "${who.namespace.path}", whose groups give it policies.`;
  return `${name} requested ${operation}${needs}.${where} ${reason}.`;
}

/** Suggests what the caller can do if the denying rule is intended, so that no other rule should be added. */
export function remedyOf({ operation, path, question, objection }: StoredRefusal): string {
  if (objection !== undefined) return objection.remedy;
  if (question?.bound?.kind === 'authorization-details')
    return 'Ask the issuer for a token whose authorization_details name this path and capability';
  switch (question?.because) {
    case 'wrapping':
      return `Request a wrapped response${question.grant === undefined ? '' : boundsOf(question.grant)}: --wrap-ttl on the command line, X-Vault-Wrap-TTL over HTTP, x-strongroom-wrap-ttl-ms over gRPC`;
    case 'partial':
      return 'The rule shows only a part on purpose. Use a plain read or list, or remove the limit from the rule';
    case 'approval':
      if (/^cluster\.(?:save|restore)Snapshot$/.test(operation))
        return 'A snapshot cannot be submitted for approval: use a token that needs none for it';
      return operation.endsWith('.get')
        ? `Ask others to approve it: strongroom approval ask ${shellWord(path)} "what it is needed for"`
        : 'Ask others to approve it: repeat the command with --reason, or the request over HTTP with the header X-Strongroom-Reason';
    default:
      return '';
  }
}

/** Formats a rule's time limits in seconds, as in the request. */
function boundsOf({ wrapping }: Grant): string {
  const { minMs = 0, maxMs = 0 } = wrapping ?? {};
  const least = minMs > 0 ? ` for ${minMs / 1000} s at least` : '';
  return maxMs > 0 ? `${least}${minMs > 0 ? ' and' : ' for'} ${maxMs / 1000} s at most` : least;
}

function reasonOf(
  check: RefusedQuestion,
  policies: readonly string[],
  deciding: readonly string[],
): string {
  const { bound } = check;
  if (bound === undefined) return ownReason(check, policies, deciding);
  return bound.kind === 'ceiling'
    ? `The ceiling of the AI agent doesn't allow it: ${ownReason(check, bound.policies, deciding)}`
    : 'The authorization_details of its signed token do not allow it';
}

function ownReason(
  { because, grant, fields, sudo, capability }: RefusedQuestion,
  policies: readonly string[],
  deciding: readonly string[],
): string {
  if (grant === undefined) {
    return policies.length === 0
      ? 'It has no policies'
      : `No rule of its policies (${policies.join(', ')}) matches that path`;
  }
  const from = deciding.map((name) => `"${name}"`).join(' and ');
  const rule = `The rule for "${grant.path}"${from === '' ? '' : ` in ${from}`} decides`;
  const parts = grant.partial?.capabilities.map((one) => `${one} in part`) ?? [];
  const allowed = [...grant.capabilities, ...parts].sort().join(', ') || 'nothing';
  switch (because) {
    case 'deny':
      return `${rule}, and denies everything`;
    case 'wrapping':
      return `${rule}, and allows only wrapped responses${boundsOf(grant)}`;
    case 'approval':
      return `${rule}, and allows it only when others have approved it`;
    case 'partial':
      if (capability !== 'read')
        return `${rule}, and allows only filtered lists, but this request cannot be filtered`;
      return `${rule}, and allows reading only the fields ${grant.partial?.fields.join(', ')}, but this request needs the whole secret`;
    case 'sudo':
    case 'capability':
      return `${rule}, and allows only ${allowed}${sudo && grant.capabilities.has(capability) ? ', without sudo' : ''}`;
    case 'parameters': {
      const wants =
        fields.lacking.length === 0 ? '' : `requires the field ${fields.lacking.join(', ')}`;
      const refuses =
        fields.refused.length === 0
          ? ''
          : `does not allow ${fields.refused.join(', ')}, or not with this value`;
      return `${rule}, and ${[wants, refuses].filter((text) => text !== '').join(', and ') || 'does not allow this data'}`;
    }
    case 'no-rule':
      return rule;
  }
}
