import { execFileSync } from 'node:child_process';
import { sourceDateOf } from '../build-identity.mjs';

/** Packs files with GNU tar. The bytes depend neither on the time nor on the user. */
export function tarOf(folder: string, names: readonly string[], owner = 0): Buffer {
  const same = ['--sort=name', '--format=gnu', `--mtime=${sourceDateOf('.')}`, '--mode=a+rX'];
  const owned = [`--owner=${owner}`, `--group=${owner}`, '--numeric-owner'];
  return execFileSync('tar', ['-c', ...same, ...owned, '-C', folder, ...names], {
    maxBuffer: 2 ** 30,
  });
}
