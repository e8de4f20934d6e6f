import { invalid } from './hcl-values.ts';
import type { FilterPath } from './policy-rule.ts';

const CHARS_MAX = 1024;
const REPLACEMENTS_MAX = 4;
const ACTION = /\{\{(.*?)\}\}/s;
const REPLACE = /\|\s*replace\s+"([^"\\]+)"\s+"([^"\\]*)"\s*/gy;
/** No stored name makes a longer path, so replacements that multiply a text end here. */
const FILLED_CHARS_MAX = 8192;

/**
 * Parses the template of `list_scan_response_keys_filter_path`. It has the part of Go's templates that OpenBao's manual
 * uses: `{{ .path }}` and `{{ .key }}`, each followed by any `| replace "old" "new"`.
 * @throws StrongroomError `policy.invalid`
 */
export function parseFilterPath(text: string, where: string): FilterPath {
  if (text.length > CHARS_MAX) throw invalid(`${where} is over ${CHARS_MAX} characters`);
  const unsupported = () =>
    invalid(`${where} supports only {{ .path }} and {{ .key }}, and | replace "old" "new"`);
  const parts = text.split(ACTION).map((piece, at) => {
    if (at % 2 === 0) {
      if (piece.includes('{{') || piece.includes('}}')) throw unsupported();
      return piece;
    }
    const [, of, pipeline = ''] = /^\s*\.(path|key)\s*(.*)$/s.exec(piece) ?? [];
    if (of === undefined || pipeline.replace(REPLACE, '') !== '') throw unsupported();
    const replace = [...pipeline.matchAll(REPLACE)].map(([, from = '', to = '']) => ({ from, to }));
    if (replace.length > REPLACEMENTS_MAX)
      throw invalid(`${where} has over ${REPLACEMENTS_MAX} replacements in a row`);
    return { of: of === 'key' ? ('key' as const) : ('path' as const), replace };
  });
  if (!parts.some((part) => typeof part !== 'string' && part.of === 'key'))
    throw invalid(`${where} must contain {{ .key }}, as in "{{ .path }}{{ .key }}"`);
  return { text, parts };
}

/** Returns the path at which a name in a list is checked; undefined if it is too long to be one. */
export function fillFilterPath(
  { parts, prefix = '' }: FilterPath,
  { path, key }: { readonly path: string; readonly key: string },
): string | undefined {
  const values = { path: path.slice(prefix.length), key };
  let filled = '';
  for (const part of parts) {
    if (typeof part === 'string') filled += part;
    else {
      let value = values[part.of];
      for (const { from, to } of part.replace) {
        value = value.replaceAll(from, () => to);
        if (value.length > FILLED_CHARS_MAX) return undefined;
      }
      filled += value;
    }
    if (filled.length > FILLED_CHARS_MAX) return undefined;
  }
  return prefix + filled.replace(/^\//, '');
}
