import { expect } from 'vitest';
import { Networks } from '../../../../src/lib/index.ts';
import { acmeEngine } from '../../../../src/plugins/engines/index.ts';
import { startHttpVault } from '../../../api/http/http-vault.ts';

const STEPS_MAX = 200;

export interface Status {
  readonly state: string;
  readonly problem: string;
  readonly secret: string;
  readonly serial_number: string;
  readonly expires_time: string;
  readonly renews_time: string;
  readonly next_step_time: string;
}

export type AcmeVault = Awaited<ReturnType<typeof startAcmeVault>>;

/** A vault with the mount "acme", whose time only passes from one step of an order to the next. */
export async function startAcmeVault({
  allowAddresses = new Networks([]),
  ...options
}: Parameters<typeof acmeEngine>[0] & { readonly allowAddresses?: Networks } = {}) {
  const http = await startHttpVault([acmeEngine(options)], undefined, { allowAddresses });
  const { clock, vault } = http.vault;
  clock.nowMs = Date.now();
  /** Sends a request that must succeed. */
  const ok = async (line: string, body?: object, headers?: Readonly<Record<string, string>>) => {
    const { status, text, json } = await http.ask(line.replace(' ', ' /v1/'), body, headers);
    if (status >= 300) throw new Error(`${line}: ${status} ${text}`);
    return json?.data;
  };
  /** Restarts the background jobs like a new leader, and lets them work on what is due after this time. */
  const pass = async (ms: number) => {
    await vault.stop();
    clock.advance(Math.max(0, ms) + 1_000);
    vault.start();
    clock.advance(1_000);
  };
  const at = (mount: string) => {
    const status = (name: string): Promise<Status> => ok(`GET ${mount}/certs/${name}`);
    const step = async (name: string) => {
      const { next_step_time: due } = await status(name);
      await pass(Date.parse(due) - clock.nowMs);
      await expect
        .poll(async () => (await status(name)).next_step_time, { interval: 5 })
        .not.toBe(due);
      return await status(name);
    };
    return {
      status,
      step,
      /** Takes steps until a certificate is issued, or a step has failed. @param between runs after each step. */
      async settle(name: string, between?: () => Promise<unknown>): Promise<Status> {
        const { problem } = await status(name);
        for (let steps = 0; steps < STEPS_MAX; steps++) {
          const found = await step(name);
          await between?.();
          if (found.state === 'issued' || found.problem !== problem) return found;
        }
        throw new Error(`The order does not end: ${JSON.stringify(await status(name))}`);
      },
    };
  };
  await ok('POST sys/mounts/acme', { type: 'acme' });
  return {
    http,
    clock,
    ok,
    pass,
    at,
    ...at('acme'),
    /** Removes the TXT records that are due. A step of each may have been running. */
    async cleanUp(challenges: () => Promise<readonly string[]>, left: readonly string[] = []) {
      await pass(60_000);
      await expect.poll(challenges).toEqual(left);
    },
    secret: async (path: string) => (await ok(`GET secret/data/${path}`)).data,
    async [Symbol.asyncDispose]() {
      await vault.stop();
      await http[Symbol.asyncDispose]();
    },
  };
}
