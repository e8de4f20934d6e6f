import {
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { quietLogger } from '../../../../src/lib/telemetry/index.ts';
import {
  readWithSpare,
  repairFromSpares,
  writeWithSpare,
} from '../../../../src/server/machine/data-directory/spare-files.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

const TEXT = '{"node":2}\n';

function writeLater(file: string, text: string, laterMs = 1_000): void {
  const { atime, mtimeMs } = statSync(file);
  writeFileSync(file, text);
  utimesSync(file, atime, (mtimeMs + laterMs) / 1000);
}

async function written() {
  const dataDir = temporaryFolder();
  const file = join(dataDir, 'identity.json');
  await writeWithSpare(dataDir, 'identity.json', TEXT);
  const afterStart = async () => {
    await repairFromSpares(dataDir, quietLogger);
    return existsSync(file) ? readFileSync(file, 'utf8') : undefined;
  };
  return { dataDir, file, afterStart };
}

test.each(['{"node":3}\n', '{"no', '', '\0'.repeat(20)])(
  'a file that is damaged to %j is restored',
  async (damaged) => {
    const { dataDir, file, afterStart } = await written();
    writeLater(file, damaged);
    expect(await readWithSpare(dataDir, 'identity.json')).toBe(TEXT);
    expect(await afterStart()).toBe(TEXT);
  },
);

test('a file that has changed without a write is restored', async () => {
  const { file, afterStart } = await written();
  writeLater(file, '{"node":5}\n', 0);
  expect(await afterStart()).toBe(TEXT);
});

test('a file that an operator or another release has written stays, and gets a new spare', async () => {
  const { file, afterStart } = await written();
  writeLater(file, '{"node":5}\n');
  expect(await afterStart()).toBe('{"node":5}\n');
  writeFileSync(file, '');
  expect(await afterStart()).toBe('{"node":5}\n');
});

test('a damaged spare changes no file, and is replaced', async () => {
  const { dataDir, file, afterStart } = await written();
  const spare = join(dataDir, 'tls/identity.json.spare');
  writeFileSync(spare, readFileSync(spare, 'utf8').replace(':2', ':3'));
  expect(await afterStart()).toBe(TEXT);
  writeFileSync(file, '');
  expect(await afterStart()).toBe(TEXT);
});

test('a CA that another release has dropped does not come back', async () => {
  const { dataDir } = await written();
  await writeWithSpare(dataDir, 'tls/ca.pem', 'new\nold\n');
  writeLater(join(dataDir, 'tls/ca.pem'), 'new\n');
  expect(await readWithSpare(dataDir, 'tls/ca.pem')).toBe('new\n');
});

test('a deleted file does not come back', async () => {
  const { file, afterStart } = await written();
  rmSync(file);
  expect(await afterStart()).toBeUndefined();
});

test.each(['state', 'state.damaged', 'salvage.ready'])(
  'a node that has data in %s gets its lost identity back, and so does not start as a new one',
  async (folder) => {
    const { dataDir, file, afterStart } = await written();
    mkdirSync(join(dataDir, folder));
    rmSync(file);
    expect(await afterStart()).toBe(TEXT);
  },
);
