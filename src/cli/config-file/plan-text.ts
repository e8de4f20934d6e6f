import { type Payload, stringifyExactly } from '../../lib/index.ts';
import { diffText } from '../output/policy-preview.ts';
import { safeForTerminal } from '../output/table.ts';
import { printable } from './credentials.ts';
import { fileName, fileValue } from './field-forms.ts';
import { AUTH, ENGINE, NAMESPACE } from './kinds.ts';
import type { Unchecked } from './live-settings.ts';
import type { Change, Plan } from './plan.ts';

const ACTIONS = {
  create: { sign: '+', count: 'to create', note: '' },
  update: { sign: '~', count: 'to change', note: '' },
  reset: { sign: '~', count: 'to reset', note: 'not in the file, returns to its defaults' },
  delete: { sign: '-', count: 'to delete', note: '' },
  keep: { sign: '?', count: 'only in the cluster', note: 'not in the file, stays' },
} as const;

const LOSSES = new Map([
  [ENGINE, 'DELETES ALL SECRETS, KEYS AND SETTINGS IN THIS MOUNT, and revokes its leases'],
  [AUTH, 'DELETES ALL USERS AND ROLES OF THIS AUTH METHOD, and revokes its tokens'],
  [NAMESPACE, 'DELETES THIS NAMESPACE WITH ALL ITS DATA'],
]);

/** The plan for programs. */
export function planDocument({ changes, unchecked, uncompared }: Plan): Payload {
  return { changes: changes.map(described), unchecked, uncompared };
}

export function planText({ changes, unchecked, uncompared }: Plan): string {
  const counts = Object.entries(ACTIONS).flatMap(([action, { count }]) => {
    const { length } = changes.filter((change) => change.action === action);
    return length === 0 ? [] : `${length} ${count}`;
  });
  if (unchecked.length > 0) counts.push(`${unchecked.length} not checked`);
  return [
    ...changes.map(changeText),
    uncheckedText(unchecked),
    uncompared.length > 0
      ? `Secret or write-only, so not compared: ${uncompared.join(', ')}\n`
      : '',
    `${counts.join(', ') || 'No differences'}.\n`,
  ].join('');
}

export function uncheckedText(unchecked: readonly Unchecked[]): string {
  const lines = unchecked.map(({ path, reason }) => `Not checked: ${path}: ${reason}`);
  return lines.map((line) => `${safeForTerminal(line)}\n`).join('');
}

function described({ action, kind, key, file, current, values, fields, credentials }: Change) {
  const shown = (field: string, value: unknown) => {
    const spec = kind.put.request[field];
    return (spec && fileValue(field, spec, printable(field, value))) ?? null;
  };
  return {
    action,
    path: key,
    line: file?.line ?? null,
    note: (action === 'delete' && LOSSES.get(kind)) || ACTIONS[action].note,
    fields: fields.map((field) => ({
      field: fileName(kind, field),
      before: shown(field, current?.values[field]),
      after: shown(field, values[field]),
    })),
    credentials: credentials.map((field) => fileName(kind, field)),
  };
}

function changeText(change: Change): string {
  const { action, path, note, fields, credentials } = described(change);
  const details = fields.flatMap(({ field, before, after }) => {
    const [from = '', to = ''] = [before, after].map((one) => (typeof one === 'string' ? one : ''));
    if ((from + to).includes('\n'))
      return [
        `${field}:`,
        ...diffText(from, to)
          .trimEnd()
          .split('\n')
          .map((line) => `  ${line}`),
      ];
    const sides = action === 'create' ? [after] : [before, after];
    return safeForTerminal(`${field}: ${sides.map((one) => stringifyExactly(one)).join(' -> ')}`);
  });
  const heading = `${ACTIONS[action].sign} ${safeForTerminal(path)}${note && ` (${note})`}`;
  const hidden = credentials.map((field) => `${field}: (credential)`);
  return `${[heading, ...details, ...hidden].join('\n    ')}\n`;
}
