import { builtIns, isTrue } from './built-ins.ts';
import type { Block, Command, Node, Operand, ParsedTemplate, Pipe } from './nodes.ts';
import { textOf } from './printed.ts';
import { TemplateError } from './template-error.ts';
import { methodsOf } from './time-methods.ts';
import { type Callable, GoMap, GoStruct, GoTime, isList, type Value } from './value.ts';

/** The functions that a template can call in addition to Go's own. */
export type Functions = Readonly<Record<string, Callable>>;

export interface RenderOptions {
  /** Converts the output of each action. Default: unchanged. */
  readonly written?: ((text: string) => string) | undefined;
  /** Functions for this rendering only, which replace those that the template was parsed with. */
  readonly functions?: Functions | undefined;
  /** Whether a missing key in a map is an error. */
  readonly isStrict?: boolean | undefined;
  /** The functions that test a value. If set, it is an error to print a missing key, or to pass it to another function. */
  readonly testingFunctions?: ReadonlySet<string> | undefined;
}

const OUTPUT_MAX = 16 * 1024 * 1024;
const STEPS_MAX = 1_000_000;
const DEPTH_MAX = 400;

/** The result of looking up a key without a value. It counts as nil, and remembers the reason for an error. */
class Missing {
  readonly why: string;
  /** Whether the key exists with the value null, which functions such as `toJSON` can represent. */
  readonly isNull: boolean;

  constructor(why: string, isNull: boolean) {
    this.why = why;
    this.isNull = isNull;
  }
}

type Result = Value | Missing;

/** The variables of a block, and the scope around it. */
interface Scope {
  readonly variables: Map<string, Result>;
  readonly outer: Scope | undefined;
}

/** The current data and variables. */
interface Context {
  readonly dot: Result;
  readonly scope: Scope;
}

/** Ends one iteration of a range, or the whole range. */
type LoopExit = 'break' | 'continue' | undefined;

export class Evaluation {
  readonly #template: ParsedTemplate;
  readonly #functions: readonly Functions[];
  readonly #written: (text: string) => string;
  readonly #isStrict: boolean;
  readonly #testingFunctions: ReadonlySet<string> | undefined;
  /** Whether the last operand was an unset field of a struct, which Go prints as a nil pointer. */
  #isNilPointer = false;
  #output: string[] = [];
  #length = 0;
  #steps = 0;
  #depth = 0;
  #line = 1;

  constructor(template: ParsedTemplate, functions: Functions, options: RenderOptions) {
    this.#template = template;
    this.#functions = [options.functions ?? {}, functions, builtIns];
    this.#written = options.written ?? ((text) => text);
    this.#isStrict = options.isStrict ?? false;
    this.#testingFunctions = options.testingFunctions;
  }

  /** @throws TemplateError */
  run(data: Value): string {
    this.#invoke(undefined, data);
    return this.#output.join('');
  }

  /** Evaluates an operand that needs neither data nor variables. @throws TemplateError */
  valueOf(operand: Operand): Value {
    return orNil(this.#operand(operand, { dot: undefined, scope: emptyScope() }));
  }

  /** A named template sees only its data, and not the caller's variables. */
  #invoke(name: string | undefined, dot: Result): void {
    const { nodes, named } = this.#template;
    const found = name === undefined ? nodes : named.get(name);
    if (found === undefined) throw this.#error(`template "${name}" is not defined`);
    const scope = emptyScope();
    scope.variables.set('', dot);
    this.#nodes(found, { dot, scope });
  }

  #nodes(nodes: readonly Node[], context: Context): LoopExit {
    this.#enter();
    for (const node of nodes) {
      this.#step();
      const leap = this.#node(node, context);
      if (leap !== undefined) {
        this.#depth--;
        return leap;
      }
    }
    this.#depth--;
    return undefined;
  }

  #node(node: Node, context: Context): LoopExit {
    if (node.kind === 'text') {
      this.#write(node.text);
      return undefined;
    }
    this.#line = node.line;
    switch (node.kind) {
      case 'output': {
        const value = this.#pipe(node.pipe, context);
        if (node.pipe.variables.length > 0) return undefined;
        const isNil = value === undefined && this.#isNilPointer;
        this.#write(this.#written(isNil ? '<nil>' : this.#textOf(this.#present(value))));
        return undefined;
      }
      case 'break':
      case 'continue':
        return node.kind;
      case 'template':
        this.#invoke(node.name, node.pipe && this.#pipe(node.pipe, context));
        return undefined;
      case 'range':
        return this.#range(node, context);
      case 'if':
      case 'with':
        return this.#branch(node, context);
    }
  }

  /** Evaluates a chain of `else if` in a loop, so that a long one is not nested deeply. */
  #branch(first: Block, context: Context): LoopExit {
    let inner = context;
    for (let block = first; ; ) {
      inner = { ...inner, scope: emptyScope(inner.scope) };
      this.#step();
      this.#line = block.line;
      const value = this.#pipe(block.pipe, inner);
      if (isTrue(orNil(value)))
        return this.#nodes(block.body, block.kind === 'with' ? { ...inner, dot: value } : inner);
      const [next, ...others] = block.otherwise;
      if (next?.kind !== block.kind || others.length > 0)
        return this.#nodes(block.otherwise, inner);
      block = next;
    }
  }

  #range({ pipe, body, otherwise }: Block, context: Context): LoopExit {
    const scope = emptyScope(context.scope);
    const value = this.#pipe({ ...pipe, variables: [] }, { ...context, scope });
    const [first, second] = pipe.variables;
    if (typeof value === 'bigint' && second !== undefined)
      throw this.#error('range over a number takes one variable');
    let isEmpty = true;
    for (const [key, found] of this.#items(orNil(value))) {
      const item = found ?? new Missing('an item of the range has no value', true);
      isEmpty = false;
      this.#step();
      const own = emptyScope(scope);
      const name = pipe.isAssignment
        ? (variable: string, one: Result) => this.#assign(variable, one, scope)
        : (variable: string, one: Result) => own.variables.set(variable, one);
      if (first !== undefined) name(first, second === undefined ? item : key);
      if (second !== undefined) name(second, item);
      const leap = this.#nodes(body, { dot: item, scope: own });
      if (leap === 'break') break;
    }
    return isEmpty ? this.#nodes(otherwise, { ...context, scope }) : undefined;
  }

  *#items(value: Value): Iterable<readonly [Value, Value]> {
    if (value === undefined) return;
    if (typeof value === 'bigint') {
      for (let at = 0n; at < value; at++) yield [at, at];
    } else if (isList(value)) {
      for (const [at, one] of value.entries()) yield [BigInt(at), one];
    } else if (value instanceof GoMap) yield* value.sorted();
    else throw this.#error('range needs a list or a map');
  }

  #pipe({ variables, isAssignment, commands }: Pipe, context: Context): Result {
    this.#enter();
    let value: Result;
    for (const [at, command] of commands.entries())
      value = this.#command(command, context, at === 0 ? [] : [value]);
    for (const name of variables) {
      if (isAssignment) this.#assign(name, value, context.scope);
      else context.scope.variables.set(name, value);
    }
    this.#depth--;
    return value;
  }

  #assign(name: string, value: Result, from: Scope): void {
    for (let scope: Scope | undefined = from; scope !== undefined; scope = scope.outer)
      if (scope.variables.has(name)) {
        scope.variables.set(name, value);
        return;
      }
  }

  #command([first, ...others]: Command, context: Context, piped: readonly Result[]): Result {
    this.#step();
    const args = [
      ...others.map((operand) => () => this.#operand(operand, context)),
      ...piped.map((one) => () => one),
    ];
    return this.#operand(first, context, args);
  }

  /** @param args the arguments, if the operand is called. */
  #operand(operand: Operand, context: Context, args: readonly (() => Result)[] = []): Result {
    this.#line = operand.line;
    const { path } = operand;
    if (operand.kind === 'function') {
      const own = path.length === 0 ? args : [];
      return this.#inside(this.#function(operand.name, own), operand, args);
    }
    if (args.length > 0 && path.length === 0)
      throw this.#error('an argument is passed to something that is not a function');
    return this.#inside(this.#start(operand, context), operand, args);
  }

  #start(operand: Exclude<Operand, { kind: 'function' }>, context: Context): Result {
    switch (operand.kind) {
      case 'value':
        return operand.value;
      case 'dot':
        return context.dot;
      case 'pipe':
        return this.#pipe(operand.pipe, context);
      case 'variable': {
        let scope: Scope | undefined = context.scope;
        while (scope !== undefined && !scope.variables.has(operand.name)) scope = scope.outer;
        return scope?.variables.get(operand.name);
      }
    }
  }

  #function(name: string, args: readonly (() => Result)[]): Result {
    if (name !== 'and' && name !== 'or')
      return this.#call(
        name,
        args.map((argument) => argument()),
      );
    // `and` and `or` evaluate only as many arguments as necessary.
    let value: Result;
    for (const argument of args) {
      value = argument();
      if (isTrue(orNil(value)) === (name === 'or')) break;
    }
    return value;
  }

  #inside(start: Result, { path, ...operand }: Operand, args: readonly (() => Result)[]): Result {
    let found = start;
    let isField = false;
    for (const [at, name] of path.entries()) {
      const isLast = at === path.length - 1;
      const before = () => nameOf(operand, path.slice(0, at), start);
      const methods =
        found instanceof GoTime
          ? methodsOf(found)
          : found instanceof GoStruct
            ? found.methods
            : undefined;
      const method = methods?.get(name);
      isField = found instanceof GoStruct && method === undefined;
      if (method !== undefined) {
        const values = isLast ? args.map((argument) => orNil(argument())) : [];
        found = this.#run(`${before()}.${name}`, () => method.call(values));
        continue;
      }
      if (isLast && args.length > 0)
        throw this.#error(`${before()}.${name} is not a function, so it takes no arguments`);
      if (orNil(found) === undefined && at === 0 && !this.#isStrict) {
        this.#isNilPointer = false;
        return new Missing(`${before()} is missing`, false);
      }
      if (orNil(found) === undefined)
        throw this.#error(`cannot look up "${name}": ${before()} is missing`);
      if (found instanceof GoMap) {
        const has = found.has(name);
        const why = () => `${before()} has no ${has ? 'value for' : 'key'} "${name}"`;
        if (this.#isStrict && !has) throw this.#error(why());
        found = (has ? found.get(name) : found.missing) ?? new Missing(why(), has);
      } else if (found instanceof GoStruct && found.fields.has(name))
        found = found.fields.get(name);
      else
        throw this.#error(`can't evaluate field ${name}: ${before()} is not a map with this key`);
    }
    this.#isNilPointer = isField && found === undefined;
    return found;
  }

  #call(name: string, results: readonly Result[]): Result {
    const found = this.#functions.find((table) => Object.hasOwn(table, name))?.[name];
    if (found === undefined) throw this.#error(`function "${name}" not defined`);
    if (found === executeTemplate) return this.#execute(name, results);
    const isTest = this.#testingFunctions?.has(name) === true;
    const values = results.map((result) =>
      isTest || (result instanceof Missing && result.isNull)
        ? orNil(result)
        : this.#present(result),
    );
    const value = this.#run(name, () => found.call(values));
    if (isTest) return value ?? results.find((result) => result instanceof Missing);
    // The message omits the key, because it may come from a secret.
    return name === 'index' ? (value ?? new Missing('index: the key has no value', false)) : value;
  }

  #execute(name: string, [template, data, ...more]: readonly Result[]): string {
    if (typeof template !== 'string' || more.length > 0)
      throw this.#error(`${name} takes the name of a template, and a value for it`);
    const outer = this.#output;
    this.#output = [];
    this.#invoke(template, data);
    const text = this.#output.join('');
    this.#output = outer;
    return text;
  }

  /** Adds the function's name to its error. The messages of functions never contain values. */
  #run(name: string, run: () => Value): Value {
    try {
      const value = run();
      if (typeof value !== 'string' || value.length <= OUTPUT_MAX) return value;
    } catch (error) {
      if (error instanceof TypeError || error instanceof RangeError)
        throw this.#error(`${name}: ${error.message}`);
      throw error;
    }
    throw this.#error(`${name}: the result is too long`);
  }

  /** Returns a value that is about to become output. */
  #present(result: Result): Value {
    if (result instanceof Missing && this.#testingFunctions !== undefined)
      throw this.#error(result.why);
    return orNil(result);
  }

  #textOf(value: Value): string {
    return this.#run('a value', () => textOf(value)) as string;
  }

  #write(text: string): void {
    this.#length += text.length;
    if (this.#length > OUTPUT_MAX) throw this.#error('the output is too large');
    this.#output.push(text);
  }

  #step(): void {
    if (++this.#steps > STEPS_MAX) throw this.#error('it takes too many steps');
  }

  #enter(): void {
    if (++this.#depth > DEPTH_MAX)
      throw this.#error('it is nested too deeply: does it call itself?');
  }

  #error(why: string): TemplateError {
    return new TemplateError(why, this.#line);
  }
}

/** Renders a named template. Tables of functions use this object, and the evaluation recognises it. */
export const executeTemplate: Callable = { call: () => undefined };

function orNil(result: Result): Value {
  return result instanceof Missing ? undefined : result;
}

function emptyScope(outer?: Scope): Scope {
  return { variables: new Map(), outer };
}

/** Returns the operand as written in the template, such as `.Data.data`, and the object that it belongs to. */
function nameOf(operand: Omit<Operand, 'path'>, path: readonly string[], start: Result): string {
  const { kind, name = '' } = operand as { readonly kind: Operand['kind']; readonly name?: string };
  const begin = { dot: '', value: '', pipe: '(..)', variable: `$${name}`, function: name }[kind];
  const text = `${begin}${path.map((segment) => `.${segment}`).join('')}`;
  const owner = start instanceof GoStruct && start.label !== '' ? ` of ${start.label}` : '';
  return `${text === '' ? '"."' : text}${owner}`;
}
