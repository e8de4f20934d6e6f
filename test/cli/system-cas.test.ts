import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../harness/temporary-folder.ts';

test.runIf(process.platform === 'linux').each([
  ['--no-warnings --use-openssl-ca', 1],
  ['--use-system-ca', 1],
  ['--no-use-system-ca', 0],
])('NODE_OPTIONS=%s adds %i CA of the system', (options, count) => {
  const cwd = temporaryFolder();
  const create = 'req -x509 -newkey ed25519 -nodes -subj /CN=bank -keyout key -out ca.pem';
  execFileSync('openssl', create.split(' '), { cwd, stdio: 'ignore' });
  const script = `const count = () => new Set(tls.getCACertificates()).size;
    const before = count();
    require('./src/cli/system-cas.ts').trustSystemCas('${options}');
    count() - before`;
  const env = { SSL_CERT_FILE: join(cwd, 'ca.pem'), SSL_CERT_DIR: cwd };
  expect(Number(execFileSync(process.execPath, ['-p', script], { env }))).toBe(count);
});
