import { Document, type ScalarTag, visit } from 'yaml';
import { plainNumber } from '../../lib/index.ts';

/** A YAML tag that prints large numbers unquoted, although they are stored as text to keep all their digits. */
const exactNumber: ScalarTag = {
  tag: 'tag:yaml.org,2002:float',
  default: true,
  identify: (value) => plainNumber(value) !== value,
  resolve: (text) => text,
  stringify: ({ value }) => String(plainNumber(value)),
};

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
    customTags: (tags) => [exactNumber, ...tags],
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

function escaped(char: string): string {
  return `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
