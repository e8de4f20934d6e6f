import { hasCode } from '../../../lib/index.ts';
import type { SignedClaims } from '../../contract/signed-token-verifier.ts';
import { wrongCredentials } from '../../plugin/logins/wrong-credentials.ts';
import { Acl } from '../../policy/acl.ts';
import { AlternativeAcl } from '../../policy/alternative-acl.ts';
import { fillTemplates, type TemplateFacts } from '../../policy/fill-templates.ts';
import { parsePolicy } from '../../policy/parse-policy.ts';
import { allowable, type PolicyRule } from '../../policy/policy-rule.ts';

/** The only type of authorization details that applies here. Others are for other servers (RFC 9396 2). */
const TYPE = 'vault:path_access';
const DETAILS_MAX = 64;
const KNOWN: ReadonlySet<unknown> = new Set([...allowable, 'deny']);

/** The rules of each detail, which allow requests independently of each other. */
export type AuthorizationDetails = readonly (readonly PolicyRule[])[];

/**
 * Reads what a signed token allows. Undefined if it doesn't say.
 * @throws StrongroomError `auth.wrong-credentials` if part of it can't be understood.
 */
export function detailsIn(claims: SignedClaims): AuthorizationDetails | undefined {
  const input = claims['authorization_details'];
  if (input === undefined) return undefined;
  if (!Array.isArray(input)) throw refused('is not a list');
  const own = (input as readonly unknown[]).filter((item) => Object(item).type === TYPE);
  if (own.length > DETAILS_MAX) throw refused(`has over ${DETAILS_MAX} details`);
  return own.flatMap((item) => {
    const rules = rulesOf(item as Readonly<Record<string, unknown>>);
    return rules === undefined ? [] : [rules];
  });
}

/** Returns the rights that a token's authorization details grant to this identity. */
export function aclOfDetails(details: AuthorizationDetails, facts: TemplateFacts): Acl {
  return new AlternativeAcl(
    details.map((rules) => {
      const { rules: filled, refused: denied } = fillTemplates(
        rules.filter(({ templated }) => templated === true),
        facts,
      );
      const plain = rules.filter(({ templated }) => templated !== true);
      return Acl.over(Acl.of([plain]), { policies: [filled], names: [], refused: denied });
    }),
  );
}

/** Parses one authorization detail as a policy rule, because it has the same fields. */
function rulesOf(detail: Readonly<Record<string, unknown>>): readonly PolicyRule[] | undefined {
  const { path, capabilities, allowed_parameters, denied_parameters, required_parameters } = detail;
  if (typeof path !== 'string' || path === '') throw refused('has a detail without a path');
  if (!Array.isArray(capabilities)) throw refused('has a detail without capabilities');
  const known = capabilities.filter((capability) => KNOWN.has(capability));
  // A rule without capabilities would deny the path.
  if (known.length === 0) return undefined;
  const rule = { capabilities: known, allowed_parameters, denied_parameters, required_parameters };
  try {
    return parsePolicy(JSON.stringify({ path: { [path]: rule } }));
  } catch (error) {
    if (hasCode(error, 'policy.invalid', 'request.too-large'))
      throw refused('has a detail that cannot be read');
    throw error;
  }
}

function refused(why: string) {
  return wrongCredentials(`The claim authorization_details of the signed token ${why}`);
}
