// Runs inside `strongroom-client`, in place of the 5 MB of generated codecs. protobufjs generates the same code from
// the schema when a message is first used.
import { brotliDecompressSync } from 'node:zlib';
import protobuf from 'protobufjs/light.js';

export interface Schema {
  readonly messages: Readonly<Record<string, protobuf.IType>>;
  /** The rows of the table of methods, with the names of their messages. */
  readonly methods: readonly {
    readonly operation: string;
    readonly request: string;
    readonly response: string;
  }[];
}

/** @param packed a `Schema` as JSON, compressed with Brotli, in base64. */
export function unpackSchema(packed: string) {
  const schema = JSON.parse(
    brotliDecompressSync(Buffer.from(packed, 'base64')).toString(),
  ) as Schema;
  const root = new protobuf.Root();
  const typeOf = (name: string): protobuf.Type | undefined => {
    const known = root.get(name);
    if (known instanceof protobuf.Type) return known;
    const message = schema.messages[name];
    if (message === undefined) return undefined;
    const type = protobuf.Type.fromJSON(name, message);
    root.add(type);
    for (const field of Object.values(message.fields)) typeOf(field.type);
    return type.resolveAll() as protobuf.Type;
  };
  const methods = schema.methods.map((row) => ({
    ...row,
    get request() {
      return typeOf(row.request);
    },
    get response() {
      return typeOf(row.response);
    },
  }));
  return {
    strongroom: { v1: new Proxy({}, { get: (_, name) => typeOf(String(name)) }) },
    methods: Object.fromEntries(methods.map((method) => [method.operation, method])),
  };
}
