import { type Payload, stringifyExactly } from '../../lib/index.ts';
import {
  credentialFields,
  fileName,
  fileValue,
  HIDDEN,
  isEmpty,
  printable,
  type SettingKind,
} from '../../vault/index.ts';
import { diffText } from '../output/policy-preview.ts';
import { safeForTerminal } from '../output/table.ts';
import { looksLikeAddress, namesServer } from './addresses.ts';
import { AUTH, ENGINE, ENTITY, kindNamed, NAMESPACE } from './kinds.ts';
import type { Unchecked } from './live-settings.ts';
import { type Change, isCompared, type Plan } from './plan.ts';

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
  [ENTITY, 'DELETES ITS ALIASES AND SECOND FACTORS, and its tokens are refused'],
  [
    kindNamed('issuer.putKey'),
    'DELETES ITS KEY PAIRS, so the tokens that they signed cannot be verified',
  ],
  [
    kindNamed('hsm.putKey'),
    'ENDS ALL SIGNING AND DECRYPTION WITH THIS KEY, which stays in the HSM',
  ],
  [kindNamed('mfa.putMethod'), "DELETES EVERY USER'S KEY FOR THIS SECOND FACTOR"],
  [kindNamed('provider.putClient'), 'DELETES ITS CLIENT ID AND SECRET'],
  [kindNamed('approle.putRole'), 'DELETES ITS SECRET IDS'],
  [kindNamed('registry.putAgentByName'), 'REVOKES THE TOKENS OF THIS AGENT'],
  [kindNamed('sync.putAssociation'), 'DELETES THE COPIES OF THIS SECRET AT THE DESTINATION'],
  [kindNamed('kmip.putScope'), 'DELETES ITS ROLES, CREDENTIALS AND OBJECTS'],
  [kindNamed('kmip.putRole'), 'REVOKES ITS CREDENTIALS'],
  [kindNamed('awscredentials.putStaticRole'), 'DELETES ITS ACCESS KEYS AT AWS'],
  [kindNamed('gcpcredentials.putRoleset'), 'DELETES ITS SERVICE ACCOUNT AT GOOGLE'],
  [kindNamed('directory.putLibrary'), 'DELETES THE STORED PASSWORDS OF ITS ACCOUNTS'],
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

function described(change: Change) {
  const { action, kind, key, file, current, values, fields, credentials } = change;
  const shown = (field: string, value: unknown) => {
    if (file?.addresses[field] && value && !looksLikeAddress(value)) return HIDDEN;
    const spec = kind.put.request[field];
    return (spec && fileValue(field, spec, printable(field, value))) ?? null;
  };
  const named = (field: string) => ({
    field: fileName(kind, field),
    reference: file?.addresses[field] ?? file?.credentials[field] ?? null,
  });
  const isSecret = (field: string) => kind.put.request[field]?.sensitive && !namesServer(field);
  return {
    action,
    path: key,
    line: file?.line ?? null,
    note: action === 'delete' ? lossOf(kind) : rotationOf(change) || ACTIONS[action].note,
    fields: fields.map((field) => ({
      ...named(field),
      before: shown(field, current?.values[field]),
      after: shown(field, values[field]),
    })),
    sent: alsoSent(change).map((field) => ({
      ...named(field),
      value: isSecret(field) ? HIDDEN : shown(field, values[field]),
    })),
    credentials: credentials.map(named),
  };
}

function rotationOf({ kind, file, values, current }: Change): string {
  const rotated =
    file && kind.declared.rotatesNow?.({ ...values, ...file.credentials }, current?.values);
  return rotated ? `ROTATES ${rotated.toUpperCase()} NOW` : '';
}

function lossOf(kind: SettingKind): string {
  return (
    LOSSES.get(kind) ?? (isEmpty(credentialFields(kind)) ? '' : 'DELETES ITS STORED CREDENTIALS')
  );
}

/** The fields that an update sends without comparing them, and the unchanged addresses that get its credentials. */
function alsoSent({ file, current, values, fields, credentials }: Change): readonly string[] {
  if (!file || !current) return [];
  return Object.keys(values).filter((field) => {
    if (values[field] === undefined || fields.includes(field)) return false;
    if (field in file.addresses || !isCompared(file, field, current.values)) return true;
    return credentials.length > 0 && namesServer(field) && !isEmpty(values[field]);
  });
}

function changeText(change: Change): string {
  const { action, path, note, fields, sent, credentials } = described(change);
  const origin = (reference: string | null) => (reference ? ` from ${reference}` : '');
  const details = fields.flatMap(({ field, reference, before, after }) => {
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
    return safeForTerminal(
      `${field}: ${sides.map((one) => stringifyExactly(one)).join(' -> ')}${origin(reference)}`,
    );
  });
  const heading = `${ACTIONS[action].sign} ${safeForTerminal(path)}${note && ` (${note})`}`;
  const others = [
    ...sent.map(
      ({ field, reference, value }) =>
        `${field}: ${stringifyExactly(value)}${origin(reference)} (also sent)`,
    ),
    ...credentials.map(({ field, reference }) => `${field}: (credential)${origin(reference)}`),
  ].map((line) => safeForTerminal(line));
  return `${[heading, ...details, ...others].join('\n    ')}\n`;
}
