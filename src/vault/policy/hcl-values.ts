import { type HclBlock, type HclValue, isBlock, readDuration } from '../../formats/hcl/index.ts';
import { nearestWord, StrongroomError } from '../../lib/index.ts';
import { allowable, type Capability } from './policy-rule.ts';

const CAPABILITIES: ReadonlySet<string> = new Set([...allowable, 'deny']);

export function capabilitiesOf(value: HclValue, where: string): readonly Capability[] {
  // These capabilities of Vault are for its events and loaded snapshots, so no request here needs them.
  const names = strings(value, where).filter((name) => name !== 'subscribe' && name !== 'recover');
  for (const name of names) {
    if (!CAPABILITIES.has(name)) {
      throw invalid(`${where}: "${printable(name)}" is not a capability, ${insteadOf(name)}`);
    }
  }
  // Permission to see everything below a folder includes its direct contents.
  const all = names.flatMap((name) => (name === 'scan' ? ['list', name] : [name]));
  return all as readonly Capability[];
}

function insteadOf(name: string): string {
  if (name.toLowerCase() === 'write') return 'write "create" and "update"';
  return suggestion(name, [...CAPABILITIES]) ?? `these are: ${[...CAPABILITIES].join(', ')}`;
}

/** Suggests a known word that is similar. */
export function suggestion(word: string, known: readonly string[]): string | undefined {
  const nearest = nearestWord(word.toLowerCase(), known);
  return nearest === undefined ? undefined : `did you mean "${nearest}"?`;
}

export function strings(value: HclValue, where: string): readonly string[] {
  if (!isList(value) || !value.every((item): item is string => typeof item === 'string')) {
    throw invalid(`${where} must be a list of strings`);
  }
  return value;
}

export function block(value: HclValue, what: string): HclBlock {
  if (!isBlock(value)) throw invalid(`${what} must be an object`);
  return value;
}

/** Rejects repeated settings, because it isn't clear which one should count. */
export function onlyOnce({ items }: HclBlock, where: string): ReadonlyMap<string, HclValue> {
  const once = new Map(items.map(({ key, value }) => [key, value]));
  if (once.size < items.length) throw invalid(`${where}: a key appears twice`);
  return once;
}

/** A value as a list, because a repeated block is either a list or a single object in JSON policies. */
export function listed(value: HclValue): readonly HclValue[] {
  return isList(value) ? value : [value];
}

export function isList(value: HclValue): value is readonly HclValue[] {
  return Array.isArray(value);
}

export function lower(name: string): string {
  return name.toLowerCase();
}

export function printable(text: string): string {
  return text.slice(0, 128).replace(/[^\x20-\x7e]/g, '?');
}

export function invalid(why: string): StrongroomError {
  return new StrongroomError('policy.invalid', `Cannot read the policy: ${why}`);
}

/** A duration such as 90, "90" or "1h30m", as Vault reads them, in ms. */
export function durationOf(value: HclValue, where: string): number {
  const ms = readDuration(value);
  if (ms === undefined) throw invalid(`${where} must be a duration, such as "90s"`);
  return ms;
}
