import { invalidRequest, type StrongroomError } from '../../../../lib/index.ts';
import { pathSegments } from '../../../../vault/index.ts';
import type { Links } from '../version-content.ts';

/** The name under which a whole secret is linked. */
export const WHOLE = '*';
/** The most references in all links of one version. */
export const REFERENCES_MAX = 256;
const URL_ENCODED = '|url';
/** An escaped "${", or a reference, which may lack its end. */
const TOKEN = /(\$\$\{|\$\{[^}]*\}?)/;

export interface Reference {
  /** The source, inside the mount; "" for the secret that has the link. */
  readonly path: string;
  readonly field: string;
  readonly isUrlEncoded: boolean;
}

/** A field that has the value of another with its JSON type, or a text with other values in it. */
export type Declaration =
  | { readonly kind: 'field'; readonly reference: Reference }
  | { readonly kind: 'template'; readonly parts: readonly (string | Reference)[] };

/** Parses `path#field`, or a text with `${path#field}` in it. @throws StrongroomError `request.invalid` */
export function parseDeclaration(text: string): Declaration {
  if (!text.includes('${')) return { kind: 'field', reference: parseReference(text) };
  const parts = text.split(TOKEN).map((part, at) => {
    if (at % 2 === 0) return part;
    if (part === '$${') return '${';
    if (!part.endsWith('}')) throw invalidLink('a "${" has no "}"; write "$${" for the text "${"');
    return parseReference(part.slice(2, -1));
  });
  return { kind: 'template', parts };
}

/** The references in a link. A whole secret has the field `WHOLE`. */
export function referencesIn(field: string, text: string): readonly Reference[] {
  if (field === WHOLE) return [{ path: linkablePath(text), field: WHOLE, isUrlEncoded: false }];
  const declaration = parseDeclaration(text);
  return declaration.kind === 'field'
    ? [declaration.reference]
    : declaration.parts.filter((part) => typeof part !== 'string');
}

/** Checks the links of the secret at `path`. @throws StrongroomError `request.invalid` */
export function checkLinks(path: string, links: Links): void {
  let count = 0;
  for (const [field, text] of links) {
    const references = referencesIn(field, text);
    if (references.length === 0) throw invalidLink('it refers to nothing');
    if (references.some((reference) => reference.path === path))
      throw invalidLink('it names its own secret; write "#field" for another field of it');
    count += references.length;
  }
  if (count > REFERENCES_MAX)
    throw invalidLink(`a secret can have at most ${REFERENCES_MAX} references`);
}

/** Replaces the path of a source in a link. */
export function withSourceMoved(field: string, text: string, from: string, to: string): string {
  if (field === WHOLE) return text === from ? linkablePath(to) : text;
  const moved = (part: string, before: string) =>
    part.startsWith(`${before}${from}#`)
      ? before + linkablePath(to) + part.slice(before.length + from.length)
      : part;
  if (!text.includes('${')) return moved(text, '');
  return text
    .split(TOKEN)
    .map((part, at) => (at % 2 === 0 ? part : moved(part, '${')))
    .join('');
}

function parseReference(text: string): Reference {
  const isUrlEncoded = text.endsWith(URL_ENCODED);
  const named = isUrlEncoded ? text.slice(0, -URL_ENCODED.length) : text;
  const at = named.indexOf('#');
  if (at < 0 || at === named.length - 1)
    throw invalidLink('a reference needs a path and a field, such as "shared/db#host"');
  const path = at === 0 ? '' : linkablePath(named.slice(0, at));
  return { path, field: named.slice(at + 1), isUrlEncoded };
}

function linkablePath(path: string): string {
  if (/[#}]|\$\{/.test(path))
    throw invalidLink('the path of a source cannot contain "#", "}" or "${"');
  pathSegments(path, 'links');
  return path;
}

/** The message leaves out the declaration, because people may have written a password into a template. */
function invalidLink(why: string): StrongroomError {
  return invalidRequest(`Invalid link: ${why}`, { details: { field: 'links' } });
}
