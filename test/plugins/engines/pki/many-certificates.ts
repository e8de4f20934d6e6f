import { SeededRandom } from '../../../../src/lib/index.ts';
import { pkiEngine } from '../../../../src/plugins/engines/index.ts';
import type { CrlContext } from '../../../../src/plugins/engines/pki/crl/build-crl.ts';
import { storeCertificate } from '../../../../src/plugins/engines/pki/issue-certificate.ts';
import { revoke } from '../../../../src/plugins/engines/pki/revocations.ts';
import {
  formatSerial,
  newSerial,
  serialIn,
} from '../../../../src/plugins/engines/pki/serial-number.ts';
import type { Store, View } from '../../../../src/store/index.ts';
import { type PkiVault, startPki } from './pki-fixture.ts';

const HOUR_MS = 3_600_000;
/** Ninety days, a usual lifetime. Some certificates expire in each hour. */
const HOURS = 2160;
/** More would not fit into one transaction. */
const AT_ONCE = 2000;

export interface ManyCertificates extends AsyncDisposable {
  readonly pki: PkiVault;
  /** Issues certificates until there are this many, and revokes every second one. */
  fill(count: number): Promise<void>;
  /** The serial number of a valid certificate, in its usual notation. */
  living(): string;
  /** The number of records that the store reads or skips during a call. */
  readsOf(run: () => Promise<unknown>): Promise<number>;
}

/** An authority that has issued very many certificates. They are stored as usual, but only one was really signed. */
export async function startManyCertificates(): Promise<ManyCertificates> {
  let duty: CrlContext | undefined;
  const engine = pkiEngine();
  const { crlDue } = engine.records ?? {};
  const pki = await startPki({
    ...engine,
    records: {
      ...engine.records,
      crlDue: {
        ...crlDue,
        number: crlDue?.number ?? 0,
        inRestore: 'data',
        async ended(c, path, value) {
          duty = c;
          await crlDue?.ended?.(c, path, value);
        },
      },
    },
  });
  const authority = { common_name: 'Root', key_type: 'ec', ttl: '8760h' };
  await pki.data('POST pki/root/generate/internal', authority);
  await pki.data('POST pki/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '720h' });
  await pki.until(() => duty !== undefined);
  const { mount, transact } = duty as unknown as CrlContext;
  const { certificate, serial_number } = await pki.data('POST pki/issue/web', { common_name: 'a' });
  const { crlId, der } = await transact((storage) => {
    const path = [serialIn(serial_number)?.slice(0, 6) ?? '', serialIn(serial_number) ?? ''];
    const bytes = storage.get(mount.area(5), path);
    const { crlId: id } = JSON.parse(Buffer.from(bytes ?? []).toString()) as { crlId: string };
    return { crlId: id, der: certificate.replace(/-----.*-----|\n/g, '') as string };
  });
  const random = new SeededRandom(1);
  const counted = countReads(pki.vault.store);
  let [issued, living] = [0, ''];
  return {
    pki,
    async fill(count) {
      const { nowMs } = pki.vault.clock;
      while (issued < count) {
        const until = Math.min(count, issued + AT_ONCE);
        // A transaction may run again, so it must not count.
        await transact((storage) => {
          const at = { storage, mount, nowMs };
          for (let one = issued; one < until; one++) {
            const notAfterMs = nowMs + (1 + (one % HOURS)) * HOUR_MS;
            const serial = newSerial(random, notAfterMs);
            const namesId = `names ${one}`;
            storeCertificate(at, serial, { certificate: der, crlId, issuedAtMs: nowMs, namesId });
            if (one % 2 === 1) revoke(at, { serial, crlId, notAfterMs });
            else living = serial;
          }
        });
        issued = until;
      }
    },
    living: () => formatSerial(living),
    async readsOf(run) {
      const before = counted();
      await run();
      return counted() - before;
    },
    [Symbol.asyncDispose]: () => pki[Symbol.asyncDispose](),
  };
}

/** Repeatable requests to an authority, by name. */
export function usualWork(certificates: ManyCertificates) {
  const { pki } = certificates;
  let serial_number = '';
  const page = (operation: string, after = '') =>
    pki.vault.call(`pki.${operation}`, { mount: 'pki', limit: 100, anyOrder: true, after });
  return {
    'issue a certificate': async () => {
      ({ serial_number } = await pki.data('POST pki/issue/web', { common_name: 'b.example' }));
    },
    'read it': () => pki.data(`GET pki/cert/${serial_number}`),
    'revoke it': () => pki.data('POST pki/revoke', { serial_number }),
    'list the first hundred': () => page('listCertificates'),
    'list the next hundred': () => page('listCertificates', certificates.living()),
    'list a hundred that were revoked': () => page('listRevokedCertificates'),
    'list what ends within the hour': () =>
      pki.vault.call('pki.listEnding', { mount: 'pki', withinMs: HOUR_MS }),
  } as const satisfies Readonly<Record<string, () => Promise<unknown>>>;
}

/** @returns a function that returns the number of records read so far. */
function countReads(store: Store): () => number {
  let count = 0;
  const open = store.view.bind(store);
  const view = (): View => {
    const real = open();
    return {
      revision: real.revision,
      get(key) {
        count++;
        return real.get(key);
      },
      async range(options) {
        const found = await real.range(options);
        count += 1 + found.length;
        return found;
      },
      isDiskSlow: false,
      preload: () => undefined,
      isKnownEmpty: (range) => real.isKnownEmpty(range),
      [Symbol.dispose]: () => real[Symbol.dispose](),
    };
  };
  Object.assign(store, { view });
  return () => count;
}
