import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import type { ChaosConsole } from '../../../src/cli/index.ts';
import { temporaryFolder } from '../../../test/harness/temporary-folder.ts';
import { chaosCommands } from '../../cli/commands.ts';
import { verdictView } from '../../cli/verdict-view.ts';
import { reportPage } from '../../report/page.ts';
import type { RunRecord } from '../../runner/record.ts';
import { sampleRecord, staleRead } from '../report/sample-record.ts';

let folder = '';
beforeEach(() => {
  folder = temporaryFolder();
  writeFileSync(join(folder, 'run.json'), JSON.stringify(sampleRecord()));
});

function report(html: string | undefined) {
  const printed: string[] = [];
  const console: ChaosConsole = {
    format: 'table',
    print: (view) => printed.push(view.table()),
    say: () => undefined,
    isTerminal: false,
    columns: Number.POSITIVE_INFINITY,
    ask: () => Promise.resolve(undefined),
    signal: new AbortController().signal,
    programVersion: 'test',
  };
  return chaosCommands.report({ folder, html }, console).then((status) => ({ status, printed }));
}

test('a report is written into the run’s folder, and its path is printed', async () => {
  const { status, printed } = await report(undefined);
  const page = join(folder, 'report.html');
  expect(status).toBe(0);
  expect(readFileSync(page, 'utf8')).toContain('<strong>PASSED</strong>');
  expect(printed.join()).toContain(`Report:  ${page}`);
});

test('a report is written only to the requested path, if there is one', async () => {
  const page = join(folder, 'board.html');
  await report(page);
  expect(existsSync(page)).toBe(true);
  expect(existsSync(join(folder, 'report.html'))).toBe(false);
});

test('a report path that cannot be written gives one clear error', async () => {
  const page = join(folder, 'no', 'such', 'folder.html');
  await expect(report(page)).rejects.toMatchObject({
    code: 'cli.file-unwritable',
    message: `Cannot write the report to ${page}`,
  });
});

test('the terminal shows values with units, the impossible answer, and how to run it again', () => {
  const because = ['linearizable is violation'];
  const record = sampleRecord({ checks: [staleRead()] }, { verdict: { kind: 'failed', because } });
  const text = verdictView(record, 'runs/a b', 'runs/a b/report.html').table();
  expect(text).toMatch(/✓ +objective +write-recovery after kill max < 4s +1\.15 s/);
  expect(text).toMatch(/✗ +2 +5050\.0 +5054\.0 +get +got value 0-0 version 1 revision 3/);
  expect(text).toContain('All are about key register-0. ✗ is the answer that no order explains.');
  expect(text).toContain("Again:   strongroom chaos replay 'runs/a b'");
});

test('the terminal and the page say if the machine was too busy to measure times', () => {
  const busy = (usedMs: number, waitedMs: number): RunRecord => {
    const record = sampleRecord();
    const processor = { usedMs, waitedMs };
    return { ...record, samples: record.samples.map((one) => ({ ...one, processor })) };
  };
  const textOf = (record: RunRecord) => verdictView(record, 'run', 'report.html').table();
  expect(textOf(sampleRecord())).not.toContain('too busy');
  expect(textOf(busy(100, 60))).not.toContain('too busy');
  expect(textOf({ ...busy(100, 300), ground: 'simulation' })).not.toContain('too busy');
  const words = 'waited for a processor for 75 % of the time';
  expect(textOf(busy(100, 300))).toContain(words);
  expect(reportPage(busy(100, 300), 'run')).toContain(words);
});
