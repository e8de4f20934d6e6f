import { invalidRequest } from '../../lib/index.ts';
import { engineMountField, type NameForm } from '../../vault/index.ts';

export const mountField = engineMountField;
export const roleField = { type: 'string', max: 128, isName: true, about: 'The role' } as const;
export const warningsField = { type: { list: 'string' }, about: 'Warnings' } as const;

export const flag = (about: string) => ({ type: 'bool', about }) as const;
export const texts = (about: string) => ({ type: { list: 'string' }, about }) as const;

/** For a text whose case makes no difference. */
export const anyCase = { canonical: (text: string) => text.toLowerCase() } as const;

/** A flag that only allows more, and a list whose further items do. */
export const allows = (about: string) => ({ ...flag(about), widenedBy: 'growth' }) as const;
export const allowed = (about: string) => ({ ...texts(about), widenedBy: 'growth' }) as const;
/** The flag without which a setting does nothing. */
export const enables = (about: string) => ({ ...flag(about), widenedBy: 'enabling' }) as const;

/** The common part of operations that issue credentials for a role when its path is read. */
export const issueForRole = {
  pathTemplate: '{mount}/creds/{name}',
  capability: 'read',
  makesNew: true,
  addsData: true,
  request: { mount: mountField, name: roleField },
} as const;

/** Time limits for Google and Azure, where a new object may take more than a minute to work. Vault has the same. */
export const slowCloud = { makeMs: 80_000, requestMs: 90_000 } as const;

/** The lifetime of the credentials that a role issues. */
export const lifetimeFields = {
  ttlMs: { type: 'uint64', about: 'Default TTL; 0: as set for the mount' },
  maxTtlMs: { type: 'uint64', widenedBy: 'growth', about: 'Maximum TTL; 0: as set for the mount' },
} as const;

/** Creates a rule for the names of records. @param description the allowed punctuation, for the error message. */
export function nameRule(pattern: RegExp, description: string): NameForm {
  const isName = (name: string) => pattern.test(name) && name !== '.' && name !== '..';
  return {
    isName,
    check(name) {
      if (isName(name)) return name;
      throw invalidRequest(`Invalid name: it must have 1 to 128 letters, digits, ${description}`);
    },
  };
}

/** The default rule for names of roles, keys and connections. It allows what user names contain, such as "@". */
export const recordNames = nameRule(/^[\w.@-]{1,128}$/, '"_", ".", "@" or "-"');

/** Parses a field that HTTP clients may send as JSON inside a string. Any other text is returned as it is. */
export function jsonOrText(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}
