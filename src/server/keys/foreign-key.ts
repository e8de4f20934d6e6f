/** Uses the key with which a Vault or OpenBao unseals itself, to open its snapshot. Nothing is created or changed. */
import { createPinGuard, openToken } from '../../hsm/index.ts';
import { StrongroomError, SystemRandom, systemClock } from '../../lib/index.ts';
import { quietLogger, quietMetrics } from '../../lib/telemetry/index.ts';
import { openKms } from '../../seal/index.ts';
import type { ForeignSealConfig } from '../config/index.ts';
import { addressOf, pinSourceOf } from './slots.ts';

const KMS_MS = 30_000;
const NO_CONTEXT = new Uint8Array(0);

export interface ForeignKey extends AsyncDisposable {
  /** @param version the version of the key, which only Azure needs. @throws StrongroomError `hsm.*` */
  decrypt(ciphertext: Uint8Array, version: string): Promise<Uint8Array>;
}

export async function openForeignKey(
  config: Exclude<ForeignSealConfig, { readonly kind: 'static' }>,
  environment: Readonly<Record<string, string | undefined>>,
  askPin: (question: string) => Promise<string | undefined>,
): Promise<ForeignKey> {
  if (config.kind !== 'pkcs11') {
    const key = await openKms(config, environment, systemClock);
    const unversioned = config.key.replace(/(\/keys\/[^/]+)\/.*$/, '$1');
    return {
      async decrypt(ciphertext, version) {
        const signal = AbortSignal.timeout(KMS_MS);
        return (await key.unwrap(`${unversioned}/${version}`, ciphertext, NO_CONTEXT, signal))
          .secret;
      },
      [Symbol.asyncDispose]: () => Promise.resolve(),
    };
  }
  const random = new SystemRandom();
  const quiet = { log: quietLogger, metrics: quietMetrics };
  const options = { clock: systemClock, random, ...quiet, guard: createPinGuard(random) };
  const pin = pinSourceOf(config, "the old vault's HSM", askPin);
  const token = await openToken(addressOf(config), pin, options);
  return {
    async decrypt(ciphertext) {
      const kek = await token.findKek(config.key, config.mechanism);
      if (kek !== undefined)
        return await token.unwrap({ ...kek, isForeign: true }, ciphertext, NO_CONTEXT);
      throw new StrongroomError(
        'hsm.key-missing',
        `Token "${config.token}" has no key "${config.key}" for ${config.mechanism}`,
      );
    },
    [Symbol.asyncDispose]: async () => await token[Symbol.asyncDispose](),
  };
}
