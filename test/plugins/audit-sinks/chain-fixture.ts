import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../src/lib/telemetry/index.ts';
import { type FileSinkOptions, openFileSink } from '../../../src/plugins/audit-sinks/index.ts';
import type { AuditRecord } from '../../../src/vault/index.ts';

/** A folder that is deleted at the end of its scope. */
export function temporaryFolder(): Disposable & { path: (name: string) => string } {
  const folder = mkdtempSync(join(tmpdir(), 'strongroom-audit-'));
  return {
    path: (name) => join(folder, name),
    [Symbol.dispose]: () => rmSync(folder, { recursive: true, force: true }),
  };
}

export const sinkOptions = (path: string): FileSinkOptions => ({
  path,
  name: 'main',
  clock: systemClock,
  log: quietLogger,
  metrics: quietMetrics,
});

export const recordOf = (n: number): AuditRecord => ({
  type: n % 2 === 0 ? 'request' : 'response',
  members: [
    '"operation":"kv.put",',
    JSON.stringify({ n, text: 'ä "quoted" \n line' }).slice(1, -1),
  ],
});

/** A line in the documented format, for forgeries and comparisons with the sink's output. */
export function chainLine(
  before: { readonly sequence: number; readonly hash: string },
  type: string,
  members: string,
) {
  const sequence = before.sequence + 1;
  const body = `{"sequence":${sequence},"previous":"${before.hash}","type":"${type}",${members}`;
  const hash = createHash('sha256').update(body, 'utf8').digest('hex');
  return { line: `${body},"hash":"${hash}"}`, head: { sequence, hash } };
}

/** An audit file with records 1 to `count`, and its lines without their newlines. */
export async function fileOf(path: string, count: number): Promise<string[]> {
  const sink = await openFileSink(sinkOptions(path));
  await Promise.all(Array.from({ length: count }, (_, i) => sink.append(recordOf(i + 1))));
  await sink.close();
  return linesOf(path);
}

export const linesOf = (path: string): string[] =>
  readFileSync(path, 'utf8').split('\n').slice(0, -1);

export const writeLines = (path: string, lines: readonly string[]): void =>
  writeFileSync(path, lines.map((line) => `${line}\n`).join(''));
