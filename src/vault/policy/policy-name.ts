import { invalidRequest } from '../../lib/index.ts';

const CHARACTERS_MAX = 128;
/** The characters of a policy name. Invisible ones are excluded, because two names could then look the same. */
const VISIBLE = /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]+$/u;

/** Whether a policy can have this name. As in Vault, "team/app reader" and "ana@example.com" are allowed. */
export function isPolicyName(name: string): boolean {
  // Lists of policy names are separated by commas.
  const isText = name.length <= CHARACTERS_MAX && VISIBLE.test(name) && !name.includes(',');
  return isText && name.split('/').every(isPart);
}

/** Whether a part of a policy name is valid as a path segment, because requests contain the name in their path. */
function isPart(part: string): boolean {
  return part !== '' && part !== '.' && part !== '..' && part === part.trim();
}

/** Validates a policy name from the field `what`. @throws StrongroomError `request.invalid` */
export function checkPolicyName(name: string, what: string): string {
  if (isPolicyName(name)) return name;
  throw invalidRequest(
    `Invalid request: "${what}" must be 1 to ${CHARACTERS_MAX} visible characters without ",", and no part between "/" may be empty, "." or ".."`,
  );
}
