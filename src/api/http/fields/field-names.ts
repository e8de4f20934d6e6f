import { defaultHttpName } from '../../../vault/index.ts';

/** Matches a camelCase field name in a message, except after a dot, where it names a setting of the node. */
const FIELD = /(?<![\w./-])[a-z]+(?:[A-Z][a-z]+)+(?![\w./-])/g;

/** Replaces field names in a text by their names in HTTP requests. */
export function withHttpNames(text: string): string {
  return text.replace(FIELD, defaultHttpName);
}
