import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { Http1Connections } from '../../src/api/port/http1-connections.ts';
import type { CliIo } from '../../src/cli/index.ts';
import { runVault } from '../../src/cli/vault-compat/run-vault.ts';
import { systemClock } from '../../src/lib/index.ts';
import type { HttpVault } from '../api/http/http-vault.ts';

export type VaultCommand = Awaited<ReturnType<typeof vaultCommandFor>>;

/** Serves a vault on a port of this machine, and runs `strongroom vault` against it with the root token. */
export async function vaultCommandFor({ face, vault }: Pick<HttpVault, 'face' | 'vault'>) {
  const connections = new Http1Connections({
    clock: systemClock,
    http: face,
    bodyBytesMax: 1024 * 1024,
    requestMsMax: 30_000,
    onGreeting: () => {},
  });
  const server = createServer((socket) => connections.take(socket)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    run: (line: string, { env, ...changed }: Partial<CliIo> = {}) =>
      runVaultLine(line, {
        env: { VAULT_ADDR: address, VAULT_TOKEN: vault.rootToken, ...env },
        ...changed,
      }),
    [Symbol.dispose]() {
      connections.cut();
      server.close();
    },
  };
}

/** Runs `strongroom vault` in this process. */
export async function runVaultLine(line: string, changed: Partial<CliIo>) {
  const seen = { out: '', err: '' };
  const io: Partial<CliIo> = {
    out: (text) => void (seen.out += text),
    err: (text) => void (seen.err += text),
    homeDir: '/nowhere',
    isTerminal: false,
    readStdin: async () => '',
    askHidden: async () => undefined,
    askHiddenText: async () => undefined,
    signal: new AbortController().signal,
    ...changed,
  };
  const status = await runVault(line.split(' '), io as CliIo);
  return { status, ...seen };
}
