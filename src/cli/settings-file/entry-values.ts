import { type Payload } from '../../lib/index.ts';
import { defaultsFor, identifyingFields } from '../../vault/index.ts';
import { ENTITY, type Entry, isMount } from './kinds.ts';

/** Adds the default of each field that the cluster shows and the entry leaves out. */
export function withDefaults(entry: Entry, current: Payload): Payload {
  const omitted = entry.kind.declared.isOfKeys ? current : defaultsFor(entry, current);
  // An older file must not undo an offboarding.
  const retained = entry.kind === ENTITY && { disabled: current['disabled'] };
  return { ...omitted, ...retained, ...entry.values };
}

/** The fields without which an entry would be another setting. */
export function essentialValues({ kind, values }: Entry): Payload {
  const names = isMount(kind) ? ['type'] : identifyingFields(kind);
  return Object.fromEntries(names.map((name) => [name, values[name]]));
}
