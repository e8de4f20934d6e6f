import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { VaultHttp } from '../../../src/client/vault-http/index.ts';
import { CaFile, readCaFolder } from '../../../src/lib/index.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { testIdentity } from '../../harness/tls.ts';

const old = await testIdentity();
const next = await testIdentity();

function caFile(folder = temporaryFolder()): CaFile {
  writeFileSync(join(folder, 'ca.pem'), old.ca);
  return new CaFile(join(folder, 'ca.pem'));
}

test('a CA file that is missing or cut off keeps its previous content, with one warning for each reason', () => {
  using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  const file = caFile();
  rmSync(file.path);
  expect(file.read()).toEqual([old.ca]);
  for (const length of [0, 10, 28, 200, -27, -3]) {
    writeFileSync(file.path, next.ca.trim().slice(0, length));
    expect(file.read()).toEqual([old.ca]);
  }
  expect(warn).toHaveBeenCalledTimes(3);
  const bundle = `# Both\n${next.ca}\n${old.ca}`.replaceAll('\n', '\r\n');
  writeFileSync(file.path, bundle.slice(0, -100));
  expect(file.read()).toEqual([old.ca]);
  writeFileSync(file.path, bundle);
  expect(file.read()).toEqual([bundle]);
});

test('a folder of CAs follows added and removed files', () => {
  const folder = temporaryFolder();
  const { path } = caFile(folder);
  const all = new CaFile(folder, readCaFolder(folder));
  rmSync(path);
  writeFileSync(join(folder, 'next.crt'), next.ca);
  expect(all.read()).toEqual([next.ca]);
});

test('a new HTTP connection trusts only the present CA, and resumes no earlier session', async () => {
  await using server = createServer({ cert: old.certificate, key: old.privateKey }, (_, response) =>
    response.setHeader('connection', 'close').end(),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const ca = caFile();
  using http = new VaultHttp({
    addresses: [`https://127.0.0.1:${(server.address() as AddressInfo).port}`],
    ca,
  });
  const send = () => http.send({ method: 'GET', path: 'sys/health' });
  expect(await send()).toMatchObject({ status: 200 });
  writeFileSync(ca.path, next.ca);
  await expect(send()).rejects.toThrow('not issued by a trusted CA');
  server.setSecureContext({ cert: next.certificate, key: next.privateKey });
  expect(await send()).toMatchObject({ status: 200 });
});
