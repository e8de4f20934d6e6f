export interface SecretLocation {
  readonly mount: string;
  readonly path: string;
}

/** A secret whose fields become variables. */
export interface SecretFields extends SecretLocation {
  /** The only field to pass; undefined: all of them. */
  readonly field?: string;
  readonly prefix: string;
  readonly isUpperCase: boolean;
}

/** A single field, for a variable that the user has named. */
export interface FieldLocation extends SecretLocation {
  readonly field: string;
}

/** The secrets that a program gets, and the names of their variables. */
export interface WantedSecrets {
  /** Secrets whose fields become variables. Later ones override earlier ones. */
  readonly secrets: readonly SecretFields[];
  /** Single fields, by the names of their variables. These override `secrets`. */
  readonly variables: Readonly<Record<string, FieldLocation>>;
}

/** A location as people write it. It also identifies secrets that are read once. */
export function locationText({ mount, path }: SecretLocation): string {
  return `${mount}/${path}`;
}

/** Parses `secret/shop/db`. @returns undefined if it is invalid. */
export function parseLocation(text: string, mount?: string): SecretLocation | undefined {
  const path = text.replace(/^\/+|\/+$/g, '');
  if (mount !== undefined) return path === '' ? undefined : { mount, path };
  const at = path.indexOf('/');
  return at === -1 ? undefined : { mount: path.slice(0, at), path: path.slice(at + 1) };
}

/** Parses `secret/shop/db#password`. @returns undefined if it is invalid. */
export function parseFieldLocation(text: string, mount?: string): FieldLocation | undefined {
  const at = text.lastIndexOf('#');
  const location = at === -1 ? undefined : parseLocation(text.slice(0, at), mount);
  const field = text.slice(at + 1);
  return location === undefined || field === '' ? undefined : { ...location, field };
}

/** Parses `secret/shop/db` (all fields) or `secret/shop/db#password` (one field). */
export function parseSecretFields(
  text: string,
  mount?: string,
): SecretLocation | FieldLocation | undefined {
  return parseFieldLocation(text, mount) ?? parseLocation(text, mount);
}

/** Returns the locations of the wanted secrets, without duplicates. */
export function locationsOf({ secrets, variables }: WantedSecrets): readonly SecretLocation[] {
  const all = [...secrets, ...Object.values(variables)];
  return [...new Map(all.map(({ mount, path }) => [`${mount}/${path}`, { mount, path }])).values()];
}

/** Whether a text is a variable name that shells accept. */
export function isVariableName(name: string): boolean {
  return /^[A-Za-z_][A-Za-z0-9_]*$/.test(name);
}
