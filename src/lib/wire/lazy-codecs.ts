import { compileFunction } from 'node:vm';
import { brotliDecompressSync } from 'node:zlib';
import protobuf from 'protobufjs/light.js';

/**
 * Returns the codecs of a protobuf package by the names of their messages. protobufjs generates each at its first use,
 * because the code for the whole API has 5 MB, and a process needs little of it.
 *
 * @param schemas from `scripts/generate-wire.mjs`, the most used first: a line `NAME JSON` for each message, in Brotli
 * and base64. They are not files, so that a running node never reads those of a newer release.
 */
export function lazyCodecs(
  schemas: readonly string[],
): Readonly<Record<string, protobuf.Type | undefined>> {
  const unpacked: Buffer[] = [];
  const find = (name: string): string | undefined => {
    const head = `\n${name} `;
    for (const [index, schema] of schemas.entries()) {
      unpacked[index] ??= brotliDecompressSync(Buffer.from(schema, 'base64'));
      const lines = unpacked[index];
      const at = lines.indexOf(head);
      if (at >= 0) return lines.toString('utf8', at + head.length, lines.indexOf('\n', at + 1));
    }
    return undefined;
  };
  let root: protobuf.Root | undefined;
  const create = (_: unknown, name: string | symbol): protobuf.Type | undefined => {
    if (typeof name === 'symbol') return undefined;
    const json = find(name);
    if (json === undefined) return undefined;
    const type = protobuf.Type.fromJSON(name, JSON.parse(json) as protobuf.IType);
    root ??= new protobuf.Root();
    root.add(type);
    // Before its fields, because a message may contain itself.
    Object.defineProperty(codecs, name, { value: type, enumerable: true });
    for (const field of type.fieldsArray)
      if (!(field.type in protobuf.types.basic)) Reflect.get(codecs, field.type);
    return withCodec(type);
  };
  const codecs: Record<string, protobuf.Type> = Object.create(new Proxy({}, { get: create }));
  return codecs;
}

const NO_BYTES = Buffer.alloc(0);

/**
 * Does what `type.setup()` does, with three differences. It generates only the functions that are called. It works with
 * `--disallow-code-generation-from-strings`. And all empty fields share one buffer, which halves the cost of reading a call.
 */
function withCodec(type: protobuf.Type): protobuf.Type {
  const generators = {
    encode: protobuf.encoder,
    decode: protobuf.decoder,
    toObject: protobuf.converter.toObject,
  };
  type.resolveAll();
  type.ctor = compile(protobuf.Type.generateConstructor(type), {}) as typeof type.ctor;
  // Absent fields get their values from the prototype. The defaults of protobufjs would make an unset oneof look set.
  for (const { name, partOf, bytes, repeated, map } of type.fieldsArray) {
    if (partOf !== null) Reflect.set(type.ctor.prototype, name, null);
    else if (bytes && !repeated && !map) Reflect.set(type.ctor.prototype, name, NO_BYTES);
  }
  const scope = {
    Reader: protobuf.Reader,
    Writer: protobuf.Writer,
    C: type.ctor,
    types: type.fieldsArray.map(({ resolvedType }) => resolvedType),
    util: Object.create(protobuf.util, { newBuffer: { value: () => NO_BYTES } }),
  };
  for (const [name, generate] of Object.entries(generators)) {
    let compiled: ((...args: unknown[]) => unknown) | undefined;
    Reflect.set(type, name, (...args: unknown[]) => {
      compiled ??= compile(generate(type), scope) as () => unknown;
      Reflect.set(type, name, compiled);
      return compiled(...args);
    });
  }
  return type;
}

function compile(code: protobuf.Codegen, scope: Readonly<Record<string, unknown>>): unknown {
  return compileFunction(`return ${code.toString()}`, Object.keys(scope))(...Object.values(scope));
}
