import { X509Certificate } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { newKeyPair, softwareKey } from '../../../../../src/formats/key-pairs/index.ts';
import { allowsKeyUsage, readCertificate, readCrl } from '../../../../../src/formats/x509/index.ts';
import { ConfiguredHsm } from '../../../../harness/managed-keys.ts';
import { softHsmInstalled } from '../../../../harness/softhsm.ts';
import {
  commonNameOf,
  type Identity,
  namedBy,
  newIdentity,
  requestFor,
  ScepClient,
} from './scep-client.ts';
import { type ScepVault, startScepVault } from './scep-vault.ts';

const MINUTE_MS = 60_000;

let vault: ScepVault;
let url: string;
let client: ScepClient;

beforeAll(async () => {
  vault = await startScepVault();
  url = `http://${vault.plainAddress}/v1/pki/roles/device/scep`;
  client = await ScepClient.open(url);
});
afterAll(() => vault[Symbol.asyncDispose]());

const enrolled = async (name: string): Promise<Identity> =>
  client.enroll(await newIdentity(name), await vault.codeFor(name));
const serialsOf = (name: string) =>
  vault
    .data('POST pki/revoke-device', { name })
    .then(({ serial_numbers: serials }) => serials as readonly string[]);

describe('an authority that cannot decrypt', () => {
  it('has a certificate for SCEP, which it has issued itself', () => {
    const [scep, authority] = client.authorities.map((one) => new X509Certificate(one));
    expect([scep?.subject, authority?.subject]).toEqual(['CN=Devices SCEP', 'CN=Devices']);
    expect(authority?.publicKey.asymmetricKeyType).toBe('ec');
    expect(scep?.checkIssued(authority as X509Certificate)).toBe(true);
    const { extensions } = readCertificate(scep?.raw ?? Buffer.alloc(0));
    expect(allowsKeyUsage(extensions, 'KeyEncipherment')).toBe(true);
    expect(allowsKeyUsage(extensions, 'CertSign')).toBe(false);
  });

  it.skipIf(!softHsmInstalled)('can have its key in an HSM', async () => {
    await using hsm = await ConfiguredHsm.start();
    await using other = await startScepVault(hsm);
    const devices = await ScepClient.open(`http://${other.plainAddress}/v1/pki/scep`);
    const first = await devices.enroll(await newIdentity('far'), await other.codeFor('far'));
    const second = await devices.enroll(await newIdentity('far'), '', first);
    const root = new X509Certificate(devices.authorities[1] as Uint8Array);
    expect(new X509Certificate(second.certificate).verify(root.publicKey)).toBe(true);
  });

  it('can be below another one, whose certificate devices get, too, unless an operator restricts that', async () => {
    const { csr } = await vault.data('POST pki/intermediate/generate/internal', {
      common_name: 'Below',
      key_type: 'ec',
    });
    const asked = { csr, common_name: 'Below', ttl: '4000h' };
    const { certificate } = await vault.data('POST pki/root/sign-intermediate', asked);
    const { imported_issuers: issuers } = await vault.data('POST pki/issuers/import/cert', {
      pem_bundle: certificate,
    });
    await vault.data('POST pki/roles/below', { allow_any_name: true, issuer_ref: issuers[0] });
    const at = `http://${vault.plainAddress}/v1/pki/roles/below/scep`;
    const namesAt = async () => (await ScepClient.open(at)).authorities.map(commonNameOf);
    expect(await namesAt()).toEqual(['Below SCEP', 'Below', 'Devices']);
    await vault.data('POST pki/config/scep', { restrict_ca_chain_to_issuer: true });
    expect(await namesAt()).toEqual(['Below SCEP', 'Below']);
    await vault.data('POST pki/config/scep', { restrict_ca_chain_to_issuer: false });
  });

  it('renews that certificate in time, and still answers devices that know the previous one', async () => {
    await using other = await startScepVault();
    const at = `http://${other.plainAddress}/v1/pki/scep`;
    const before = await ScepClient.open(at);
    const { clock, vault: node } = other.vault;
    node.start();
    clock.advance(200 * 86_400_000);
    await expect
      .poll(async () => {
        clock.advance(1000);
        return Buffer.compare(
          (await ScepClient.open(at)).authorities[0] as Uint8Array,
          before.authorities[0] as Uint8Array,
        );
      })
      .not.toBe(0);
    const device = await newIdentity('slow');
    const renewed = await before.enroll(device, await other.codeFor('slow'));
    expect(commonNameOf(renewed.certificate)).toBe('slow');
  });
});

describe('a device', () => {
  it('gets one certificate with a code, and the same again if the answer is lost', async () => {
    const device = await newIdentity('one');
    const data = await requestFor(device, await vault.codeFor('one'));
    const first = await client.ask({ data, signer: device });
    expect(first.found.map(commonNameOf)).toEqual(['one']);
    const again = await client.ask({ data, signer: device });
    expect(again).toEqual(first);
    const other = await client.ask({ data, signer: device, transactionId: 'another' });
    expect(other).toMatchObject({ status: '2', failure: expect.stringMatching(/^2 .*token/) });
    expect(await serialsOf('one')).toHaveLength(1);
  });

  it('gets one certificate if it sends the same request several times at once', async () => {
    const device = await enrolled('hasty');
    const next = await newIdentity('hasty');
    const sent = { data: await requestFor(next), signer: device, type: 'renewal' } as const;
    const replies = await Promise.all([client.ask(sent), client.ask(sent), client.ask(sent)]);
    expect(
      new Set(replies.map(({ found }) => Buffer.from(found[0] ?? []).toString('hex'))).size,
    ).toBe(1);
    expect(await serialsOf('hasty')).toHaveLength(2);
  });

  it('gets a certificate only for its own name, and only for the key that has signed', async () => {
    const device = await newIdentity('two');
    await expect(client.enroll(device, await vault.codeFor('three'))).rejects.toThrow(/own name/);
    const thief = await newIdentity('thief');
    const data = await requestFor(device, await vault.codeFor('two'));
    const reply = await client.ask({ data, signer: thief });
    expect(reply).toMatchObject({ status: '2', failure: expect.stringContaining('signed with') });
    expect((await client.ask({ data, signer: device })).status).toBe('0');
  });

  it('renews its certificate with it, for a new key, until it is lost', async () => {
    const device = await enrolled('four');
    const next = await newIdentity('four');
    const sent = { data: await requestFor(next), signer: device, type: 'renewal' } as const;
    const message = await client.message(sent);
    const renewed = await client.ask(sent, message);
    expect(renewed.found.map(commonNameOf)).toEqual(['four']);
    expect(await client.ask(sent, message)).toEqual(renewed);

    // Who has recorded the message can't get more certificates with it.
    vault.vault.clock.advance(20 * MINUTE_MS);
    expect((await client.ask(sent, message)).failure).toBe(
      '2 This message was answered before: sign a new one',
    );
    await expect(client.enroll(await newIdentity('five'), '', device)).rejects.toThrow(/own name/);
    expect(await serialsOf('four')).toHaveLength(2);
    await expect(client.enroll(next, '', device)).rejects.toThrow(/Cannot log in/);
    // It gets a new code when it is found again.
    vault.vault.clock.advance(1);
    expect((await client.enroll(next, await vault.codeFor('four'))).name).toBe('four');
  });

  it('gets another name with a new code', async () => {
    const device = await enrolled('former');
    const data = await requestFor({ ...device, name: 'latter' }, await vault.codeFor('latter'));
    const { found } = await client.ask({ data, signer: device, type: 'renewal' });
    expect(found.map(commonNameOf)).toEqual(['latter']);
  });

  it('renews although it sends its used code again', async () => {
    const code = await vault.codeFor('six');
    const first = await client.enroll(await newIdentity('six'), code);
    const second = await client.enroll(await newIdentity('six'), code, first);
    expect(commonNameOf(second.certificate)).toBe('six');
  });

  it('needs a key that can decrypt', async () => {
    const device = await newIdentity('curve', 'ecdsa-p256');
    const signer = { ...(await newIdentity('curve')), certificate: device.certificate };
    const reply = await client.ask({ data: await requestFor(device), signer });
    expect(reply.failure).toBe(
      '0 SCEP needs an RSA key of 2048 bits: devices with other keys can use EST or ACME',
    );
  });
});

describe('a message', () => {
  it('gets the same answer whatever was changed in its encrypted part', async () => {
    const device = await newIdentity('seven');
    const data = await requestFor(device, await vault.codeFor('seven'));
    const flipped = (at: number) => (encrypted: Buffer) => {
      const changed = Buffer.from(encrypted);
      const place = at < 0 ? changed.length + at : at;
      changed[place] = (changed[place] ?? 0) ^ 1;
      return changed;
    };
    const unsigned = Buffer.from(data);
    unsigned[unsigned.length - 1] = (unsigned.at(-1) ?? 0) ^ 1;
    // The encrypted key is before the 300 bytes that precede the content, and the padding is at the end.
    const head = (await client.message({ data, signer: device })).length - data.length;
    expect(head).toBeGreaterThan(300);
    const replies = [
      await client.ask({ data, signer: device, changed: flipped(200) }),
      await client.ask({ data, signer: device, changed: flipped(300) }),
      await client.ask({ data, signer: device, changed: flipped(-1 - data.length) }),
      await client.ask({ data, signer: device, changed: flipped(-100) }),
      await client.ask({ data: unsigned, signer: device }),
      await client.ask({ data: Buffer.from('nothing'), signer: device }),
    ];
    expect(new Set(replies.map(({ failure }) => failure))).toEqual(
      new Set(['1 The encrypted part cannot be read']),
    );
    expect((await client.ask({ data, signer: device })).status).toBe('0');
  });

  it('that was signed by somebody else is refused', async () => {
    const device = await newIdentity('eight');
    const data = await requestFor(device, await vault.codeFor('eight'));
    const signer = { ...device, secret: await newKeyPair('rsa-2048') };
    const message = await client.message({ data, signer });
    const answer = await client.post(message);
    const reply = client.read(new Uint8Array(await answer.arrayBuffer()), device);
    expect(reply.failure).toBe('1 The signature is wrong');
    expect(softwareKey(device.secret).type).toBe('rsa-2048');
  });

  it('may use old algorithms only if an operator allows them', async () => {
    const device = await newIdentity('old');
    const data = await requestFor(device, await vault.codeFor('old'));
    const old = { data, signer: device, cipher: '3des-cbc', digest: 'sha-1' } as const;
    expect((await client.ask(old)).failure).toMatch(/^0 The digest sha-1 is not accepted/);
    expect((await client.ask({ ...old, digest: 'sha-256' })).failure).toMatch(/^0 The cipher 3des/);
    await vault.data('POST pki/config/scep', {
      allowed_encryption_algorithms: '3des-cbc,aes128-cbc',
      allowed_digest_algorithms: 'sha-1,sha-256',
    });
    const capabilities = await (await fetch(`${url}?operation=GetCACaps`)).text();
    expect(capabilities.split('\n')).toEqual(expect.arrayContaining(['DES3', 'SHA-1', 'AES']));
    expect((await client.ask(old)).status).toBe('0');
    await vault.data('POST pki/config/scep', {
      allowed_encryption_algorithms: 'aes128-cbc,aes256-cbc',
      allowed_digest_algorithms: 'sha-256,sha-512',
    });
  });

  it('finds certificates and revocations', async () => {
    const device = await enrolled('nine');
    const { certificate } = device;
    const found = async (type: 'poll' | 'certificate' | 'revocations', data: Uint8Array) =>
      await client.ask({ data, signer: device, type, transactionId: 'lookup' });
    expect((await found('certificate', namedBy(certificate, 'serial'))).found).toEqual([
      Buffer.from(certificate),
    ]);
    expect(
      (await found('certificate', namedBy((await newIdentity('nine')).certificate, 'serial')))
        .failure,
    ).toBe('4 There is none here');
    await serialsOf('nine');
    const [list = new Uint8Array()] = (await found('revocations', namedBy(certificate, 'serial')))
      .found;
    expect(readCrl(list).serials.has(readCertificate(certificate).serial)).toBe(true);
    expect((await found('poll', namedBy(certificate, 'subject'))).failure).toBe(
      '4 There is none here',
    );
    const first = await newIdentity('ten');
    const issued = await client.enroll(first, await vault.codeFor('ten'));
    const polled = { signer: first, type: 'poll', transactionId: 'ten' } as const;
    const { found: again } = await client.ask({
      ...polled,
      data: namedBy(issued.certificate, 'subject'),
    });
    expect(again.map(commonNameOf)).toEqual(['ten']);
  });

  it('can come by GET, and at every address that devices derive', async () => {
    const device = await newIdentity('eleven');
    const message = await client.message({
      data: await requestFor(device, await vault.codeFor('eleven')),
      signer: device,
    });
    const answer = await client.get(message);
    expect(answer.headers.get('content-type')).toBe('application/x-pki-message');
    expect(client.read(new Uint8Array(await answer.arrayBuffer()), device).status).toBe('0');
    const paths = ['/cgi-bin/pkiclient.exe'];
    for (const base of ['/v1/pki/scep', '/v1/pki/roles/device/scep'])
      for (const ending of ['', '/pkiclient.exe', '/cgi-bin/pkiclient.exe'])
        paths.push(base + ending);
    for (const path of paths) {
      const other = await ScepClient.open(`http://${vault.plainAddress}${path}`);
      expect(other.authorities).toEqual(client.authorities);
      expect((await other.ask({ data: Buffer.from('x'), signer: device })).status).toBe('2');
    }
  });

  it('that is invalid gets a clear error', async () => {
    const text = async (answer: Promise<Response>) => {
      const { status } = await answer;
      return `${status} ${await (await answer).text()}`;
    };
    const deep = Buffer.concat([Buffer.from('30802480'.repeat(5000), 'hex')]);
    for (const body of [
      Buffer.alloc(0),
      Buffer.from('hello'),
      Buffer.from('3003020101', 'hex'),
      deep,
    ])
      expect(await text(client.post(body))).toMatch(/^400 .*Cannot read the SCEP message/);
    expect(await text(client.post(Buffer.alloc(60_000)))).toMatch(/^413 /);
    expect(await text(fetch(`${url}?operation=Other`))).toMatch(/^400 .*GetCACaps/);
    expect(await text(fetch(url.replace('device', 'none')))).toMatch(/^400 .*unknown role/);
  });
});

describe('the vault', () => {
  it('serves devices at every node', async () => {
    await using other = await startScepVault();
    const code = await other.codeFor('remote');
    other.follow();
    const devices = await ScepClient.open(`http://${other.plainAddress}/v1/pki/scep`);
    const first = await devices.enroll(await newIdentity('remote'), code);
    const second = await devices.enroll(await newIdentity('remote'), '', first);
    expect(commonNameOf(second.certificate)).toBe('remote');
  });

  it('has no code in its audit log, and says there why a device was refused', async () => {
    const code = await vault.codeFor('twelve');
    await client.enroll(await newIdentity('twelve'), code);
    await expect(client.enroll(await newIdentity('twelve'), code)).rejects.toThrow(/token/);
    const log = JSON.stringify(vault.vault.audit);
    expect(log).not.toContain(code);
    expect(log).toContain('badRequest: ');
    expect(log).toContain('pki.enroll');
  });

  it('accepts devices with a shared challenge', async () => {
    const challenge = 'a well known challenge';
    await vault.data('POST sys/auth/mdm', { type: 'scep' });
    const role = {
      auth_type: 'static-challenge',
      challenge,
      token_policies: 'device',
      token_type: 'batch',
    };
    await vault.data('POST auth/mdm/role/phones', role);
    expect(JSON.stringify(await vault.data('GET auth/mdm/role/phones'))).not.toContain(challenge);
    const auth = await vault.data('GET sys/auth');
    const authenticators = { scep: { accessor: auth['mdm/'].accessor, scep_role: 'phones' } };
    await vault.data('POST pki/config/scep', { authenticators });
    expect((await vault.data('GET pki/config/scep')).authenticators).toEqual(authenticators);
    const phone = await client.enroll(await newIdentity('phone-1'), challenge);
    expect(commonNameOf(phone.certificate)).toBe('phone-1');
    await expect(client.enroll(await newIdentity('phone-2'), 'another challenge')).rejects.toThrow(
      /^2 /,
    );
    // Devices send the challenge again when their renewal is refused.
    await serialsOf('phone-1');
    await expect(client.enroll(await newIdentity('phone-1'), challenge)).rejects.toThrow(/lost/);
    expect(await enrolled('router-1')).toMatchObject({ name: 'router-1' });
  });

  it('refuses settings that would accept the wrong devices, or none', async () => {
    const refusal = async (line: string, body: object) => {
      const { status, json } = await vault.ask(line, body);
      return `${status} ${json?.errors}`;
    };
    const settings = [
      { default_path_policy: 'sign-verbatim' },
      { default_path_policy: 'role:none' },
      { allowed_encryption_algorithms: 'des-cbc' },
      { allowed_digest_algorithms: [] },
      { authenticators: { userpass: { accessor: 'auth_userpass_1' } } },
      { authenticators: { cert: { accessor: 'auth_cert_none' } } },
      { external_validation: { intune: { tenant_id: 'a' } } },
    ];
    for (const one of settings)
      expect(await refusal('POST pki/config/scep', one)).toMatch(/^400 ./);
    const role = { auth_type: 'static-challenge', challenge: 'short' };
    expect(await refusal('POST auth/mdm/role/weak', role)).toMatch(/^400 .*16 characters/);
    await vault.data('POST pki/config/scep', { enabled: false });
    expect((await fetch(`${url}?operation=GetCACaps`)).status).toBe(404);
  });
});
