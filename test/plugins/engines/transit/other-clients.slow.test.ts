import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { transitEngine } from '../../../../src/plugins/engines/transit/transit-engine.ts';
import { managedKeys, noHsms } from '../../../../src/vault/index.ts';
import { hasHvac, PYTHON } from '../../../harness/python-modules.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';
import { startTlsVault } from '../../../harness/tls-vault.ts';

const program = fileURLToPath(new URL('other-clients.py', import.meta.url));

it.runIf(hasHvac())(
  'programs that were written for Vault encrypt, sign and manage their keys',
  async () => {
    await using tls = await startTlsVault([transitEngine(managedKeys(noHsms))]);
    const ca = join(temporaryFolder(), 'ca.pem');
    writeFileSync(ca, tls.identity.ca);
    const child = spawn(PYTHON, [program]);
    child.stdin.end(JSON.stringify({ address: tls.address, token: tls.vault.rootToken, ca }));
    const [out, err] = await Promise.all([text(child.stdout), text(child.stderr)]);
    expect(err.replace(/.*Warning.*\n.*\n/g, '')).toBe('');
    expect(JSON.parse(out)).toEqual({
      type: 'aes256-gcm96',
      keys: ['app'],
      opened: true,
      rewrapped: 'vault:v2:',
      batch: 2,
      'wrong batch': 'InvalidRequest',
      'too old': 'InvalidRequest',
      'data key': 44,
      random: 16,
      hash: createHash('sha256').update('a message').digest('hex'),
      mac: { valid: true },
      ed25519: true,
      'ecdsa-p256': true,
      'rsa-2048': true,
      // These clients recognise the problem by this name, although the request is wrong.
      backup: 'InternalServerError',
      restore: 'InternalServerError',
      export: ['1'],
      delete: 'InvalidRequest',
      deleted: 'InvalidPath',
    });
  },
);
