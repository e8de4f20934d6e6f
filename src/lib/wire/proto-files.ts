import { ProtoFields, programFile, readProgramFile } from '../index.ts';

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
/** The field of a FileDescriptorSet that has its files. */
const FILE = 1;

/** All files of `proto/` except those for communication between nodes and with plug-ins. Server reflection returns them. */
export function publicProtoFiles(): readonly ProtoFile[] {
  const set = readProgramFile(programFile('lib/wire/generated/descriptors.binpb'));
  return new ProtoFields(set)
    .list(FILE)
    .map(protoFile)
    .filter(({ name }) => !/^(?:strongroom\/internal|hosted)\//.test(name));
}

function protoFile(descriptor: Uint8Array): ProtoFile {
  const fields = new ProtoFields(descriptor);
  return {
    name: fields.text(NAME),
    descriptor,
    imports: fields.list(DEPENDENCY).map(String),
    symbols: symbolsIn(fields, fields.text(PACKAGE), file),
  };
}

function symbolsIn(fields: ProtoFields, scope: string, declarations: Declarations): string[] {
  return [...declarations].flatMap(([number, inner]) =>
    fields.messages(number).flatMap((declared) => {
      const symbol = `${scope}.${declared.text(NAME)}`;
      return [symbol, ...symbolsIn(declared, symbol, inner)];
    }),
  );
}
