import { vi } from 'vitest';
import { Networks } from '../../src/lib/index.ts';
import type { Plugin } from '../../src/vault/index.ts';
import { type HttpVault, type Shown, startHttpVault } from '../api/http/http-vault.ts';

export interface CopyingVault extends AsyncDisposable {
  readonly http: HttpVault;
  readonly ask: HttpVault['ask'];
  /** Writes a secret below "secret/". */
  put(path: string, data: object): Promise<Shown>;
  /** Returns the state of the destination's copies after the first attempt. */
  associate(destination: string, secret: string, more?: object): Promise<Shown>;
  /** The state of the copies of a secret, sorted by their names. */
  copies(secret: string): Promise<readonly ShownCopy[]>;
}

interface ShownCopy {
  readonly store_type: string;
  readonly store_name: string;
  readonly copy_name?: string;
  readonly sync_status: string;
  readonly reason?: string;
  readonly version: number;
}

/** A vault that copies secrets to servers on this machine. Its clock runs much faster than real time. */
export async function startCopyingVault(
  plugins: readonly Plugin[] = [],
  options: Parameters<typeof startHttpVault>[2] = {},
): Promise<CopyingVault> {
  const allowAddresses = new Networks(['127.0.0.1']);
  const http = await startHttpVault(plugins, undefined, { ...options, allowAddresses });
  const passing = setInterval(() => http.vault.clock.advance(100), 5);
  http.vault.vault.start();
  const ask: HttpVault['ask'] = (...request) => http.ask(...request);
  return {
    http,
    ask,
    put: (path, data) => ask(`POST /v1/secret/data/${path}`, { data }),
    async associate(destination, secret_name, more = {}) {
      const at = `/v1/sys/sync/destinations/${destination}/associations`;
      const secret = { mount: 'secret', secret_name, ...more };
      let shown = await ask(`POST ${at}/set`, secret);
      // The vault waits only for some seconds, which pass quickly here.
      await vi.waitUntil(async () => {
        if (shown.status !== 200) return true;
        const copies = Object.values(shown.json.data.associated_secrets) as ShownCopy[];
        const isPending = copies.some((one) => one.sync_status === 'PENDING' && !one.reason);
        if (isPending) shown = await ask(`GET ${at}`);
        return !isPending;
      });
      return shown;
    },
    async copies(secret) {
      const query = `mount=secret&secret_name=${encodeURIComponent(secret)}`;
      const { json } = await ask(`GET /v1/sys/sync/associations/destinations?${query}`);
      const copies = Object.values(json.data.associated_destinations) as ShownCopy[];
      return copies.sort((a, b) => ((a.copy_name ?? '') < (b.copy_name ?? '') ? -1 : 1));
    },
    async [Symbol.asyncDispose]() {
      // Background jobs that are still running may wait for the clock.
      await http[Symbol.asyncDispose]();
      clearInterval(passing);
    },
  };
}
