import protobuf from 'protobufjs/minimal.js';
import { programFile, readProgramFile } from '../index.ts';

/** A file of `proto/` that belongs to the public API. */
export interface ProtoFile {
  readonly name: string;
  /** An encoded google.protobuf.FileDescriptorProto. */
  readonly descriptor: Uint8Array;
  /** The names of the proto files that this one imports. */
  readonly imports: readonly string[];
  /** The full names of the file's messages, enums, services and methods. */
  readonly symbols: readonly string[];
}

/** The nested declarations of a message of descriptor.proto, such as a service's methods, by their field number. */
type Declarations = ReadonlyMap<number, Declarations>;

const enumOrMethod: Declarations = new Map();
const message: Map<number, Declarations> = new Map([[4, enumOrMethod]]);
message.set(3, message);
const service: Declarations = new Map([[2, enumOrMethod]]);
const file: Declarations = new Map([
  [4, message],
  [5, enumOrMethod],
  [6, service],
]);
/** The field number of a declaration's name, which is 1 in all messages of descriptor.proto. */
const NAME = 1;
const PACKAGE = 2;
const DEPENDENCY = 3;

/** All files of `proto/` except those for communication between nodes and with plug-ins. Server reflection returns them. */
export function publicProtoFiles(): readonly ProtoFile[] {
  const set = readProgramFile(programFile('lib/wire/generated/descriptors.binpb'));
  return fieldsOf(set)
    .map(([, descriptor]) => protoFile(descriptor))
    .filter(({ name }) => !/^(?:strongroom\/internal|hosted)\//.test(name));
}

function protoFile(descriptor: Uint8Array): ProtoFile {
  const fields = fieldsOf(descriptor);
  const texts = (number: number) =>
    fields.filter(([one]) => one === number).map(([, value]) => text(value));
  return {
    name: texts(NAME)[0] ?? '',
    descriptor,
    imports: texts(DEPENDENCY),
    symbols: symbolsIn(descriptor, texts(PACKAGE)[0] ?? '', file),
  };
}

function symbolsIn(bytes: Uint8Array, scope: string, declarations: Declarations): string[] {
  return fieldsOf(bytes).flatMap(([number, value]) => {
    const inner = declarations.get(number);
    if (inner === undefined) return [];
    const [name] = fieldsOf(value).filter(([one]) => one === NAME);
    const symbol = `${scope}.${name === undefined ? '' : text(name[1])}`;
    return [symbol, ...symbolsIn(value, symbol, inner)];
  });
}

/** Returns the length-delimited fields of an encoded message, in order. Numbers are skipped. */
function fieldsOf(bytes: Uint8Array): readonly (readonly [number: number, value: Uint8Array])[] {
  const LENGTH_DELIMITED = 2;
  const fields: (readonly [number, Uint8Array])[] = [];
  const reader = protobuf.Reader.create(bytes);
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    if ((tag & 7) === LENGTH_DELIMITED) fields.push([tag >>> 3, reader.bytes()]);
    else reader.skipType(tag & 7);
  }
  return fields;
}

function text(bytes: Uint8Array): string {
  return new TextDecoder().decode(bytes);
}
