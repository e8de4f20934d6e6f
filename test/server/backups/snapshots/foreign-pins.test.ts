import { expect, it } from 'vitest';
import { systemKey } from '../../../../src/barrier/index.ts';
import { createPinGuard, openToken, pinFromFile } from '../../../../src/hsm/index.ts';
import {
  SecretBytes,
  StrongroomError,
  SystemRandom,
  systemClock,
  utf8Bytes,
} from '../../../../src/lib/index.ts';
import { quietLogger } from '../../../../src/lib/telemetry/index.ts';
import type { Seal } from '../../../../src/seal/index.ts';
import type { ForeignState } from '../../../../src/server/backups/snapshots/foreign-seal.ts';
import { ForeignSeals } from '../../../../src/server/backups/snapshots/foreign-seal.ts';
import type { KeyringKeeper } from '../../../../src/server/keys/keyring-keeper.ts';
import type { Foundation } from '../../../../src/server/node/foundation.ts';
import { KEYRING_RECORD } from '../../../../src/vault/index.ts';
import { CLUSTER_ID, nodeSeal } from '../../../harness/seal.ts';
import { MemorySealRecords } from '../../../harness/seal-records.ts';
import { SoftHsm, softHsmInstalled, tokenOptions } from '../../../harness/softhsm.ts';

const WRONG = '999999';

it.skipIf(!softHsmInstalled)(
  "a restore presents no PIN that the token has already refused for the node's own seal",
  async () => {
    using hsm = new SoftHsm();
    const token = await hsm.makeToken('alpha');
    const right = pinFromFile(hsm.pinFile());
    const records = new MemorySealRecords();
    {
      const slot = {
        kind: 'pkcs11',
        name: 'hsm',
        token,
        pin: right,
        mechanism: 'aes-gcm',
      } as const;
      await using seal = nodeSeal(records, [slot]);
      (await seal.initialize({ shares: 0, threshold: 0 })).root[Symbol.dispose]();
    }
    await records.write(new Map([[KEYRING_RECORD, Uint8Array.of(1)]]));

    const random = new SystemRandom();
    const pinGuard = createPinGuard(random);
    await using opened = await openToken(token, right, tokenOptions());
    const facts = { ...opened.info, pinCountLow: false, pinFinalTry: false, pinLocked: false };
    const own = pinGuard.present(facts, SecretBytes.take(utf8Bytes(WRONG)), () =>
      Promise.reject(new StrongroomError('hsm.pin-rejected', 'wrong')),
    );
    await expect(own).rejects.toThrow('wrong');

    const { module, label, environment } = token;
    const pinFile = hsm.pinFile(WRONG, 'wrong-pin');
    const place = { module, token: label, environment, pinFile, mechanism: 'aes-gcm' };
    const foundation = {
      live: { current: { seal: { slots: [{ kind: 'pkcs11', name: 'hsm', ...place }] } } },
      identity: { node: 1 },
      clock: systemClock,
      random,
      log: quietLogger,
    };
    const contents = new Map(
      [...records.contents].map(([name, value]) => [String(systemKey(name)), { value }]),
    );
    const view = () => ({
      get: (key: Uint8Array) => contents.get(String(key)),
      [Symbol.dispose]() {},
    });
    const seals = new ForeignSeals(
      foundation as unknown as Foundation,
      {} as KeyringKeeper,
      {} as Seal,
      pinGuard,
    );
    const foreign = { clusterId: CLUSTER_ID, store: { view } } as unknown as ForeignState;
    await expect(seals.takeOver(foreign, [])).rejects.toThrow('has refused this PIN before');
  },
);
