import { type Clock, systemClock } from '../../../../lib/index.ts';
import type { Operation, Plugin } from '../../../../vault/index.ts';
import { decodeRecord, spendableRule } from '../../../../vault/index.ts';
import { authorizationInRestore } from '../in-restore.ts';
import { deleteRecord, readRecord } from '../mount-records.ts';
import { kinds } from '../records.ts';
import { storedKey } from './account-key.ts';
import { acmeOperations } from './acme-operations.ts';
import type { AccountKeyRecord, AccountRecord, OrderRecord } from './acme-records.ts';
import { Allowances } from './allowances.ts';
import { UsedNonces } from './nonces.ts';
import { deleteOrder } from './orders.ts';
import { type OutsideOptions, outsideDefaults } from './outside.ts';
import { validate } from './validation.ts';

export interface AcmeOptions {
  readonly clock?: Clock;
  readonly outside?: OutsideOptions;
  readonly allowances?: Allowances;
}

/** Operations, records and background jobs for ACME clients. */
export function acmeParts({
  clock = systemClock,
  outside = outsideDefaults,
  allowances = new Allowances(),
}: AcmeOptions): {
  readonly operations: readonly Operation[];
  readonly records: NonNullable<Plugin['records']>;
  readonly duties: NonNullable<Plugin['duties']>;
} {
  const usedNonces = new UsedNonces();
  return {
    operations: acmeOperations({ usedNonces, allowances }),
    records: {
      acmeAccount: {
        number: kinds.acmeAccount,
        endsWithMaker: true,
        inRestore: {
          revocation: spendableRule(
            ['ACME account', 'config/acme'],
            (_, __, value) => decodeRecord<AccountRecord>(value).status === 'valid',
          ),
        },
        async ended(c, [id = ''], value) {
          const { directory, jwk } = decodeRecord<AccountRecord>(value);
          const named = [directory, storedKey(jwk).thumbprint];
          await c.settle((storage) => {
            const at = { storage, mount: c.mount };
            deleteRecord(at, 'acmeAccount', [id]);
            if (readRecord(at, 'acmeAccountKey', named)?.accountId === id)
              deleteRecord(at, 'acmeAccountKey', named);
          });
        },
      },
      acmeAccountKey: {
        number: kinds.acmeAccountKey,
        afterLeak: 'index',
        inRestore: {
          revocation: spendableRule(['key of an ACME account', 'config/acme'], (c, _, value) => {
            const { accountId } = decodeRecord<AccountKeyRecord>(value);
            return readRecord(c, 'acmeAccount', [accountId])?.status === 'valid';
          }),
        },
      },
      acmeOrder: {
        number: kinds.acmeOrder,
        inMerge: 'never',
        inRestore: 'data',
        async ended(c, [accountId = '', id = ''], value) {
          const order = decodeRecord<OrderRecord>(value);
          await c.settle((storage) => {
            deleteOrder({ storage, mount: c.mount }, accountId, id, order);
          });
        },
      },
      acmeAuthorization: { number: kinds.acmeAuthorization, inRestore: authorizationInRestore },
      acmeValidation: {
        number: kinds.acmeValidation,
        inMerge: 'never',
        inRestore: 'data',
        atOnce: { all: 32, inFolder: 8 },
        ended: (c, path, value) => validate(c, path, value, outside),
      },
      acmeBinding: {
        number: kinds.acmeBinding,
        endsWithMaker: true,
        inRestore: { revocation: spendableRule(['ACME binding', 'eab']) },
        async ended(c, path) {
          await c.settle((storage) =>
            deleteRecord({ storage, mount: c.mount }, 'acmeBinding', path),
          );
        },
      },
    },
    duties: [
      {
        name: 'acme-nonces',
        run() {
          usedNonces.leads(clock.wallMs());
          return Promise.resolve();
        },
      },
    ],
  };
}
