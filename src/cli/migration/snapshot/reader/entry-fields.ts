import { ProtoFields } from '../../../../lib/index.ts';
import { badSnapshot } from './bad-snapshot.ts';

/** Reads a protobuf message of a snapshot. @throws StrongroomError `cli.invalid-file`, also from the result's methods */
export function entryFields(bytes: Uint8Array): ProtoFields {
  return new ProtoFields(bytes, notProtobuf);
}

export function notProtobuf(): Error {
  return badSnapshot('an entry is not the protobuf message that was expected');
}
