/** Converts login MFA. The numbers are those of the fields in helper/identity/mfa/types.proto. */

import { invalidRequest, type ProtoFields } from '../../../../lib/index.ts';
import { eachEntry, type Item, type OldMount, type OldNamespace } from '../converter.ts';
import { entryFields } from '../reader/entry-fields.ts';
import { codeAlgorithm } from './engine-settings.ts';
import { methodSettings } from './method-settings.ts';
import { ENTITIES, eachPacked, textsOf } from './packed-items.ts';

const METHODS = 'sys/login-mfa/method/';
const RULES = 'sys/login-mfa/enforcement/';

/** An enforcement also holds in the namespaces below its own. Here it doesn't, so they get a copy, with its methods. */
export function* secondFactorItems({ storage, namespace }: OldMount): Generator<Item> {
  const needed = new Set<string>();
  const names = new Set<string>();
  const rules: Item[] = [];
  for (const owner of lineOf(namespace))
    rules.push(
      ...eachEntry(owner.storage, RULES, 'MFA enforcements', ({ bytes }) => {
        const old = entryFields(bytes());
        if (owner !== namespace && !reaches(old, namespace)) return undefined;
        for (const id of textsOf(old, 3)) needed.add(id);
        // The API finds an enforcement only by a name in lower case.
        const name = `${owner === namespace ? '' : `${owner.id}-`}${old.text(1)}`.toLowerCase();
        if (names.has(name)) throw invalidRequest(`another enforcement is also named "${name}"`);
        names.add(name);
        return ruleOf(old, name, namespace);
      }),
    );
  for (const owner of lineOf(namespace))
    yield* eachEntry(owner.storage, METHODS, 'MFA methods', ({ name: id, bytes }) =>
      owner === namespace || needed.has(id) ? methodOf(entryFields(bytes())) : undefined,
    );
  for (const rule of rules) yield rule.kind === 'write' ? rule : { ...rule, guardsLogins: true };
  // A key that was destroyed stays stored, so only those that an entity still names are valid.
  yield* eachPacked(storage, ENTITIES, 'MFA keys', (entity) =>
    entity.messages(10).flatMap((pair) => {
      const name = `${pair.text(1)}/${entity.text(2)}`;
      const isUsed = needed.has(pair.text(1)) || namespace.storage.has(METHODS + pair.text(1));
      if (!isUsed) return [];
      return [
        ...eachEntry(namespace.storage, `sys/mfa/totpkeys/${name}`, 'MFA keys', ({ json }) => {
          const value = {
            key: json<{ key: string }>().key,
            form: formOf(pair.message(2).message(2)),
          };
          return { kind: 'record', what: 'MFA keys', importer: 'mfa.key', name, value };
        }),
      ];
    }),
  );
}

function lineOf(namespace: OldNamespace | undefined): readonly OldNamespace[] {
  return namespace === undefined ? [] : [namespace, ...lineOf(namespace.parent)];
}

/** Whether an enforcement can apply to logins in a namespace below. Ids end with that of their namespace. */
function reaches(old: ProtoFields, { id, mounts }: OldNamespace): boolean {
  const named = [4, 5, 6, 7].flatMap((number) => textsOf(old, number));
  return named.some(
    (name) =>
      name.endsWith(`.${id}`) ||
      mounts.some(
        ({ at, type, accessor }) => at.startsWith('auth/') && [type, accessor].includes(name),
      ),
  );
}

function ruleOf(old: ProtoFields, name: string, namespace: OldNamespace): Item {
  // All external plug-ins have one type in the target, so their mounts are named one by one.
  const plugins = namespace.mounts.filter(
    ({ at, type }) =>
      at.startsWith('auth/') &&
      textsOf(old, 5).includes(type) &&
      ![...Object.keys(methodSettings), 'oidc', 'token'].includes(type),
  );
  const accessors = [...textsOf(old, 4), ...plugins.map(({ accessor }) => accessor)];
  const value = {
    methodIds: textsOf(old, 3),
    accessors: accessors.map((accessor) => namespace.accessorHere(accessor) ?? accessor),
    types: textsOf(old, 5),
    groupIds: textsOf(old, 6),
    entityIds: textsOf(old, 7),
  };
  return { kind: 'record', what: 'MFA enforcements', importer: 'mfa.rule', name, value };
}

/** A method of another type becomes one for TOTP without any keys, so that its enforcements still hold. */
function methodOf(old: ProtoFields): readonly Item[] {
  const [type, id, totp] = [old.text(1), old.text(3), old.message(6)];
  const value = {
    name: old.text(2),
    issuer: totp.text(1) || 'Strongroom',
    ...formOf(totp),
    skew: totp.number(5),
    keyBytes: Math.max(20, totp.number(6)),
    qrSize: type === 'totp' ? totp.number(7) : 200,
    triesMax: totp.number(8) || 5,
  };
  const what = 'MFA methods';
  const method = { kind: 'record', what, importer: 'mfa.method', name: id, value } as const;
  if (type === 'totp') return [method];
  const why = `${type} is not supported, so it is a TOTP method here, and its people cannot log in without a key`;
  const next = `strongroom write identity/mfa/method/totp/admin-generate method_id=${id} entity_id=ID`;
  return [method, { kind: 'left', what, path: `mfa/method/${id}`, why, next }];
}

/** Methods and people's keys have these fields under the same numbers. */
function formOf(totp: ProtoFields) {
  const digits = totp.number(4) || 6;
  if (digits !== 6 && digits !== 8) throw invalidRequest('its codes have neither 6 nor 8 digits');
  const periodMs = (totp.number(2) || 30) * 1000;
  return { algorithm: codeAlgorithm(totp.number(3)), digits, periodMs };
}
