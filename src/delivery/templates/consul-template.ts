import { realpathSync } from 'node:fs';
import { isAbsolute, relative } from 'node:path';
import {
  bytesOfText,
  type Callable,
  executeTemplate,
  type Functions,
  GoTemplate,
  goFunction,
  type Value,
} from '../../formats/go-template/index.ts';
import { certainNeeds } from './certain-needs.ts';
import { absent } from './functions/absent.ts';
import { type Environment, environmentFunctions } from './functions/environment.ts';
import { helpers } from './functions/helpers.ts';
import { scratch } from './functions/scratch.ts';
import { type WrittenFile, writeToFile } from './functions/written-file.ts';
import { keyOfNeed, type Need } from './need.ts';
import { needOfCall, type Reader } from './need-of-call.ts';
import { certificateOf, namesOf, secretOf, textOfFile } from './responses.ts';

export interface ConsulTemplateOptions {
  /** Delimiters instead of `{{` and `}}`. */
  readonly left?: string | undefined;
  readonly right?: string | undefined;
  /** `error_on_missing_key`. By default, a missing key may only be tested. True forbids that, too. False prints `<no value>`. */
  readonly isStrict?: boolean | undefined;
  /** `function_denylist`: these functions fail when they are called. */
  readonly forbidden?: readonly string[] | undefined;
  /** `sandbox_path`: the folder that `file` may read from. */
  readonly sandbox?: string | undefined;
  readonly env: Environment;
  readonly nowMs?: (() => number) | undefined;
}

/**
 * Returns the data for a need, or undefined while there is none: the body of a response (`VaultResponse.body`), or the
 * bytes of a file. For a certificate, this can also be a text with its parts.
 */
export type Known = (need: Need) => unknown;

export interface RenderedTemplate {
  /** The content of the file. Secrets can be bytes that are not valid text. */
  readonly bytes: Buffer;
  readonly used: readonly Need[];
  /** Additional files, from `writeToFile`. */
  readonly files: readonly WrittenFile[];
}

/** The functions with which a template tests an optional key, or chooses a value in its place. */
const TESTING_FUNCTIONS: ReadonlySet<string> = new Set([
  ...'not eq ne in contains'.split(' '),
  ...'default empty coalesce all any ternary has deepEqual typeOf typeIs typeIsLike kindOf kindIs'
    .split(' ')
    .map((name) => `sprig_${name}`),
]);

/** Stops the rendering because data is missing. */
class Unknown extends Error {
  readonly need: Need;

  constructor(need: Need) {
    super('something is not known yet');
    this.need = need;
  }
}

/** A template in the language of consul-template, `vault agent` and `bao agent`. */
export class ConsulTemplate {
  readonly #template: GoTemplate;
  readonly #options: ConsulTemplateOptions;
  readonly #denied: Functions;
  readonly #sure: readonly Need[];

  /** @throws TemplateError with the line, before anything is read. */
  constructor(text: string, options: ConsulTemplateOptions) {
    this.#options = options;
    const { left = '', right = '', env, nowMs = Date.now, forbidden = [] } = options;
    const functions: Functions = {
      ...helpers(nowMs),
      ...environmentFunctions(env),
      ...this.#functionsOf({ known: () => undefined, used: new Map(), files: [] }),
    };
    const names = forbidden.filter((name) => Object.hasOwn(functions, name));
    this.#denied = Object.fromEntries(names.map((name) => [name, denied]));
    this.#template = new GoTemplate(
      text,
      { ...functions, ...this.#denied },
      {
        delimiters: { left: left === '' ? '{{' : left, right: right === '' ? '}}' : right },
        explained: absent,
      },
    );
    this.#sure = certainNeeds(this.#template);
  }

  /** The files that the template always reads, whatever the responses are. */
  get files(): readonly string[] {
    return this.#sure.flatMap((need) => (need.kind === 'file' ? need.path : []));
  }

  /**
   * Renders the template if all its data is known. Otherwise nothing is rendered, so that no file is incomplete.
   * @throws TemplateError
   */
  render(known: Known): RenderedTemplate | { readonly missing: readonly Need[] } {
    const missing = this.#sure.filter((need) => known(need) === undefined);
    if (missing.length > 0) return { missing };
    const reading: Reading = { known, used: new Map(), files: [] };
    const functions = { ...this.#functionsOf(reading), ...this.#denied };
    const { isStrict } = this.#options;
    try {
      const text = this.#template.render(undefined, {
        functions,
        isStrict,
        testingFunctions: isStrict === false ? undefined : TESTING_FUNCTIONS,
      });
      const used = [...reading.used.values()].map(({ need }) => need);
      return { bytes: bytesOfText(text), used, files: reading.files };
    } catch (error) {
      if (error instanceof Unknown) return { missing: [error.need] };
      throw error;
    }
  }

  /** Returns the template functions that have state during one rendering. */
  #functionsOf(reading: Reading): Functions {
    return {
      secret: this.#reader('secret', reading),
      secrets: this.#reader('secrets', reading),
      pkiCert: this.#reader('pkiCert', reading),
      file: this.#reader('file', reading),
      scratch: scratch(),
      writeToFile: writeToFile(reading.files),
      executeTemplate,
    };
  }

  #reader(reader: Reader, { known, used }: Reading): Callable {
    return goFunction(['value...'], (...values) => {
      const need = needOfCall(reader, values);
      if (need === undefined) return reader === 'file' ? '' : undefined;
      const key = keyOfNeed(need);
      const before = used.get(key);
      if (before !== undefined) return before.value;
      const { sandbox = '' } = this.#options;
      if (need.kind === 'file' && sandbox !== '') requireInside(sandbox, need.path);
      const response = known(need);
      if (response === undefined) throw new Unknown(need);
      const value = valueOf(need, response);
      used.set(key, { need, value });
      return value;
    });
  }
}

/** The data that a template has read so far, and the additional files that it writes. */
interface Reading {
  readonly known: Known;
  readonly used: Map<string, { readonly need: Need; readonly value: Value }>;
  readonly files: WrittenFile[];
}

const denied = goFunction(['value...'], () => {
  throw new TypeError('the configuration of this template forbids it');
});

function valueOf(need: Need, response: unknown): Value {
  switch (need.kind) {
    case 'secret':
      return secretOf(`secret "${need.path}"`, response);
    case 'list':
      return namesOf(response);
    case 'certificate':
      return certificateOf(`pkiCert "${need.path}"`, response);
    case 'file':
      return textOfFile(response);
  }
}

/** @throws TypeError if the file is missing or outside the folder, even if a link leads there. */
function requireInside(folder: string, path: string): void {
  let target: string;
  try {
    target = relative(realpathSync(folder), realpathSync(path));
  } catch {
    throw new TypeError('the file, or the folder in sandbox_path, does not exist');
  }
  if (target.startsWith('..') || isAbsolute(target))
    throw new TypeError('the file is outside sandbox_path');
}
