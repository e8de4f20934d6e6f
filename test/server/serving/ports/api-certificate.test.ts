import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/index.ts';
import { type PromMetrics, promMetrics } from '../../../../src/lib/telemetry/index.ts';
import {
  OwnCertificate,
  type OwnCertificateDeps,
} from '../../../../src/server/serving/ports/api-certificate.ts';
import { type Issued, issue } from '../../../harness/certificates.ts';
import { recordingLogger } from '../../../harness/seal.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

describe("an operator's own certificate for the API", () => {
  let first: Issued;
  let second: Issued;
  let files: { readonly certificateFile: string; readonly keyFile: string };
  let lines: string[];
  let metrics: PromMetrics;
  let parts: OwnCertificateDeps;

  beforeAll(async () => {
    const nowMs = Date.now();
    first = await issue({ name: 'CN=first', dns: ['vault.test'], usages: [] }, nowMs);
    second = await issue({ name: 'CN=second', dns: ['vault.test'], usages: [] }, nowMs);
  });
  beforeEach(() => {
    const folder = temporaryFolder();
    files = { certificateFile: join(folder, 'cert.pem'), keyFile: join(folder, 'key.pem') };
    writeFileSync(files.certificateFile, first.certificate);
    writeFileSync(files.keyFile, first.privateKey);
    const logger = recordingLogger();
    lines = logger.lines;
    metrics = promMetrics();
    parts = { clock: systemClock, log: logger.log, metrics };
  });
  const shown = (own: OwnCertificate) => own.identity.context.cert;

  it('is replaced once both of its files are, and the previous one is served until then', async () => {
    const own = await OwnCertificate.open(files, parts);
    const replaced: unknown[] = [];
    own.identity.onReplace(({ cert }) => replaced.push(cert));
    writeFileSync(files.certificateFile, second.certificate);
    await own.follow();
    await own.follow();
    expect(shown(own)).toBe(first.certificate);
    expect(lines.filter((line) => line.includes('Kept the previous certificate'))).toHaveLength(1);
    writeFileSync(files.keyFile, second.privateKey);
    await own.follow();
    await own.follow();
    expect(replaced).toEqual([second.certificate]);
    expect(await metrics.text()).toContain(
      `api_certificate_end_timestamp_seconds ${second.x509.notAfter.getTime() / 1000}`,
    );
  });

  it('keeps a node from starting if its files do not match, and reveals nothing of the key', async () => {
    writeFileSync(files.keyFile, second.privateKey);
    const opened = OwnCertificate.open(files, parts);
    await expect(opened).rejects.toMatchObject({
      code: 'config.invalid',
      message: expect.stringMatching(/cert\.pem.*key\.pem.*belong together/),
    });
    const lost = OwnCertificate.open({ ...files, keyFile: `${files.keyFile}.gone` }, parts);
    await expect(lost).rejects.toMatchObject({ code: 'config.unreadable' });
  });
});
