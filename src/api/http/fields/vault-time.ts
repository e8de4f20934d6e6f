/** How the API writes "never". */
const NEVER = '0001-01-01T00:00:00Z';

/** Formats a time as in RFC 3339, in UTC. 0 becomes Vault's "never". */
export function timeText(ms: unknown): string {
  return typeof ms === 'number' && ms > 0 ? new Date(ms).toISOString() : NEVER;
}

/** Whole seconds, rounded up, so that a new token shows its full lifetime. */
export function seconds(ms: unknown): number {
  return typeof ms === 'number' ? Math.ceil(ms / 1000) : 0;
}
