import { hasCode } from '../../lib/index.ts';

/** Whether an older node has rejected a request for a field that it doesn't know. Those releases have no code for it. */
export function isUnknownField(error: unknown): boolean {
  return hasCode(error, 'request.invalid') && /unknown field \d/.test(error.message);
}
