import { execFileSync } from 'node:child_process';

/** The compiled form of `proto/`. It is committed, so that a build does not need the compiler's 93 MB. */
export const DESCRIPTORS = 'proto/descriptors.binpb';

const BYTES_MAX = 64 << 20;

/** Compiles the files of `proto/` to a `FileDescriptorSet`. */
export function compileDescriptors(): Buffer {
  return execFileSync('node_modules/.bin/buf', ['build', '-o', '-'], { maxBuffer: BYTES_MAX });
}
