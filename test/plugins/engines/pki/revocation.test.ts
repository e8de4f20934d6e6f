import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { deferred, SeededRandom } from '../../../../src/lib/index.ts';
import { pkiEngine } from '../../../../src/plugins/engines/index.ts';
import { buildCrl, type CrlContext } from '../../../../src/plugins/engines/pki/crl/build-crl.ts';
import { TIDIED } from '../../../../src/plugins/engines/pki/crl/crl-state.ts';
import { writeRecord } from '../../../../src/plugins/engines/pki/mount-records.ts';
import { kinds } from '../../../../src/plugins/engines/pki/records.ts';
import { revoke } from '../../../../src/plugins/engines/pki/revocations.ts';
import { newSerial } from '../../../../src/plugins/engines/pki/serial-number.ts';
import { type Data, openssl, type PkiVault, startPki } from './pki-fixture.ts';

let pki: PkiVault;
let root: Data;

beforeEach(async () => {
  pki = await startPki();
  onTestFinished(() => pki[Symbol.asyncDispose]());
  root = await pki.data('POST pki/root/generate/internal', {
    common_name: 'Example Root',
    key_type: 'ec',
    ttl: '8760h',
  });
  await pki.data('POST pki/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '24h' });
});

const issue = () => pki.data('POST pki/issue/web', { common_name: 'a.example.com' });

/** The serial numbers on a list, as OpenSSL reads them after it has verified the signature. */
async function listed(path = 'pki/crl/pem'): Promise<readonly string[]> {
  const { text } = await pki.ask(`GET ${path}`, undefined, { 'x-vault-token': '' });
  const files = { ca: root.certificate, crl: text };
  const shown = await openssl('crl -in crl -CAfile ca -noout -text', files);
  expect(shown).toContain('verify OK');
  return [...shown.matchAll(/Serial Number: ([0-9A-F]+)/g)].map(([, number = '']) =>
    number.toLowerCase(),
  );
}
const plain = (leaf: Data) => leaf.serial_number.replaceAll(':', '');

describe('a revoked certificate', () => {
  it('is on the list at once, and OpenSSL refuses it', async () => {
    expect(await listed()).toEqual([]);
    const [revoked, other] = [await issue(), await issue()];
    const answer = await pki.data('POST pki/revoke', { serial_number: revoked.serial_number });
    expect(answer).toMatchObject({
      state: 'revoked',
      revocation_time: pki.vault.clock.nowMs / 1000,
    });
    expect(await listed()).toEqual([plain(revoked)]);
    const { text: crl } = await pki.ask('GET pki/crl/pem');
    const check = (leaf: Data) =>
      openssl(
        `verify -crl_check -attime ${pki.vault.clock.nowMs / 1000} -CAfile ca -CRLfile crl leaf`,
        { ca: root.certificate, crl, leaf: leaf.certificate },
      );
    await expect(check(revoked)).rejects.toThrow('certificate revoked');
    expect(await check(other)).toContain('leaf: OK');
  });

  it('is shown as revoked, and listed', async () => {
    const leaf = await issue();
    await pki.data('POST pki/revoke', { certificate: leaf.certificate });
    const read = await pki.data(`GET pki/cert/${leaf.serial_number}`);
    expect(read.revocation_time).toBe(pki.vault.clock.nowMs / 1000);
    expect((await pki.data('LIST pki/certs/revoked')).keys).toEqual([leaf.serial_number]);
  });

  it('that was never stored is revoked by sending the certificate itself', async () => {
    await pki.data('POST pki/roles/web', { allow_any_name: true, key_type: 'ec', no_store: true });
    const leaf = await issue();
    expect(await pki.refusal('POST pki/revoke', { serial_number: leaf.serial_number })).toBe(
      `400 certificate with serial ${leaf.serial_number} not found`,
    );
    await pki.data('POST pki/revoke', { certificate: leaf.certificate });
    expect(await listed()).toEqual([plain(leaf)]);
  });

  it('is revoked by its key alone', async () => {
    const [leaf, other] = [await issue(), await issue()];
    const { serial_number } = leaf;
    const asked = { serial_number, private_key: other.private_key };
    expect(await pki.refusal('POST pki/revoke-with-key', asked)).toBe(
      '400 This private key does not match the certificate',
    );
    await pki.data('POST pki/revoke-with-key', { ...asked, private_key: leaf.private_key });
    expect(await listed()).toEqual([plain(leaf)]);
  });
});

it('a certificate of another issuer cannot be revoked', async () => {
  const foreign = await openssl('req -x509 -newkey rsa:2048 -nodes -keyout key -subj /CN=x -out -');
  expect(await pki.refusal('POST pki/revoke', { certificate: foreign })).toContain(
    'No issuer of this mount has signed certificate',
  );
});

it('a revocation list is rebuilt before it expires, with a higher number', async () => {
  const numberOf = async () => {
    const { text: crl } = await pki.ask('GET pki/crl/pem');
    return Number(
      /0x([0-9A-F]+)/.exec(await openssl('crl -in crl -noout -crlnumber', { crl }))?.[1],
    );
  };
  expect(await numberOf()).toBe(1);
  pki.vault.clock.advance(61 * 3_600_000);
  await pki.until(async () => (await numberOf()) === 2);
});

it('a list may be valid for a few seconds only', async () => {
  await pki.data('POST pki/config/crl', { expiry: '5s' });
  expect((await pki.data('GET pki/config/crl')).expiry).toBe('5s');
  expect(await pki.refusal('POST pki/config/crl', { expiry: '0s' })).toContain('400');
});

it('with auto rebuild, a delta list has the revocations that the complete one lacks', async () => {
  await pki.data('POST pki/config/crl', { auto_rebuild: true, enable_delta: true });
  const leaf = await issue();
  await pki.data('POST pki/revoke', { serial_number: leaf.serial_number });
  pki.vault.clock.advance(16 * 60_000);
  const pem = async (path: string) => (await pki.ask(`GET pki/${path}/pem`)).text;
  await pki.until(async () => (await pem('crl/delta')) !== (await pem('crl')));
  expect(await listed('pki/crl/delta/pem')).toEqual([plain(leaf)]);
  expect(await listed()).toEqual([]);
  await pki.data('GET pki/crl/rotate');
  expect(await listed()).toEqual([plain(leaf)]);
});

it.each(['issuers/import/bundle', 'keys/import'])(
  'with auto rebuild, an authority whose key comes after its certificate by %s has a list',
  async (path) => {
    await pki.data('POST pki/config/crl', { auto_rebuild: true });
    const made = await openssl(
      'req -x509 -newkey rsa:2048 -nodes -keyout - -subj /CN=Late -days 9',
    );
    const pem_bundle = /-----BEGIN CERT[^]*/.exec(made)?.[0];
    const { imported_issuers } = await pki.data('POST pki/issuers/import/cert', { pem_bundle });
    const status = async () =>
      (await pki.ask(`GET pki/issuer/${imported_issuers[0]}/crl/pem`)).status;
    // The leader has tried to update the list, but no authority can sign it.
    const fromMs = pki.vault.clock.nowMs;
    await pki.until(() => pki.vault.clock.nowMs > fromMs + 5000);
    expect(await status()).toBe(400);
    await pki.data(`POST pki/${path}`, { pem_bundle: /[^]*END PRIVATE KEY-----/.exec(made)?.[0] });
    await pki.until(async () => (await status()) === 200);
  },
);

it('a revocation is on the list, however two concurrent builds interleave', async () => {
  let duty: CrlContext | undefined;
  let crlId = '';
  const engine = pkiEngine();
  const { crlDue } = engine.records ?? {};
  const twice = await startPki({
    ...engine,
    records: {
      ...engine.records,
      crlDue: {
        number: kinds.crlDue,
        inRestore: 'data',
        async ended(c, path, value) {
          [duty, crlId = ''] = [c, ...path];
          await crlDue?.ended?.(c, path, value);
        },
      },
    },
  });
  onTestFinished(() => twice[Symbol.asyncDispose]());
  await twice.data('POST pki/root/generate/internal', { common_name: 'Root', key_type: 'ec' });
  await twice.until(() => duty !== undefined);
  const { mount, nowMs, transact } = duty as unknown as CrlContext;
  /** Builds the list, and runs `before` just before one of its steps. */
  const build = (step: number, before: () => Promise<unknown>) => {
    let steps = 0;
    const run: CrlContext['transact'] = async (change) => {
      if (++steps === step) await before();
      return await transact(change);
    };
    return buildCrl({ mount, nowMs, transact: run }, crlId);
  };
  const revoked: string[] = [];
  const random = new SeededRandom(1);
  for (let first = 1; first <= 6; first++) {
    for (let second = 1; second <= 8; second++) {
      const serial = newSerial(random, nowMs + 86_400_000);
      await transact((storage) => writeRecord({ storage, mount }, 'crlNews', [crlId, TIDIED], {}));
      const isThere = deferred<void>();
      const isOver = deferred<void>();
      const tidying = build(second, async () => {
        isThere.resolve();
        await isOver.promise;
      }).finally(() => isThere.resolve());
      await build(first, async () => {
        await isThere.promise;
        await transact((storage) => {
          const notAfterMs = nowMs + 86_400_000;
          revoke({ storage, mount, nowMs }, { serial, crlId, notAfterMs });
        });
        revoked.push(serial);
      }).finally(() => isOver.resolve());
      await tidying;
    }
  }
  await twice.data('GET pki/crl/rotate');
  const { text: crl } = await twice.ask('GET pki/crl/pem');
  const shown = await openssl('crl -in crl -noout -text', { crl });
  const numbers = [...shown.matchAll(/Serial Number: ([0-9A-F]+)/g)];
  expect(numbers.map(([, number = '']) => number.toLowerCase()).sort()).toEqual(revoked.sort());
});
