/** The prefix of each gRPC message: one byte for the compression flag, and four for the length. */
export const GRPC_PREFIX_BYTES = 5;

/** Adds gRPC's prefix to an uncompressed message. */
export function grpcFrame(message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(GRPC_PREFIX_BYTES + message.length);
  frame[0] = 0;
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, GRPC_PREFIX_BYTES);
  return frame;
}

/** The length that a complete prefix announces for its message. */
export function grpcMessageLength(frame: Buffer): number {
  return frame.readUInt32BE(1);
}

/** Whether the bytes are exactly one message with its prefix. */
export function isOneGrpcFrame(bytes: Buffer): boolean {
  return (
    bytes.length >= GRPC_PREFIX_BYTES &&
    grpcMessageLength(bytes) === bytes.length - GRPC_PREFIX_BYTES
  );
}
