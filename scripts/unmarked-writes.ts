import { operationsOf, type Plugin, type SettingKind, settingKinds } from '../src/vault/index.ts';

/** Finds writes that are neither part of a setting nor listed as actions, and stale names in those declarations. */
export function unmarkedWrites(plugins: readonly Plugin[]): readonly string[] {
  const kinds = settingKinds(operationsOf(plugins));
  const ofSettings = new Set(kinds.flatMap(({ writes }) => writes));
  const problems = kinds.flatMap((kind) => [...staleNames(kind, kinds)]);
  for (const { type, operations, actions = [] } of plugins) {
    const writes = operations
      .filter((one) => one.effect === 'write' && one.run.kind !== 'login' && !ofSettings.has(one))
      .map(({ name }) => name);
    const listed = actions.map((action) => `${type}.${action}`);
    for (const name of writes)
      if (!listed.includes(name))
        problems.push(`${name}: declare its setting, or list it in the plug-in's actions`);
    for (const name of listed)
      if (!writes.includes(name))
        problems.push(`${name}: listed in actions, but it is no write or belongs to a setting`);
  }
  return problems;
}

function* staleNames({ put, declared }: SettingKind, kinds: readonly SettingKind[]) {
  const { transient = [], identifiedBy = [], alsoNamedBy = [], refersTo = {} } = declared;
  for (const field of [...transient, ...identifiedBy, ...alsoNamedBy, ...Object.keys(refersTo)])
    if (!(field in put.request)) yield `${put.name}: its setting names the unknown field ${field}`;
  for (const name of Object.values(refersTo))
    if (!kinds.some((kind) => kind.put.name === name))
      yield `${put.name}: refers to ${name}, which declares no setting`;
}
