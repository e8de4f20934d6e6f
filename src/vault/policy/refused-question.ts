import { type Acl, type AclQuestion, type Bound, isLimited, type Judgement } from './acl.ts';
import { type AddedPolicies, ExtendedAcl } from './extended-acl.ts';
import type { Grant } from './grant.ts';
import { type ParameterFaults, parameterFaults } from './parameters.ts';
import { type Capability, type Factor, folderPath } from './policy-rule.ts';

/** A refused check of a caller's policies, and the reason. It contains no values from the request. */
export interface RefusedQuestion {
  /** The path whose rule decided, as the policies see it. */
  readonly path: string;
  /** All paths of the request, of which `path` is one. */
  readonly asked: Pick<AclQuestion, 'path' | 'alsoAllowedAt' | 'alsoLimitedAt'>;
  readonly capability: Capability;
  readonly sudo: boolean;
  readonly because: Exclude<Judgement, 'allowed'>;
  /** The deciding grant; undefined if no rule matches. */
  readonly grant: Grant | undefined;
  /** The limit that refuses the request, if the caller's own policies allow it. */
  readonly bound?: Bound;
  /** The policies of a namespace below the caller's that refuse the request, if their own only lack the right. */
  readonly added?: AddedPolicies;
  /** The approvals that are needed at all of the request's paths, if that is the reason. */
  readonly factors: readonly Factor[];
  readonly fields: ParameterFaults;
  /** Whether the folder with the same name may be listed, which a rule for the exact path would also decide. */
  readonly isListable: boolean;
}

const FIELDS_MAX = 16;

/** Explains why the rules refuse a request. @returns undefined if the rules allow the request. */
export function refusedQuestion(acl: Acl, question: AclQuestion): RefusedQuestion | undefined {
  const { judgement: because, path } = acl.decide(question);
  if (because === 'allowed') return undefined;
  const { capability, sudo, alsoAllowedAt, alsoLimitedAt } = question;
  const side = acl.sides.find((candidate) => candidate.acl.decide(question).judgement === because);
  const { acl: rules, bound } = side ?? { acl };
  const grant = rules.decidingGrant(path, capability);
  const added =
    rules instanceof ExtendedAcl ? rules.deciderOf({ ...question, isUse: false }) : undefined;
  const fields =
    grant?.limits === undefined || !isLimited(capability)
      ? NO_FAULTS
      : parameterFaults(grant.limits, question.parameters(), question.fields);
  const isListable = rules.allows({
    path: folderPath(path),
    capability: 'list',
    sudo: false,
    parameters: () => ({}),
  });
  return {
    path,
    asked: { path: question.path, alsoAllowedAt, alsoLimitedAt },
    capability,
    sudo,
    because,
    grant,
    ...(bound === undefined ? {} : { bound }),
    ...(added === undefined ? {} : { added }),
    factors: because === 'approval' ? acl.approversFor(question) : [],
    fields: {
      lacking: fields.lacking.slice(0, FIELDS_MAX),
      refused: fields.refused.slice(0, FIELDS_MAX),
      deniedAs: fields.deniedAs,
    },
    isListable,
  };
}

const NO_FAULTS: ParameterFaults = { lacking: [], refused: [], deniedAs: [] };
