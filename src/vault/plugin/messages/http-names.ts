import type { FieldSpec } from '../operations/operation.ts';

/** The name of a field in Vault's API: `tokenTtlMs` is `token_ttl`, and `creationAtMs` is `creation_time`. */
export function defaultHttpName(name: string): string {
  return name
    .replace(/AtMs$/, 'Time')
    .replace(/Ms$/, '')
    .replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

/** The names that requests over Vault's API can use for a field. Answers use the first. */
export function httpNames(field: string, spec: FieldSpec): readonly string[] {
  const { httpName = defaultHttpName(field) } = spec;
  return typeof httpName === 'string' ? [httpName] : httpName;
}

/** The `httpOff` value of a duration whose 0 means the default. One millisecond has the same effect as none. */
export const SWITCHED_OFF_MS = 1;

/** Whether a field contains a length of time. */
export function isDuration(name: string): boolean {
  return name.endsWith('Ms') && !name.endsWith('AtMs');
}
