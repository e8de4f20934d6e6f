/** The location of a secret. */
export interface SecretPlace {
  readonly mount: string;
  readonly path: string;
}

/** A secret whose fields become variables. */
export interface SecretFields extends SecretPlace {
  /** The only field to pass; undefined: all of them. */
  readonly field?: string;
  readonly prefix: string;
  readonly isUpperCase: boolean;
}

/** A single field, for a variable that the user has named. */
export interface FieldPlace extends SecretPlace {
  readonly field: string;
}

/** The secrets that a program gets, and the names of their variables. */
export interface WantedSecrets {
  /** Secrets whose fields become variables. Later ones override earlier ones. */
  readonly secrets: readonly SecretFields[];
  /** Single fields, by the names of their variables. These override `secrets`. */
  readonly variables: Readonly<Record<string, FieldPlace>>;
}

/** A location as people write it. It also identifies secrets that are read once. */
export function placeText({ mount, path }: SecretPlace): string {
  return `${mount}/${path}`;
}

/** Parses `secret/shop/db`. @returns undefined if it is invalid. */
export function parsePlace(text: string, mount?: string): SecretPlace | undefined {
  const path = text.replace(/^\/+|\/+$/g, '');
  if (mount !== undefined) return path === '' ? undefined : { mount, path };
  const at = path.indexOf('/');
  return at === -1 ? undefined : { mount: path.slice(0, at), path: path.slice(at + 1) };
}

/** Parses `secret/shop/db#password`. @returns undefined if it is invalid. */
export function parseFieldPlace(text: string, mount?: string): FieldPlace | undefined {
  const at = text.lastIndexOf('#');
  const location = at === -1 ? undefined : parsePlace(text.slice(0, at), mount);
  const field = text.slice(at + 1);
  return location === undefined || field === '' ? undefined : { ...location, field };
}

/** Parses `secret/shop/db` (all fields) or `secret/shop/db#password` (one field). */
export function parseFieldsPlace(
  text: string,
  mount?: string,
): SecretPlace | FieldPlace | undefined {
  return parseFieldPlace(text, mount) ?? parsePlace(text, mount);
}

/** Returns the locations of the wanted secrets, without duplicates. */
export function placesOf({ secrets, variables }: WantedSecrets): readonly SecretPlace[] {
  const all = [...secrets, ...Object.values(variables)];
  return [...new Map(all.map(({ mount, path }) => [`${mount}/${path}`, { mount, path }])).values()];
}

/** Whether a text is a variable name that shells accept. */
export function isVariableName(name: string): boolean {
  return /^[A-Za-z_][A-Za-z0-9_]*$/.test(name);
}
