import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { auditSeed } from '../../../../src/server/audit/heads/head-signer.ts';
import { saveNodeTls } from '../../../../src/server/cluster/records/save-node-tls.ts';
import { openJoinRequest } from '../../../../src/server/members/joining/join-request.ts';
import { refuseRetired, retire } from '../../../../src/server/members/removal/removal.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';
import { testIdentity } from '../../../harness/tls.ts';

it('a removed node has no key left on its disk, and does not start again', async () => {
  const dataDir = temporaryFolder();
  const {
    ca: caPem,
    certificate: certificatePem,
    privateKey: privateKeyPem,
  } = await testIdentity();
  await openJoinRequest(dataDir, { name: 'n4' });
  await saveNodeTls(dataDir, { caPem, certificatePem, privateKeyPem });
  writeFileSync(join(dataDir, 'tls', 'node.pem.new'), privateKeyPem);
  using seed = await auditSeed(dataDir);
  refuseRetired(dataDir);

  // Two parts of a node notice it at the same time.
  await Promise.all([retire(dataDir, 4), retire(dataDir, 4)]);

  const names = readdirSync(dataDir, { recursive: true }).map(String);
  const files = names.filter((name) => statSync(join(dataDir, name)).isFile());
  expect(files.sort()).toEqual(['removed.json', 'tls/ca.pem']);
  const left = files.map((name) => readFileSync(join(dataDir, name), 'utf8')).join('');
  expect(left).not.toContain('PRIVATE KEY');
  expect(left).not.toContain(Buffer.from(seed.reveal()).toString('base64'));
  expect(() => refuseRetired(dataDir)).toThrow(/Node 4 was removed/);
});
