import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { chromiumPath } from '../../../test/harness/chromium.ts';
import { temporaryFolder } from '../../../test/harness/temporary-folder.ts';
import { reportPage } from '../../report/page.ts';
import { sampleRecord, staleRead } from './sample-record.ts';

/** Returns the page as the browser rendered it, with the browser's errors. */
async function opened(page: string) {
  const folder = temporaryFolder();
  const file = join(folder, 'report.html');
  writeFileSync(file, page);
  const { stdout, stderr } = await promisify(execFile)(
    chromiumPath ?? '',
    [
      '--headless',
      '--no-sandbox',
      '--disable-gpu',
      `--user-data-dir=${join(folder, 'profile')}`,
      '--enable-logging=stderr',
      '--v=0',
      '--dump-dom',
      pathToFileURL(file).href,
    ],
    { maxBuffer: 2 ** 24, timeout: 120_000 },
  );
  const complaints = stderr.split('\n').filter((line) => line.includes('CONSOLE'));
  return { dom: stdout, complaints };
}

test.skipIf(chromiumPath === undefined)(
  'a browser shows the page under its content policy without errors (skipped without Chromium)',
  async () => {
    const because = ['linearizable is violation: no order explains it'];
    const record = sampleRecord(
      { checks: [staleRead()], replicas: true },
      { verdict: { kind: 'failed', because } },
    );
    const page = reportPage(record, 'chaos-runs/sample');
    const { dom, complaints } = await opened(page);
    expect(complaints).toEqual([]);
    expect(dom).toContain('<strong>FAILED</strong>');
    expect(dom).toContain(because[0]);
    // Proves that violations are detected: this page contains a script that its policy does not allow.
    const changed = await opened(page.replace("'use strict';", "'use strict'; void 0;"));
    expect(changed.complaints.join()).toContain('Content Security Policy');
  },
  120_000,
);
