import { Document, type ScalarTag, visit } from 'yaml';
import { plainNumber } from '../../lib/index.ts';

/**
 * Prints numbers such as 1.10 unquoted, although they are stored as text to keep all their digits.
 * @param isTagged whether they get a tag, without which `keepNumberTexts` would make texts of them.
 */
const exactNumber = (isTagged: boolean): ScalarTag => ({
  tag: 'tag:yaml.org,2002:float',
  default: true,
  identify: (value) => plainNumber(value) !== value,
  resolve: (text) => text,
  stringify({ value }) {
    const text = String(plainNumber(value));
    return isTagged ? `${/^-?\d+$/.test(text) ? '!!int' : '!!float'} ${text}` : text;
  },
});

/** Characters that some YAML parsers reject, or read as a line break, unless they are escaped. */
const UNPRINTABLE = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;
const NEEDS_QUOTES = new RegExp(`${UNPRINTABLE.source}|^=$`);
/** The reader of configuration files refuses these without quotes, because they usually come from pasting. */
const LOOKS_PASTED = /[^\S \n]|\u200b|^[\u2018\u201c\u201e]/;

/**
 * Formats a document as YAML. It quotes text that parsers of YAML 1.1 would convert, such as `yes`, `1_000` and
 * `2020-01-01`. Without `folds`, each line of a text stays as it is, for a file that people edit.
 */
export function yamlOf(document: unknown, { folds = true } = {}): string {
  const yaml = new Document(document, {
    compat: 'yaml-1.1',
    aliasDuplicateObjects: folds,
    customTags: (tags) => [exactNumber(!folds), ...tags],
  });
  visit(yaml, {
    Scalar(_key, node) {
      const { value } = node;
      if (typeof value !== 'string') return;
      const isOdd = folds
        ? value.includes('\t')
        : !value.includes('\n') && LOOKS_PASTED.test(value);
      if (isOdd || NEEDS_QUOTES.test(value)) node.type = 'QUOTE_DOUBLE';
    },
  });
  return yaml
    .toString(folds ? {} : { lineWidth: 0, blockQuote: 'literal' })
    .replace(UNPRINTABLE, escaped);
}

/**
 * Makes a text of each unquoted value or name that YAML would change by reading it as a number, such as the account
 * 012345678901, the version 1.10 and the commit 1234e56. A number with a tag stays one.
 */
export function keepNumberTexts(document: Document): void {
  visit(document, {
    Scalar(_key, node) {
      const { value, source, tag } = node;
      if (typeof value === 'number' && tag === undefined && String(value) !== source)
        node.value = source;
    },
  });
}

function escaped(char: string): string {
  return `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
