import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { openssl, type PkiVault, startPki } from './pki-fixture.ts';

const HOUR_MS = 3_600_000;
let pki: PkiVault;

beforeEach(async () => {
  pki = await startPki();
  onTestFinished(() => pki[Symbol.asyncDispose]());
  await pki.data('POST pki/root/generate/internal', {
    common_name: 'Example Root',
    key_type: 'ec',
    ttl: '8760h',
  });
  await pki.data('POST pki/roles/web', { allow_any_name: true, key_type: 'ec' });
});

const issue = (ttl: string) =>
  pki.data('POST pki/issue/web', { common_name: 'a.example.com', ttl });
const finished = () =>
  pki.until(async () => (await pki.data('GET pki/tidy-status')).state === 'Finished');

it('tidying removes certificates that expired long enough ago, also from the revocation list', async () => {
  const [ended, revoked, living] = [await issue('1h'), await issue('1h'), await issue('999h')];
  for (const { serial_number } of [revoked, living])
    await pki.data('POST pki/revoke', { serial_number });
  pki.vault.clock.advance(3 * HOUR_MS);
  const { status } = await pki.ask('POST pki/tidy', {
    tidy_cert_store: true,
    tidy_revoked_certs: true,
    safety_buffer: '1h',
    revoked_safety_buffer: '1h',
  });
  expect(status).toBe(202);
  await finished();
  const { keys } = await pki.data('LIST pki/certs');
  expect(keys).toContain(living.serial_number);
  expect(keys).not.toContain(ended.serial_number);
  expect((await pki.data('LIST pki/certs/revoked')).keys).toEqual([living.serial_number]);
  const listed = async () => {
    const { text: crl } = await pki.ask('GET pki/crl/pem');
    return (await openssl('crl -in crl -noout -text', { crl })).match(/Serial Number/g)?.length;
  };
  await pki.until(async () => (await listed()) === 1);
});

it('a short safety buffer deletes an expired certificate, but no valid one of the same hour', async () => {
  const { clock } = pki.vault;
  clock.advance(HOUR_MS - (clock.nowMs % HOUR_MS));
  const expired = await issue('1m');
  const valid = await issue('50m');
  clock.advance(HOUR_MS / 3);
  await pki.ask('POST pki/tidy', { tidy_cert_store: true, safety_buffer: '1s' });
  await finished();
  const { keys } = await pki.data('LIST pki/certs');
  expect(keys).toContain(valid.serial_number);
  expect(keys).not.toContain(expired.serial_number);
});

it('revoking a certificate that has expired says in the body that nothing was revoked', async () => {
  const { serial_number } = await issue('1h');
  pki.vault.clock.advance(3 * HOUR_MS);
  const { status, json } = await pki.ask('POST pki/revoke', { serial_number });
  expect([status, json.warnings]).toEqual([200, [expect.stringContaining('expired')]]);
});

it('tidying removes nothing because of a jump of the clock that is in doubt', async () => {
  const { serial_number } = await issue('999h');
  await pki.data('POST pki/revoke', { serial_number });
  pki.vault.clock.jumpBy(5_000 * HOUR_MS);
  await pki.ask('POST pki/tidy', { tidy_cert_store: true, tidy_revoked_certs: true });
  await finished();
  expect((await pki.data('LIST pki/certs/revoked')).keys).toEqual([serial_number]);
});

it('tidying runs automatically if it is configured', async () => {
  await pki.data('POST pki/config/auto-tidy', {
    enabled: true,
    tidy_cert_store: true,
    safety_buffer: '1h',
    interval_duration: '1h',
  });
  const { serial_number } = await issue('1h');
  pki.vault.clock.advance(4 * HOUR_MS);
  await finished();
  expect(await pki.refusal(`GET pki/cert/${serial_number}`)).toBe('404');
});

it('a certificate with a lease is revoked with it', async () => {
  await pki.data('POST pki/roles/leased', {
    allow_any_name: true,
    key_type: 'ec',
    generate_lease: true,
  });
  const { json } = await pki.ask('POST pki/issue/leased', { common_name: 'a', ttl: '1h' });
  expect(json.lease_id).toMatch(/^pki\/issue\/leased\/\w{24}$/);
  expect(json.lease_duration).toBe(3600);
  await pki.ask('POST sys/leases/revoke', { lease_id: json.lease_id });
  const read = () => pki.data(`GET pki/cert/${json.data.serial_number}`);
  await pki.until(async () => (await read()).revocation_time > 0);
});

it('the tidy status reports no run if there was none', async () => {
  expect(await pki.data('GET pki/tidy-status')).toMatchObject({
    state: 'Inactive',
    time_started: null,
  });
  expect((await pki.ask('GET pki/tidy-status')).text).not.toContain('NaN');
});
