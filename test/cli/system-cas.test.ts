import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../harness/temporary-folder.ts';

test.runIf(process.platform === 'linux').each([
  ['--no-warnings --use-openssl-ca', 'extra,system'],
  ['--use-system-ca', 'bundled,extra,system'],
  ['--no-use-system-ca', 'bundled,extra'],
])('NODE_OPTIONS=%s trusts the CAs %s', (options, kinds) => {
  const cwd = temporaryFolder();
  for (const name of ['system', 'extra']) {
    const create = `req -x509 -newkey ed25519 -nodes -subj /CN=${name} -keyout key -out ${name}`;
    execFileSync('openssl', create.split(' '), { cwd, stdio: 'ignore' });
  }
  const script = `require('./src/cli/system-cas.ts').trustSystemCas('${options}');
    const { X509Certificate } = require('node:crypto');
    const kindOf = (pem) => /^CN=(system|extra)$/.exec(new X509Certificate(pem).subject)?.[1] ?? 'bundled';
    [...new Set(tls.getCACertificates().map(kindOf))].sort().join()`;
  const env = {
    SSL_CERT_FILE: join(cwd, 'system'),
    SSL_CERT_DIR: temporaryFolder(),
    NODE_EXTRA_CA_CERTS: join(cwd, 'extra'),
  };
  expect(String(execFileSync(process.execPath, ['-p', script], { env })).trim()).toBe(kinds);
});
