import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ownIdentity } from '../../../src/client/own-identity/own-identity.ts';
import { CredentialFile } from '../../../src/delivery/login/credential-file.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

function saved(bytes: Buffer): string {
  const path = join(temporaryFolder(), 'secret-id');
  writeFileSync(path, bytes);
  return path;
}

describe.each([
  ['the agent', (path: string) => new CredentialFile({ path, what: 'secret id' }).read()],
  [
    'the client',
    async (secretIdFile: string) =>
      (await ownIdentity({ method: 'approle', roleId: 'role', secretIdFile }))['secret_id'],
  ],
])('a credential of %s', (_who, read) => {
  it('is read as PowerShell saves it', async () => {
    expect(await read(saved(Buffer.from('\ufeffpäss\r\n', 'utf16le')))).toBe('päss');
  });

  it.each([
    ['latin1', 'line 1, column 2 is not UTF-8'],
    ['utf16le', 'without a byte order mark'],
  ] as const)('in %s without a mark is refused with the cause', async (encoding, cause) => {
    await expect(read(saved(Buffer.from('päss', encoding)))).rejects.toThrow(cause);
  });
});
