import fc, { type Arbitrary } from 'fast-check';
import type { Json } from './observations.ts';
import type { Server } from './servers.ts';
import { Side } from './side.ts';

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

/** The mounts of a development server. */
const MOUNTED: Readonly<Record<string, string>> = {
  sys: 'sys',
  identity: 'identity',
  'auth/token': 'auth/token',
  kv: 'secret',
};
const TEXTS = ['a', '', 'B', 'a b', 'a,b', 'é'];
/** Minutes apart, because durations are compared with a tolerance. */
const DURATIONS = ['1h', '10m', 1800, '7200', '1h30m', '24h', '2d', '800h', '87600h', 0, ''];

/** Reads the declarations from our node's OpenAPI document, which also has the routes that are written by hand. */
export function declaredFields(ours: Server) {
  const documents = new Map<string, ReturnType<typeof readDocument>>();
  const shape = (template: string) => template.replace(/\{\w+\}/g, '{}');
  return async (type: string, path: string, options: FieldOptions = {}) => {
    const document = documents.get(type) ?? readDocument(ours, type);
    documents.set(type, document);
    const { mount, paths } = await document;
    const [, route] = paths.find(([name]) => shape(name) === shape(`/${mount}/${path}`)) ?? [];
    const declared = route?.post?.requestBody.content['application/json'].schema.properties;
    if (declared === undefined) throw new Error(`${type} declares no write at ${path}`);
    return bodies(declared, options);
  };
}

/** Mounts the type for a moment, because the document has only one of the unmounted types that share a path. */
async function readDocument(ours: Server, type: string) {
  await using side = new Side(ours, 'declared');
  const method = /^auth\/(.*)/.exec(type)?.[1];
  let mount = MOUNTED[type];
  mount ??= method === undefined ? await side.mount(type) : (await side.auth(method)).path;
  const { body } = await side.must('GET', 'sys/internal/specs/openapi');
  return { mount, paths: Object.entries<Json>(body.paths) };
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
