import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { archived } from '../../../src/server/backups/snapshots/snapshot-archive.ts';
import { Strongroom } from '../../harness/strongroom-process.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const own = await buffer(archived(Readable.from([Buffer.alloc(2_000_000)])));
const foreign = readFileSync('test/fixtures/openbao-snapshot/openbao.snap');

test.each([
  ["Strongroom's archive", true, own],
  ["OpenBao's archive", true, foreign],
  ["a proxy's page", false, Buffer.from('<html>Please log in</html>')],
  ['an empty body', false, Buffer.alloc(0)],
  ['a truncated archive', false, foreign.subarray(0, -4)],
  ['an archive without sealed checksums', false, gzipSync(Buffer.alloc(1024))],
])('%s replaces a saved snapshot: %s', async (_, isWhole, body) => {
  await using server = createServer((_request, response) => response.end(body));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const folder = temporaryFolder();
  const file = join(folder, 'a.snap');
  writeFileSync(file, 'good');
  const { status, err } = await Strongroom.runWith(
    { HOME: temporaryFolder(), VAULT_TOKEN: 'any' },
    ...'vault operator raft snapshot save'.split(' '),
    `-address=http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    file,
  );
  expect([status === 0, err.includes('not a snapshot')]).toEqual([isWhole, !isWhole]);
  expect(readFileSync(file).equals(isWhole ? body : Buffer.from('good'))).toBe(true);
  expect(readdirSync(folder)).toEqual(['a.snap']);
});
