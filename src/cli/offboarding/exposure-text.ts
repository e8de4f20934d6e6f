import { renderTable, safeForTerminal } from '../output/table.ts';
import { timeText } from '../output/times.ts';
import { displayName, type ExposedSecret, type Exposure } from './exposure.ts';

const STATES = {
  rotatable: 'can be rotated',
  unknown: 'rotation unknown',
  'by-hand': 'change by hand',
  rotated: 'rotated',
  failed: 'rotation failed',
} as const satisfies Record<ExposedSecret['state'], string>;

/** Describes what a person has read, what is left to do, and which part of the log is missing. */
export function exposureText(
  { secretsRead, gaps }: Exposure,
  about: { readonly who: string; readonly sinceMs: number; readonly isRotating: boolean },
): string {
  const { who, sinceMs, isRotating } = about;
  const since = sinceMs === 0 ? '' : ` since ${timeText(sinceMs)}`;
  const has = (...states: readonly ExposedSecret['state'][]) =>
    secretsRead.some(({ state, isHashed }) => !isHashed && states.includes(state));
  const lines: string[] = [];
  if (secretsRead.length > 0) {
    const rows = secretsRead.map((secret) => [
      displayName(secret),
      timeText(secret.lastReadAtMs),
      STATES[secret.state] + (secret.why === undefined ? '' : `: ${secret.why}`),
    ]);
    const table = renderTable(['Secret', 'Last read', 'State'], rows);
    lines.push(`Secrets that ${who} read${since}:\n\n${table}`);
  } else if (gaps.length === 0) lines.push(`The audit log has no secret that ${who} read${since}.`);
  if (!isRotating && has('rotatable', 'unknown'))
    lines.push('Add --yes --rotate to rotate those that have a rotation.');
  if (has('by-hand', 'failed'))
    lines.push('To change one by hand, replace it where it is used, then store the new value.');
  if (secretsRead.some(({ isHashed }) => isHashed))
    lines.push('A name with # is a hash: the secret was removed or moved, or you may not list it.');
  if (gaps.length > 0)
    lines.push(
      `${who} may have read secrets that are not listed, because:`,
      ...gaps.map((gap) => `- ${safeForTerminal(gap)}`),
    );
  return lines.map((line) => `${line}\n`).join('');
}
