/** Generated ids differ between clusters, so a file has names: plain in fields for ids, and as `${PATH}` in any text. */
import type { Payload } from '../../lib/index.ts';
import type { SettingKind } from '../../vault/index.ts';
import {
  type Entry,
  keyByName,
  keyOf,
  kindNamed,
  type Located,
  mountKeyOf,
  nameOf,
  parentOf,
} from './kinds.ts';

const GENERATED_ID = /\b(?:auth_[\w-]+_[\da-f]{8}|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})\b/g;
export const PLACEHOLDER = /\$\{((?:sys|identity)\/[^}]+)\}/g;

interface Reference {
  readonly field: string;
  /** As the file has it. */
  readonly text: string;
  readonly key: string;
  readonly isById: boolean;
  /** Its target needs this setting first, as an OpenID client needs the key that allows it. */
  readonly isCircular: boolean;
}

/** The ids of a namespace's settings. */
export class GeneratedIds {
  readonly #entries = new Map<string, Entry>();
  readonly #ids = new Map<string, string>();

  /** @param response of the setting's read. */
  add(entry: Entry, response: Payload): void {
    const id = response[entry.kind.declared.referredBy ?? ''];
    if (typeof id !== 'string' || id === '') return;
    this.#entries.set(id, entry);
    this.#ids.set(entry.key, id);
  }

  has(key: string): boolean {
    return this.#ids.has(key);
  }

  /** Replaces the known ids with names. */
  named({ kind, naming }: Located, values: Payload): Payload {
    const placeholder = (id: string) => {
      const key = this.#entries.get(id)?.key ?? '';
      return /^(?:sys|identity)\/[^"\\}]+$/.test(key) ? `\${${key}}` : id;
    };
    return withTexts(values, (field, text) => {
      const target = targetOf(kind, field);
      if (!target?.declared.referredBy) return text.replace(GENERATED_ID, placeholder);
      const entry = this.#entries.get(this.#ids.get(keyByName(target, text, naming)) ?? text);
      return entry?.kind === target ? nameOf(entry) : placeholder(text);
    });
  }

  /** Replaces the known names with ids. */
  resolved({ kind, naming }: Located, values: Payload): Payload {
    return withTexts(values, (field, text) => {
      const target = targetOf(kind, field);
      const id = target && this.#ids.get(keyByName(target, text, naming));
      return id ?? text.replace(PLACEHOLDER, (all, key: string) => this.#ids.get(key) ?? all);
    });
  }
}

export function referencesOf({ kind, naming, values }: Entry): readonly Reference[] {
  return Object.entries(values).flatMap(([field, value]) =>
    [value].flat().flatMap((text: unknown): readonly Reference[] => {
      if (typeof text !== 'string' || text === '' || text === '*') return [];
      const target = targetOf(kind, field);
      const keys = [...text.matchAll(PLACEHOLDER)].map(([, key = '']) => key);
      if (keys.length > 0 || target === undefined)
        return keys.map((key) => ({ field, text, key, isById: true, isCircular: false }));
      const { referredBy, refersTo = {} } = target.declared;
      const isById = referredBy !== undefined;
      const refersBack = target !== kind && Object.values(refersTo).includes(kind.put.name);
      const key = keyByName(target, text, naming);
      return [{ field, text, key, isById, isCircular: isById && refersBack }];
    }),
  );
}

export function isGeneratedId(text: string): boolean {
  return text.replace(GENERATED_ID, '') === '';
}

/** The keys of the settings that must exist before this one. */
export function prerequisitesOf(entry: Entry): readonly string[] {
  const named = referencesOf(entry).filter(({ isCircular }) => !isCircular);
  const parent = parentOf(entry.kind);
  const containers = [mountKeyOf(entry), parent && keyOf({ ...entry, kind: parent })];
  return [...containers.filter((key) => key !== undefined), ...named.map(({ key }) => key)];
}

function targetOf({ declared }: SettingKind, field: string): SettingKind | undefined {
  const name = declared.refersTo?.[field];
  return name === undefined ? undefined : kindNamed(name);
}

function withTexts(values: Payload, change: (field: string, text: string) => string): Payload {
  const changed: Record<string, unknown> = {};
  for (const [field, value] of Object.entries(values)) {
    const one = (item: unknown) => (typeof item === 'string' && item ? change(field, item) : item);
    changed[field] = Array.isArray(value) ? value.map(one) : one(value);
  }
  return changed;
}
