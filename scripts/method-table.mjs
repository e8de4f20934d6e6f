// Writes three files from the descriptor set: `methods.js`, a table of every method of the public API with
// its codecs, `methods.d.ts`, the messages as plain objects, and `api.d.ts`, their codecs by name. So server,
// client and forwarding share one list that always matches proto/.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync } from 'node:zlib';
import descriptor from 'protobufjs/ext/descriptor/index.js';

const PACKAGE = '.strongroom.v1.';
const scalar = {
  TYPE_STRING: 'string',
  TYPE_BYTES: 'Uint8Array',
  TYPE_BOOL: 'boolean',
  TYPE_UINT32: 'number',
  TYPE_UINT64: 'number',
};

export function writeMethodTable(folder) {
  const { FileDescriptorSet } = descriptor;
  const bytes = readFileSync(join(folder, 'descriptors.binpb'));
  const set = FileDescriptorSet.toObject(FileDescriptorSet.decode(bytes), { enums: String });
  const files = set.file.filter((file) => `.${file.package}.` === PACKAGE);
  const repeats = JSON.parse(readFileSync('proto/repeats.json', 'utf8'));
  const messages = files.flatMap((file) => file.messageType ?? []);
  const methods = files.flatMap((file) =>
    (file.service ?? []).flatMap((service) =>
      service.method.map((method) => methodEntry(service.name, method, repeats)),
    ),
  );
  writeFileSync(join(folder, 'methods.js'), tableSource(methods));
  writeFileSync(join(folder, 'methods.d.ts'), typesSource(methods, messages));
  writeFileSync(join(folder, 'api.d.ts'), codecTypesSource(messages));
}

/** KvService/DeleteVersions is "kv.deleteVersions". */
function methodEntry(service, method, repeats) {
  const name = method.name[0].toLowerCase() + method.name.slice(1);
  const streams = [method.clientStreaming, method.serverStreaming].map(Boolean).join();
  const kind = {
    'false,false': 'unary',
    'false,true': 'server-stream',
    'true,false': 'client-stream',
    'true,true': 'duplex',
  }[streams];
  const group = service.slice(0, -'Service'.length);
  const operation = `${group[0].toLowerCase()}${group.slice(1)}.${name}`;
  return {
    operation,
    // Streams aren't operations. Their clients decide when to open them again.
    repeat: repeats[operation] ?? 'always',
    kind,
    request: method.inputType.slice(PACKAGE.length),
    response: method.outputType.slice(PACKAGE.length),
  };
}

/** The rows are data and share their getters, because every command and node would load two functions for each. */
function tableSource(methods) {
  // A message that is named after its operation is left out, like the usual kind.
  const rows = methods.map(({ operation, repeat, request, response, kind }) => {
    const stem = operation.replace(/(?:^|\.)(.)/g, (_, letter) => letter.toUpperCase());
    const unless = (usual, value) => (value === usual ? 0 : value);
    return [
      operation,
      repeat,
      unless(`${stem}Request`, request),
      unless(`${stem}Response`, response),
      unless('unary', kind),
    ];
  });
  const packed = brotliCompressSync(JSON.stringify(rows)).toString('base64');
  return `import { brotliDecompressSync } from 'node:zlib';
import { strongroom } from './api.js';
class Method {
  #row;
  #path;
  #request;
  #response;
  constructor(row) {
    this.operation = row[0];
    this.repeat = row[1];
    this.kind = row[4] || 'unary';
    this.#row = row;
  }
  #name(between) {
    const name = this.operation;
    const dot = name.indexOf('.');
    return name[0].toUpperCase() + name.slice(1, dot) + between + name[dot + 1].toUpperCase() + name.slice(dot + 2);
  }
  get path() { return (this.#path ??= '/${PACKAGE.slice(1)}' + this.#name('Service/')); }
  get request() { return (this.#request ??= strongroom.v1[this.#row[2] || this.#name('') + 'Request']); }
  get response() { return (this.#response ??= strongroom.v1[this.#row[3] || this.#name('') + 'Response']); }
}
export const methods = /* @__PURE__ */ (() => {
  // Without a prototype, V8 makes it a hash table. Otherwise each method would cost a new hidden class.
  const table = Object.create(null);
  for (const row of JSON.parse(brotliDecompressSync(Buffer.from('${packed}', 'base64')))) table[row[0]] = new Method(row);
  return table;
})();
`;
}

function typesSource(methods, messages) {
  const rows = methods.map(
    (one) =>
      `  readonly '${one.operation}': Method<'${one.operation}', '${one.kind}', ${one.request}, ${one.response}>;`,
  );
  return [
    "import type { Method } from '../method.ts';",
    ...messages.map(messageType),
    'export declare const methods: {',
    ...rows,
    '};',
    '',
  ].join('\n');
}

function codecTypesSource(messages) {
  return [
    "import type { MessageType } from '../method.ts';",
    "import type * as messages from './methods.d.ts';",
    'export declare const strongroom: {',
    '  readonly v1: {',
    ...messages.map(({ name }) => `    readonly ${name}: MessageType<messages.${name}>;`),
    '  };',
    '};',
    '',
  ].join('\n');
}

function messageType(message) {
  const entries = new Map(
    (message.nestedType ?? [])
      .filter((nested) => nested.options?.mapEntry)
      .map((nested) => [nested.name, nested]),
  );
  const fields = (message.field ?? []).map((field) => {
    const repeated = field.label === 'LABEL_REPEATED';
    const entry = entries.get(field.typeName?.split('.').at(-1));
    const type = entry
      ? `Readonly<Record<string, ${baseType(entry.field[1])}>>`
      : repeated
        ? `readonly ${baseType(field)}[]`
        : baseType(field);
    // These fields may be undefined: proto3 `optional`, members of a oneof, single messages.
    const absent =
      !repeated &&
      (field.proto3Optional || field.oneofIndex != null || field.type === 'TYPE_MESSAGE');
    return `  readonly ${field.jsonName}${absent ? '?' : ''}: ${type}${absent ? ' | undefined' : ''};`;
  });
  // An alias and not an interface, because only an alias can be assigned to any plain object type.
  return [`export type ${message.name} = {`, ...fields, '};'].join('\n');
}

function baseType(field) {
  if (field.type === 'TYPE_MESSAGE') return field.typeName.slice(PACKAGE.length);
  const type = scalar[field.type];
  if (type === undefined) throw new Error(`method-table: no TypeScript type for ${field.type}`);
  return type;
}
