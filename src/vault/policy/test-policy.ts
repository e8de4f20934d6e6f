import { atOnce, type Payload } from '../../lib/index.ts';
import { Acl, type AclQuestion } from './acl.ts';
import { ROOT_POLICY_NAME } from './default-policies.ts';
import { amongMounts, withMeantDenials } from './meant-denials.ts';
import type { ParameterFields } from './parameter-fields.ts';
import { parsePolicy } from './parse-policy.ts';
import { type Capability, folderPath, isOfFolder } from './policy-rule.ts';
import { refusedQuestion } from './refused-question.ts';
import { warningsOf } from './rule-warnings.ts';
import { smallestChange } from './smallest-change.ts';

export interface PolicyVerdict {
  readonly allowed: boolean;
  /** The path of the deciding rule; absent if none matches. */
  readonly rule: string | undefined;
  /** All capabilities at this path. */
  readonly capabilities: readonly string[];
  /** For several policies: those that contain the deciding rule. */
  readonly policies?: readonly string[];
  /** For several policies: a rule in HCL that would allow the request; absent if it is allowed. */
  readonly change?: string;
  /** Warnings about rules that can never have an effect; absent if there are none. */
  readonly warnings?: readonly string[];
}

/**
 * Checks a request against policies, without a server.
 * @param policies the text of one policy, or all policies of a token by name.
 * @param parameters the request's fields, for rules that limit them.
 * @throws StrongroomError `policy.invalid`
 */
export function testPolicy(
  policies: string | ReadonlyMap<string, string>,
  path: string,
  capability: Capability,
  request: TestedRequest = {},
): PolicyVerdict {
  const texts = typeof policies === 'string' ? new Map([['', policies]]) : policies;
  const rules = [...texts.values()].map(parsePolicy);
  const find = amongMounts([...(request.mounts ?? [])].map(([at, type]) => ({ path: at, type })));
  const meant = rules.map((own) => atOnce(withMeantDenials(own, find)));
  const acl = texts.has(ROOT_POLICY_NAME) ? Acl.root : Acl.of(meant, [...texts.keys()]);
  const warnings = rules.flatMap((rule) => warningsOf(rule));
  const question = testedQuestion(path, capability, request);
  const requestedPath = question.path;
  const refused = refusedQuestion(acl, question);
  const deciding = acl.decidingGrant(requestedPath, capability);
  return {
    allowed: refused === undefined,
    rule: deciding?.path,
    capabilities: acl.capabilities(requestedPath),
    ...(typeof policies === 'string' ? {} : { policies: deciding?.policies ?? [] }),
    ...(typeof policies === 'string' || refused === undefined
      ? {}
      : { change: smallestChange(refused)?.text ?? '' }),
    ...(warnings.length === 0 ? {} : { warnings }),
  };
}

export function testedQuestion(
  path: string,
  capability: Capability,
  { sudo = false, parameters = {}, fields }: TestedRequest = {},
): AclQuestion {
  const bare = path.replace(/^\//, '');
  const requestedPath = isOfFolder(capability) ? folderPath(bare) : bare;
  // A part counts as allowed, so that a test for `deny` never passes while some fields or names can be seen.
  return {
    path: requestedPath,
    capability,
    sudo,
    isPartEnough: true,
    parameters: () => parameters,
    ...(fields && { fields }),
  };
}

interface TestedRequest {
  /** The type of the engine at each path. */
  readonly mounts?: ReadonlyMap<string, string>;
  readonly sudo?: boolean;
  readonly parameters?: Payload;
  readonly fields?: ParameterFields;
}
