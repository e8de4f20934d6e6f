import fc, { type Arbitrary } from 'fast-check';
import type { Json } from './observations.ts';
import type { Side } from './side.ts';

export type Body = Readonly<Record<string, unknown>>;

export interface FieldOptions {
  /** Values for the fields where those of the declared type would only be refused. */
  readonly values?: Readonly<Record<string, Arbitrary<unknown>>>;
  readonly without?: readonly string[];
  /** The most fields in one body. With many, nearly every body has a value that is refused. */
  readonly fieldsMax?: number;
}

interface Schema {
  readonly type?: string;
  readonly format?: string;
  readonly description?: string;
}

const TEXTS = ['a', '', 'B', 'a b', 'a,b', 'é'];
/** Minutes apart, because durations are compared with a tolerance. */
const DURATIONS = ['1h', '10m', 1800, '7200', '1h30m', '24h', '2d', '800h', '87600h', 0, ''];

/** Reads the declarations from our node's OpenAPI document, which also has the routes that are written by hand. */
export function declaredFields(ours: Side) {
  let paths: Promise<Json> | undefined;
  return async (
    type: string,
    path: string,
    options: FieldOptions = {},
  ): Promise<Arbitrary<Body>> => {
    paths ??= ours.must('GET', 'sys/internal/specs/openapi').then(({ body }) => body.paths);
    const shape = (template: string) =>
      template.replace(/\{(\w+)_mount_path\}/, '$1').replace(/\{\w+\}/g, '{}');
    const wanted = shape(`/${type === 'kv' ? 'secret' : type}/${path}`);
    const [, route] =
      Object.entries<Json>(await paths).find(([name]) => shape(name) === wanted) ?? [];
    const declared = route?.post?.requestBody.content['application/json'].schema.properties;
    if (declared === undefined) throw new Error(`No write is declared at ${wanted}`);
    return bodies(declared, options);
  };
}

export function bodies(
  declared: Readonly<Record<string, Schema>>,
  options: FieldOptions,
): Arbitrary<Body> {
  const { values = {}, without = [], fieldsMax = 4 } = options;
  const unknown = [...Object.keys(values), ...without].filter((name) => !(name in declared));
  if (unknown.length > 0)
    throw new Error(
      `Not declared: ${unknown.join(', ')}. The fields are ${Object.keys(declared).join(', ')}`,
    );
  const members = Object.entries(declared)
    .filter(([name]) => !without.includes(name))
    .map(([name, schema]) => fc.tuple(fc.constant(name), values[name] ?? valuesOf(schema)));
  if (members.length === 0) return fc.constant({});
  const maxLength = Math.min(fieldsMax, members.length);
  return fc
    .uniqueArray(fc.oneof(...members), { maxLength, size: 'max', selector: ([name]) => name })
    .map((entries) => Object.fromEntries(entries));
}

/** The forms are those that clients send: Vault's command line sends every value as a text. */
function valuesOf({ type, format, description = '' }: Schema): Arbitrary<unknown> {
  if (format === 'duration') return fc.constantFrom<unknown>(...DURATIONS);
  if (type === 'boolean') return fc.constantFrom<unknown>(true, false, 'true', 'false');
  if (type === 'integer') return fc.constantFrom<unknown>(1, 0, 2, 3, '2', 100);
  // A description names the choices in quotes.
  const choices = [...description.matchAll(/"([^"]*)"/g)].map(([, choice = '']) => choice);
  const text = fc.constantFrom(...(choices.length > 0 ? choices : TEXTS));
  const list = fc.array(text, { maxLength: 3 });
  if (type === 'array')
    return fc.oneof(
      list,
      list.map((items) => items.join(',')),
    );
  if (type === 'object') return fc.dictionary(fc.constantFrom('a', 'B'), text);
  return text;
}
