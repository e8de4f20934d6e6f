// The generated messages under short names, their codecs, and the table of all methods, without any logic.
export { anyMethods, learnOperations } from './any-method.ts';
export {
  decodeBounded,
  decodeMessage,
  decodeStrictly,
  encodeMessage,
  FIELDS_MAX,
  WireFormatError,
  withDefaults,
} from './codec.ts';
export type { DeclaredOperation } from './declared-method.ts';
export { strongroom as api } from './generated/api.js';
export { strongroom as internal } from './generated/internal.js';
export type * as messages from './generated/methods.d.ts';
export { methods } from './generated/methods.js';
export { google, grpc } from './generated/standard.js';
export type * as http from './http-bodies.ts';
export type { AnyMethod, Input, MessageType } from './method.ts';
export type {
  CallOperation,
  HandlerResponseOf,
  KnownName,
  RequestOf,
  ResponseOf,
  UnaryName,
  UntypedCall,
} from './operations.ts';
export { type ProtoFile, publicProtoFiles } from './proto-files.ts';
