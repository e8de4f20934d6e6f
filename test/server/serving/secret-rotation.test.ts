import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { quietMetrics } from '../../../src/lib/telemetry/index.ts';
import { secretRotation } from '../../../src/server/serving/secret-rotation.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

it('a node starts only with programs that it can run, and that nobody else can change', async () => {
  const folder = temporaryFolder();
  const path = (name: string) => join(folder, name);
  const whyNot = (name: string) =>
    secretRotation({ programs: [{ name, path: path(name) }] }, quietMetrics).then(
      () => 'ok',
      ({ message }: Error) => message,
    );
  for (const [name, mode] of [
    ['good', 0o755],
    ['open', 0o777],
    ['text', 0o644],
  ] as const) {
    writeFileSync(path(name), '#!/bin/sh\n');
    chmodSync(path(name), mode);
  }
  mkdirSync(path('folder'));
  expect(await whyNot('good')).toBe('ok');
  expect(await whyNot('absent')).toContain('ENOENT');
  expect(await whyNot('open')).toContain('chmod go-w');
  expect(await whyNot('text')).toContain('chmod +x');
  expect(await whyNot('folder')).toContain('it is not a file');
});
