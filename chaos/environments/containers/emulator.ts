import { chaosFile } from '../../heal/program-files.ts';
import { compile, compiler } from '../processes/compile.ts';

const source = chaosFile('environments/containers/emulator/link-emulator.c');

/**
 * Compiles the link emulator, for kernels without netem. The result is static, so it runs in any container.
 * @returns its path, or undefined if there is no compiler.
 * @throws Error with the compiler's output.
 */
export function buildEmulator(folder: string): string | undefined {
  if (compiler() === undefined) return undefined;
  return compile(source, `${folder}/link-emulator`, ['-O2', '-static']);
}
