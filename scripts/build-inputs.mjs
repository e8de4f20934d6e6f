// Checks whether a build is newer than the files that it was made from.
import { existsSync, readdirSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LIBRARIES } from './native-code.mjs';

const common = [
  'src',
  'console',
  'package.json',
  'package-lock.json',
  'tsconfig.json',
  'tsconfig.build.json',
  'scripts/build.mjs',
  'scripts/build-console.mjs',
  'scripts/build-everyday.mjs',
  'scripts/build-identity.mjs',
  'scripts/generate-wire.mjs',
  'scripts/licences.mjs',
  'scripts/method-table.mjs',
  'scripts/ready-codecs.mjs',
  'scripts/without-grpc-server.mjs',
];
const inputs = { dist: [...common, 'proto'], 'dist-chaos': [...common, 'chaos'] };

/** This file exists once a build is complete. */
const stampOf = (build) => join(build, '.built');

export function markCurrent(build, startedAt) {
  writeFileSync(stampOf(build), '');
  utimesSync(stampOf(build), startedAt, startedAt);
}

export function isCurrent(build) {
  const stamp = stampOf(build);
  if (!existsSync(stamp)) return false;
  const times = [...inputs[build], ...Object.values(LIBRARIES).filter(existsSync)]
    .flatMap((path) => (statSync(path).isDirectory() ? filesBelow(path) : path))
    .filter((file) => !/^(?:src\/lib\/wire\/generated|chaos\/test)\/|README\.md$/.test(file))
    .map((file) => statSync(file).mtimeMs);
  return statSync(stamp).mtimeMs >= Math.max(...times);
}

function filesBelow(folder) {
  return readdirSync(folder, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath ?? entry.path, entry.name));
}
