import { existsSync, globSync, mkdtempSync, readFileSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rootToken, startDevelopmentNode } from '../../../test/harness/development-node.ts';
import { startHashicorpVault } from '../../../test/harness/servers/hashicorp-vault.ts';
import { serverIdentity } from '../../../test/harness/servers/own-server.ts';
import { Marks } from './audit-marks.ts';

export interface Server extends AsyncDisposable {
  readonly name: 'ours' | 'vault';
  readonly address: string;
  readonly token: string;
  /** Only with TLS. */
  readonly ca?: string;
  readonly marks: Marks;
  auditFiles(): readonly string[];
}

const MEMORY = '/dev/shm';
const MEMORY_BYTES_MIN = 4 * 1024 ** 3;

/** Starts the built program as a development server. */
export async function startOurs(hasTls = false): Promise<Server> {
  await using stack = new AsyncDisposableStack();
  const home = mkdtempSync(join(memoryFolder(), 'strongroom-compare-'));
  stack.defer(() => rmSync(home, { recursive: true, force: true }));
  const noMetadata = { AWS_EC2_METADATA_DISABLED: 'true', METADATA_SERVER_DETECTION: 'none' };
  const flags = hasTls ? ['--dev-tls', `--dev-tls-cert-dir=${home}`] : [];
  const node = stack.use(await startDevelopmentNode(['dist/cli/main.js'], home, noMetadata, flags));
  const tls = hasTls && { ca: readFileSync(join(home, 'vault-ca.pem'), 'utf8') };
  const running = stack.move();
  return {
    name: 'ours',
    address: `${hasTls ? 'https' : 'http'}://${node.address}`,
    token: rootToken,
    ...tls,
    marks: new Marks(),
    auditFiles: () => globSync(join(home, '*', 'audit*.log*')),
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}

/** A development node syncs each write, and Vault's doesn't. A container may have too little memory for the files. */
function memoryFolder(): string {
  const { bavail = 0, bsize = 0 } = existsSync(MEMORY) ? statfsSync(MEMORY) : {};
  return bavail * bsize >= MEMORY_BYTES_MIN ? MEMORY : tmpdir();
}

/** Starts Vault in memory, with an audit file. */
export async function startVault(hasTls = false): Promise<Server> {
  await using stack = new AsyncDisposableStack();
  const identity = hasTls ? await serverIdentity() : undefined;
  const vault = stack.use(await startHashicorpVault(identity && { identity }));
  const auditFile = join(vault.network.home, 'audit.log');
  await vault.call('PUT', 'sys/audit/file', { type: 'file', options: { file_path: auditFile } });
  const running = stack.move();
  return {
    name: 'vault',
    address: hasTls ? vault.tlsUrl : vault.url,
    token: vault.token,
    ...(identity && { ca: identity.ca }),
    marks: new Marks(),
    auditFiles: () => [auditFile],
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}
