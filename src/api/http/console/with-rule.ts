import { hasCode, type Payload, StrongroomError } from '../../../lib/index.ts';
import type { HttpCall } from '../http-call.ts';

/**
 * Adds the policy rule that is missing to the error, so that users can request it. The rule comes from the
 * operation's reference, and reveals nothing about existing data.
 */
export function withRule(
  error: unknown,
  call: HttpCall,
  operation: string,
  request: Payload,
): unknown {
  if (!hasCode(error, 'auth.permission-denied') || error.details['because'] !== 'no-rule')
    return error;
  const rule = call.parts.runner.parts.vault.ruleFor(operation, request);
  if (rule === undefined) return error;
  const needs = { needsPath: rule.path, needsCapabilities: rule.capabilities.join(', ') };
  const { code, message, details } = error;
  return new StrongroomError(code, message, { details: { ...details, ...needs } });
}
