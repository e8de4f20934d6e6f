import { stringifyExactly } from '../../lib/index.ts';

export const formats = ['table', 'json', 'yaml'] as const;
/** All output formats, including CSV, which only some lists support, and those for the fields of secrets. */
export const everyFormat = [...formats, 'csv', 'env', 'shell'] as const;
export type Format = (typeof everyFormat)[number];

/** A response in both forms: the document for programs, and the table for people. */
export interface View {
  readonly document: unknown;
  /** Formats the table, with a final line break. It is called only if a table is printed. */
  readonly table: () => string;
  /** The text for `--format csv`, if the command supports it. */
  readonly csv?: () => string;
}

export type Render = (view: View) => string;

/** Returns the function that formats responses. The YAML library is loaded only if needed. */
export async function rendererOf(format: Format): Promise<Render> {
  switch (format) {
    // Commands write variables themselves. What else they print, such as a policy, is a table.
    case 'env':
    case 'shell':
    case 'table':
      return (view) => view.table();
    case 'json':
      return (view) => `${stringifyExactly(plain(view.document), 2)}\n`;
    case 'csv':
      return (view) => view.csv?.() ?? '';
    case 'yaml': {
      const { yamlOf } = await import('../../formats/yaml/index.ts');
      return (view) => yamlOf(plain(view.document));
    }
  }
}

/** Removes undefined fields and encodes bytes as base64, for JSON and YAML. */
function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, inner]) => inner !== undefined)
      .map(([key, inner]) => [key, plain(inner)]),
  );
}
