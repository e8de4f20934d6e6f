import { isAlias, isMap, isNode, isScalar, LineCounter, parseDocument, visit } from 'yaml';
import { keepNumberTexts } from '../../formats/yaml/index.ts';
import { jsonFault, parseExactly, StrongroomError, spacingFault } from '../../lib/index.ts';
import { readRequiredLines } from '../input/secret-text.ts';

export interface Member {
  readonly name: string;
  readonly line: number;
  readonly node: unknown;
}

const CAUSES: Readonly<Record<string, string>> = {
  BAD_SCALAR_START: 'a value that begins with "@" or "%" needs quotes',
  MULTIPLE_DOCS: 'a second document begins here; remove the "---"',
  MISSING_CHAR: 'a quote, bracket, colon or space is missing',
};

/** A YAML file with the lines of its parts. No error quotes a value, because it may be a misplaced secret. */
export class YamlSource {
  readonly file: string;
  readonly root: unknown;
  readonly #lines = new LineCounter();

  /** @throws StrongroomError `cli.invalid-file`, `cli.file-unreadable`, `cli.not-text` */
  constructor(file: string, text = readRequiredLines(file)) {
    this.file = file;
    // The parser's own check of keys takes quadratic time.
    const options = { lineCounter: this.#lines, uniqueKeys: false, prettyErrors: false };
    const document = parseDocument(text, options);
    const [error] = [...document.errors, ...document.warnings];
    if (error !== undefined) {
      const { line } = this.#lines.linePos(error.pos[0]);
      const cause = spacingFault(text) ?? CAUSES[error.code] ?? 'check indentation and quotes';
      throw this.fault(line, `it is not valid YAML (${error.code}): ${cause}`);
    }
    visit(document, { Node: (_, node) => this.#check(node) });
    keepNumberTexts(document);
    visit(document, {
      Scalar(_, node) {
        const { value, source = '' } = node;
        // An export writes a number such as 1.10 with a tag.
        if (typeof value === 'number' && !jsonFault(source)) node.value = parseExactly(source);
      },
    });
    this.root = document.contents;
  }

  fault(line: number, why: string): StrongroomError {
    return new StrongroomError('cli.invalid-file', `Cannot use ${this.file}, line ${line}: ${why}`);
  }

  lineOf(node: unknown): number {
    return this.#lines.linePos((isNode(node) && node.range?.[0]) || 0).line;
  }

  /** @throws StrongroomError if the node is not a map. */
  members(node: unknown, what: string): readonly Member[] {
    if (!isMap(node)) throw this.fault(this.lineOf(node), `${what} must consist of "name: value"`);
    return node.items.map(({ key, value }) => {
      const line = this.lineOf(key);
      if (!isScalar(key)) throw this.fault(line, 'a value that begins with "{{" needs quotes');
      return { name: key.source ?? '', line, node: value };
    });
  }

  #check(node: unknown): void {
    const fault = (why: string) => this.fault(this.lineOf(node), why);
    if (isAlias(node)) throw fault('aliases are not supported; quote a value that begins with "*"');
    if (isScalar(node) && node.type === 'PLAIN') {
      const text = node.source ?? '';
      if (/[^\S \t\n]|\u200b/.test(text))
        throw fault('it has a no-break or invisible space; use a plain one, or quote the value');
      if (/^[\u2018\u201c\u201e]/.test(text)) throw fault('it has curly quotes; use straight ones');
    }
    if (!isMap(node)) return;
    const seen = new Map<string, number>();
    for (const { name, line } of this.members(node, 'it')) {
      if (seen.has(name)) throw this.fault(line, `"${name}" is already in line ${seen.get(name)}`);
      seen.set(name, line);
    }
  }
}
