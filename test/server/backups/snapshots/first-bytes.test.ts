import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, it, vi } from 'vitest';
import { archived } from '../../../../src/server/backups/snapshots/snapshot-archive.ts';
import { verifySnapshotFile } from '../../../../src/server/backups/snapshots/snapshot-file.ts';
import { systemWrites } from '../../../../src/server/cluster/records/system-records.ts';
import { startKeeper } from './keeper-fixture.ts';

it.each(['file', 'archive'])(
  'a download never waits for more than a few chunks of the state: %s',
  async (form) => {
    const keeper = await startKeeper();
    for (let at = 0; at < 40; at++)
      keeper.apply({
        reads: [],
        writes: systemWrites(new Map([[`z/${at}`, randomBytes(200_000)]])),
      });
    let chunksRead = 0;
    const open = keeper.store.openSnapshot.bind(keeper.store);
    vi.spyOn(keeper.store, 'openSnapshot').mockImplementation(async (omits) => {
      const source = await open(omits);
      const chunks = source.chunks.bind(source);
      return Object.assign(source, {
        async *chunks() {
          for await (const chunk of chunks()) {
            chunksRead++;
            yield chunk;
          }
        },
      });
    });
    const parts: Uint8Array[] = [];
    const waits: number[] = [];
    for await (const part of form === 'file' ? keeper.download() : archived(keeper.download())) {
      parts.push(part);
      // An empty part is a message over gRPC, but nothing over HTTP.
      if (form === 'archive' && part.length === 0) continue;
      waits.push(chunksRead);
      chunksRead = 0;
    }
    // The state has about 30 chunks, and an archive packs four of them together.
    expect(Math.max(...waits)).toBeLessThan(15);
    const { header, bytes } = await verifySnapshotFile(Readable.from(parts));
    expect(header.authentication).toBeDefined();
    expect(bytes).toBeGreaterThan(8_000_000);
    if (form === 'file') return;
    const members = execFileSync('tar', ['-tz'], { input: await buffer(Readable.from(parts)) });
    expect(String(members)).toMatch(/^state\/000000001\n.*SHA256SUMS\.sealed\n$/s);
  },
);
