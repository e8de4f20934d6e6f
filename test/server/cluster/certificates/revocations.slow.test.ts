import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { certificateReader } from '../../../../src/server/cluster/certificates/index.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

/** An OpenSSL authority that has revoked certificate 0c, and its list with this digest. */
function revokeWith(digest: string) {
  const folder = temporaryFolder();
  const path = (name: string) => join(folder, name);
  const openssl = (...args: readonly string[]) =>
    execFileSync('openssl', args, { cwd: folder, stdio: 'ignore' });
  writeFileSync(path('ca.conf'), '[ca]\ndefault_ca=own\n[own]\ndatabase=index\n');
  writeFileSync(path('index'), 'R\t401231235959Z\t260101000000Z\t0C\tunknown\t/CN=web\n');
  const key = ['-newkey', 'rsa:2048', '-nodes', '-keyout', 'ca.key'];
  openssl('req', '-x509', ...key, '-subj', '/O=Shop/CN=Old CA', '-out', 'ca.pem');
  const signer = ['-config', 'ca.conf', '-keyfile', 'ca.key', '-cert', 'ca.pem', '-md', digest];
  openssl('ca', '-gencrl', ...signer, '-crldays', '7', '-out', 'list.pem');
  for (const serial of ['0x0c', '0x0d']) {
    const web = ['-subj', '/CN=web', '-set_serial', serial, '-out', `${serial}.pem`];
    openssl('req', '-x509', '-key', 'ca.key', ...web);
  }
  const read = (name: string) => {
    const pem = readFileSync(path(name), 'utf8').replace(/-----[^-]+-----/g, '');
    return certificateReader.certificate(Buffer.from(pem, 'base64'));
  };
  return { read, list: readFileSync(path('list.pem'), 'utf8') };
}

it.each(['sha256', 'sha1'])(
  'a revocation list that its authority signed with %s is accepted, as PEM and as base64',
  async (digest) => {
    const { read, list } = revokeWith(digest);
    const stranger = revokeWith(digest);
    for (const text of [list, list.replace(/-----[^-]+-----/g, '').trim()]) {
      const revocations = await certificateReader.revocations(text);
      expect(await revocations.isSignedBy(await read('ca.pem'))).toBe(true);
      expect(await revocations.isSignedBy(await stranger.read('ca.pem'))).toBe(false);
      expect(revocations.has(await read('0x0c.pem'))).toBe(true);
      expect(revocations.has(await read('0x0d.pem'))).toBe(false);
      const { thisUpdateMs, nextUpdateMs = 0 } = revocations;
      expect(nextUpdateMs - thisUpdateMs).toBe(7 * 86_400_000);
    }
  },
);

it('a certificate or any other text is refused as a revocation list', async () => {
  const { read } = revokeWith('sha256');
  const { der } = await read('ca.pem');
  for (const text of ['', 'no list', Buffer.from(der).toString('base64')])
    await expect(certificateReader.revocations(text)).rejects.toThrow(RangeError);
});
