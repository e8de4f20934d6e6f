import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { kindOfKey } from '../../../../src/barrier/index.ts';
import { Networks } from '../../../../src/lib/index.ts';
import { nameserversOf } from '../../../../src/plugins/engines/acme/dns/nameservers.ts';
import { mountedKind, setClusterHold } from '../../../../src/vault/index.ts';
import { warningOf } from '../../../api/http/http-vault.ts';
import { changeStored } from '../../../harness/change-stored.ts';
import { startDnsServer } from '../../../harness/dns-server.ts';
import { startFaultyFront } from '../../../harness/servers/faulty-front.ts';
import { hasKnot, type Knot, startKnot } from '../../../harness/servers/knot.ts';
import { hasPebble, type Pebble, startPebble } from '../../../harness/servers/pebble.ts';
import { type AcmeVault, startAcmeVault } from './acme-vault.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;

describe.runIf(hasPebble && hasKnot)('with Pebble and Knot', () => {
  let knot: Knot;
  let pebble: Pebble;
  let v: AcmeVault;
  const order = (name: string, domains = `${name}.example.com`, more: object = {}) =>
    v.ok(`POST acme/certs/${name}`, { domains, secret: `secret/${name}`, ...more });
  const issued = async (name: string, by = pebble) => {
    expect(await v.settle(name)).toMatchObject({ state: 'issued', problem: '' });
    return by.verified(await v.secret(name));
  };
  const untilWritten = async (name: string) => {
    while ((await knot.challenges(`${name}.example.com`)).length === 0) await v.step(name);
  };
  const pauseOf = async (name: string) =>
    Date.parse((await v.status(name)).next_step_time) - v.clock.nowMs;

  beforeAll(async () => {
    knot = await startKnot();
    pebble = await startPebble(knot.address);
  });
  beforeEach(async () => {
    v = await startAcmeVault();
    await v.ok('POST acme/config', { ...pebble.config, email: 'ops@example.com' });
    await v.ok('POST acme/zones/example.com', knot.zone);
  });
  afterEach(() => v?.[Symbol.asyncDispose]());
  afterAll(async () => {
    await pebble?.[Symbol.asyncDispose]();
    await knot?.[Symbol.asyncDispose]();
  });

  it("a certificate for a name and its wildcard reaches its secret, and only the vault's TXT records go", async () => {
    await v.ok('POST secret/data/shared', { data: { port: '443' } });
    await order('shared', 'shared.example.com,*.shared.example.com');
    expect(await v.status('shared')).toMatchObject({ state: 'ordering', serial_number: '' });
    const certificate = await issued('shared');
    for (const host of ['shared.example.com', 'a.shared.example.com'])
      expect(certificate.checkHost(host)).toBeDefined();
    const status = await v.status('shared');
    expect(BigInt(`0x${status.serial_number}`)).toBe(BigInt(`0x${certificate.serialNumber}`));
    expect(Date.parse(status.expires_time)).toBe(Date.parse(certificate.validTo));
    const secret = await v.secret('shared');
    expect(secret.port).toBe('443');
    await v.cleanUp(() => knot.challenges('shared.example.com'), ['theirs']);
    const shown = [await v.ok('GET acme/zones/example.com'), await v.ok('GET acme/config'), status];
    const text = JSON.stringify([shown, v.http.vault.audit]);
    for (const hidden of [knot.zone.tsig_secret, secret.private_key.split('\n')[2]])
      expect(text).not.toContain(hidden);
  });

  it('is renewed with a new key after two thirds of its life, and not again if the clock is far ahead', async () => {
    await order('renewed', undefined, { key_type: 'rsa-2048' });
    const first = await issued('renewed');
    expect(first.publicKey.asymmetricKeyDetails?.modulusLength).toBe(2048);
    expect((await pauseOf('renewed')) / DAY_MS).toBeCloseTo(60, 1);
    v.clock.nowMs += 400 * DAY_MS;
    const second = await issued('renewed');
    expect(second.publicKey.equals(first.publicKey)).toBe(false);
    expect((await pauseOf('renewed')) / DAY_MS).toBeCloseTo(30, 1);
    expect((await v.ok('GET secret/metadata/renewed')).current_version).toBe(2);
  });

  it('a cluster on hold neither renews a certificate nor removes a TXT record until its release', async () => {
    const { vault } = v.http;
    await order('held');
    await untilWritten('held');
    await changeStored(vault, (storage) => setClusterHold(storage, { sinceMs: v.clock.nowMs }));
    const before = await v.status('held');
    const proposed = vault.proposals.length;
    const postponed = () =>
      vault.proposals
        .slice(proposed)
        .flatMap(({ writes }) => writes)
        .filter((write) => write.kind === 'put' && kindOfKey(write.key) === mountedKind.hold);
    await v.pass(DAY_MS);
    await expect.poll(postponed).toHaveLength(2);
    expect(await v.status('held')).toEqual(before);
    expect(await knot.challenges('held.example.com')).toHaveLength(1);

    await vault.vault.stop();
    await v.ok('POST sys/restore/release-cluster');
    await v.cleanUp(() => knot.challenges('held.example.com'));
    await expect.poll(() => v.status('held')).not.toEqual(before);
  });

  it('the same settings order nothing, and other names do', async () => {
    await order('same', 'a.same.example.com,b.same.example.com');
    await issued('same');
    const before = await v.status('same');
    await order('same', 'b.same.example.com,a.same.example.com');
    expect((await v.status('same')).next_step_time).toBe(before.next_step_time);
    await v.ok('POST acme/certs/same', { domains: 'c.same.example.com' });
    expect((await issued('same')).subjectAltName).toBe('DNS:c.same.example.com');
  });

  it('twenty names in two zones, the first too long for a common name, get one certificate', async () => {
    await v.ok('POST acme/zones/example.org', {
      ...knot.zone,
      tsig_name: 'SHA512.',
      tsig_algorithm: 'hmac-sha512',
    });
    const many = Array.from({ length: 18 }, (_, at) => `n${at}.example.com`);
    const domains = [`${'a'.repeat(63)}.example.org`, 'example.org', ...many];
    await order('many', domains.join(), { key_type: 'ecdsa-p384' });
    const certificate = await issued('many');
    expect(domains.filter((domain) => !certificate.checkHost(domain))).toEqual([]);
  });

  it('a leaked key is replaced by renew, and its certificate is revoked', async () => {
    await order('leaked');
    const first = await issued('leaked');
    await v.ok('POST acme/certs/leaked/renew');
    const second = await issued('leaked');
    for (const _ of ['once', 'again'])
      await v.ok('POST acme/revoke', { certificate: first.toString() });
    expect([await pebble.statusOf(first), await pebble.statusOf(second)]).toEqual([
      'Revoked',
      'Valid',
    ]);
  });

  it.each([
    [{ tsig_secret: 'd3Jvbmc=' }, 'BADSIG: tsig_secret is wrong'],
    [{ tsig_name: 'unknown' }, 'BADKEY'],
    [{ tsig_algorithm: 'hmac-sha384' }, 'BADKEY'],
  ])(
    'a zone with %o is reported, and the order goes on once it is corrected',
    async (wrong, why) => {
      await v.ok('POST acme/zones/example.com', { ...knot.zone, ...wrong });
      await order('wrong');
      expect(await v.settle('wrong')).toMatchObject({
        state: 'failing',
        problem: expect.stringContaining(why),
      });
      await v.ok('POST acme/zones/example.com', {
        ...knot.zone,
        tsig_name: 'sha384',
        tsig_algorithm: 'hmac-sha384',
      });
      await issued('wrong');
    },
  );

  it('an outage of DNS keeps the old certificate, and its records are removed afterwards', async () => {
    await order('outage');
    const first = await issued('outage');
    await v.cleanUp(() => knot.challenges('outage.example.com'));
    await v.ok('POST acme/certs/outage/renew');
    await untilWritten('outage');
    await knot.stop();
    try {
      expect((await v.settle('outage')).problem).toContain('Cannot look up');
      expect(pebble.verified(await v.secret('outage')).serialNumber).toBe(first.serialNumber);
    } finally {
      await knot.start();
    }
    expect((await issued('outage')).serialNumber).not.toBe(first.serialNumber);
    await v.cleanUp(() => knot.challenges('outage.example.com'));
  });

  it('the CA is not asked until every nameserver has the record', async () => {
    await using secondary = await startDnsServer();
    await v.ok('POST acme/zones/example.com', {
      ...knot.zone,
      nameservers: [knot.address, secondary.address],
    });
    await order('slow');
    const beganAtMs = v.clock.nowMs;
    expect((await v.settle('slow')).problem).toContain(`${secondary.address} does not have it`);
    expect(v.clock.nowMs - beganAtMs).toBeGreaterThan(10 * MINUTE_MS);
    secondary.records.set(
      'TXT _acme-challenge.slow.example.com',
      await knot.challenges('slow.example.com'),
    );
    await issued('slow');
  });

  it('a nameserver that is down only delays the order', async () => {
    const down = await startDnsServer();
    await down[Symbol.asyncDispose]();
    const nameservers = [down.address, knot.address];
    await v.ok('POST acme/zones/example.com', { ...knot.zone, nameservers });
    await order('lame');
    const beganAtMs = v.clock.nowMs;
    await issued('lame');
    expect(v.clock.nowMs - beganAtMs).toBeGreaterThan(2 * MINUTE_MS);
  });

  it('the name of a challenge can be a zone of its own, which proves no other name', async () => {
    const zone = 'acme/zones/_acme-challenge.own.example.org';
    await v.ok(`POST ${zone}`, knot.zone);
    await order('own', 'own.example.org,*.own.example.org');
    expect((await issued('own')).checkHost('a.own.example.org')).toBeDefined();
    await expect(order('below', 'a.own.example.org')).rejects.toThrow('No zone contains');
    await expect(v.ok(`DELETE ${zone}`)).rejects.toThrow('has a name in it');
  });

  it('a name that a wildcard covers gets a warning', async () => {
    const domains = 'example.com,*.example.com,www.example.com,a.b.example.com';
    const put = await v.http.ask('POST /v1/acme/certs/both', { domains, secret: 'secret/both' });
    expect(warningOf(put)).toContain('remove www.example.com from');
    expect(put.status).toBe(204);
  });

  it('a delay replaces the check of nameservers', async () => {
    await v.ok('POST acme/zones/example.com', {
      ...knot.zone,
      nameservers: [],
      propagation_delay: '20m',
    });
    await order('delayed');
    const beganAtMs = v.clock.nowMs;
    await issued('delayed');
    expect(v.clock.nowMs - beganAtMs).toBeGreaterThan(20 * MINUTE_MS);
  });

  it('the nameservers of a zone are its NS records', async () => {
    expect(await nameserversOf('example.com', knot.resolver())).toEqual(['ns.example.com']);
    await expect(nameserversOf('no.example.com', knot.resolver())).rejects.toThrow(
      'set nameservers',
    );
  });

  it("a failed validation shows the CA's reason, and is repeated at most four times in the first hour", async () => {
    await using elsewhere = await startDnsServer();
    await using blind = await startPebble(elsewhere.address);
    await v.ok('POST acme/config', blind.config);
    await order('unseen');
    expect((await v.settle('unseen')).problem).toMatch(/rejected the order: \w+: .*TXT/);
    const pauses = [await pauseOf('unseen')];
    await v.cleanUp(() => knot.challenges('unseen.example.com'));
    while (pauses.length < 4) {
      await v.step('unseen');
      if ((await pauseOf('unseen')) > 2 * MINUTE_MS) pauses.push(await pauseOf('unseen'));
    }
    expect(pauses.map((ms) => Math.round(ms / MINUTE_MS))).toEqual([5, 10, 20, 40]);
    expect((await v.http.ask('GET /v1/secret/data/unseen')).status).toBe(404);
  });

  it('a step whose outcome is lost still ends with one version of the secret', async () => {
    await order('lost');
    const { set } = v.http.vault;
    const lose = async () => {
      set.loseNextResult = true;
    };
    expect((await v.settle('lost', lose)).state).toBe('issued');
    set.loseNextResult = false;
    pebble.verified(await v.secret('lost'));
    expect((await v.ok('GET secret/metadata/lost')).current_version).toBe(1);
  });

  it('deleting a certificate during its order removes its record, and frees its secret and zone', async () => {
    await order('deleted');
    await untilWritten('deleted');
    await expect(v.ok('DELETE acme/zones/example.com')).rejects.toThrow(
      'a certificate has a name in it',
    );
    await v.ok('DELETE acme/certs/deleted');
    await v.cleanUp(() => knot.challenges('deleted.example.com'));
    await order('other', undefined, { secret: 'secret/deleted' });
    await v.ok('DELETE acme/certs/other');
    await v.ok('DELETE acme/zones/example.com');
  });

  it('the secret follows its mount, and a new mount at the same path gets nothing', async () => {
    await v.ok('POST sys/mounts/team', { type: 'kv-v2' });
    await order('moved', undefined, { secret: 'team/tls' });
    await v.ok('POST sys/remount', { from: 'team', to: 'moved' });
    await v.ok('POST sys/mounts/team', { type: 'kv-v2' });
    expect(await v.settle('moved')).toMatchObject({ state: 'issued', secret: 'moved/tls' });
    pebble.verified((await v.ok('GET moved/data/tls')).data);
    await v.ok('DELETE moved/data/tls');
    expect((await v.status('moved')).problem).toContain('no longer has the certificate');
    await v.ok('DELETE sys/mounts/moved');
    await v.ok('POST acme/certs/moved/renew');
    expect((await v.step('moved')).problem).toContain('mount of the secret was removed');
    expect((await v.http.ask('GET /v1/team/data/tls')).status).toBe(404);
  });

  it('a writer needs the right to write the secret, and policies can limit the names', async () => {
    const token = await v.http.vault.tokenWith(`
      path "acme/certs/*" {
        capabilities = ["create", "update"]
        allowed_parameters = { domains = ["*.shop.example.com"], secret = [] }
      }
      path "secret/data/shop/*" { capabilities = ["create", "update"] }`);
    const put = async (name: string, body: object) =>
      (await v.http.ask(`POST /v1/acme/certs/${name}`, body, { 'x-vault-token': token })).status;
    const own = { domains: 'www.shop.example.com', secret: 'secret/shop/tls' };
    expect(await put('shop', { ...own, secret: 'secret/bank/tls' })).toBe(403);
    expect(await put('shop', { ...own, domains: 'bank.example.com,www.shop.example.com' })).toBe(
      403,
    );
    expect(await put('shop', own)).toBe(204);
    await order('bank');
    expect(await put('bank', { domains: own.domains })).toBe(403);
    expect(await put('bank', { secret: 'secret/shop/bank' })).toBe(400);
    expect((await v.status('bank')).secret).toBe('secret/bank');
    expect(await put('shop', { ...own, secret: 'secret/shop/other' })).toBe(204);
  });

  it.each([
    [{ domains: '' }, 'domains must be'],
    [{ domains: 'WWW.example.com' }, 'domains must be'],
    [{ domains: 'a.*.example.com' }, 'domains must be'],
    [{ domains: '127.0.0.1' }, 'domains must be'],
    [{ domains: 'notexample.com' }, 'No zone contains'],
    [{ key_type: 'ed25519' }, 'key_type must be'],
    [{ secret: '' }, 'secret must be'],
    [{ secret: 'secret' }, 'secret must be'],
    [{ secret: 'acme/a' }, 'secret must be'],
    [{ secret: 'secret/a/' }, '400'],
    [{ secret: 'secret/taken' }, 'Another certificate'],
  ])('a certificate with %o is refused', async (wrong, why) => {
    await order('taken');
    await expect(order('bad', undefined, wrong)).rejects.toThrow(why);
    expect((await v.ok('LIST acme/certs')).keys).toEqual(['taken']);
  });

  it('the account stays with a new e-mail address, and another CA needs its own terms and binding', async () => {
    const { account_url } = await v.ok('GET acme/config');
    await v.ok('POST acme/config', { email: 'new@example.com' });
    expect(await v.ok('GET acme/config')).toMatchObject({ account_url, email: 'new@example.com' });
    await order('bound');
    await untilWritten('bound');
    const eab = { eab_kid: 'ours', eab_hmac_key: Buffer.alloc(32, 0xfb).toString('base64url') };
    await using other = await startPebble(knot.address, {
      bindings: { ours: eab.eab_hmac_key },
      reusesProofs: true,
    });
    const { terms_agreed: _, ...unagreed } = other.config;
    await expect(v.ok('POST acme/config', unagreed)).rejects.toThrow('terms_agreed=true');
    await expect(v.ok('POST acme/config', other.config)).rejects.toThrow(
      'external_account_required',
    );
    await v.ok('POST acme/config', { ...other.config, ...eab });
    await issued('bound', other);
    // This CA remembers the proof, so DNS isn't needed.
    await v.ok('POST acme/zones/example.com', { ...knot.zone, tsig_name: 'unknown' });
    await v.ok('POST acme/certs/bound/renew');
    await issued('bound', other);
  });

  it('a busy CA is retried with the same order, and a certificate for another key is never published', async () => {
    await order('first');
    const { certificate: theirs } = await issued('first').then(() => v.secret('first'));
    await using front = await startFaultyFront(new URL(pebble.config.directory_url).origin, {
      ca: pebble.config.ca_cert,
    });
    await v.ok('POST acme/config', {
      ...pebble.config,
      directory_url: `${front.url}/dir`,
      ca_cert: front.ca,
    });
    await order('second', 'first.example.com');
    await v.step('second');
    const detail = `Visit https://ca.example/unpause?jwt=${'eyJh.bGciOi_Jz'.repeat(60)}`;
    const body = JSON.stringify({
      type: 'urn:ietf:params:acme:error:rateLimited',
      detail,
    });
    front.fault = () => ({ kind: 'answer', status: 429, body });
    expect((await v.step('second')).problem).toContain(`rateLimited: ${detail}`);
    expect(await pauseOf('second')).toBeLessThan(MINUTE_MS);
    front.fault = ({ path }) =>
      path.startsWith('/certZ') ? { kind: 'answer', status: 200, body: theirs } : undefined;
    expect((await v.settle('second')).problem).toContain(
      'no certificate for the ordered names and key',
    );
    const orders = front.requests.filter(
      ({ path, answer }) => path === '/order-plz' && answer?.status === 201,
    );
    expect(orders).toHaveLength(1);
    expect((await v.http.ask('GET /v1/secret/data/second')).status).toBe(404);
  });

  it.each([
    { networks: [], isAllowed: false },
    { networks: ['127.0.0.1/32'], isAllowed: true },
  ])(
    "a tenant's settings reach this machine only if the node allows it: $isAllowed",
    async ({ networks, isAllowed }) => {
      await v[Symbol.asyncDispose]();
      v = await startAcmeVault({ allowAddresses: new Networks(networks) });
      const root = { 'x-vault-namespace': 'tenant' };
      await v.ok('POST sys/namespaces/tenant');
      await v.ok('POST sys/mounts/acme', { type: 'acme' }, root);
      await v.ok('POST sys/mounts/kv', { type: 'kv-v2' }, root);
      const policy = 'path "*" { capabilities = ["create", "read", "update", "sudo"] }';
      await v.ok('PUT sys/policies/acl/all', { policy }, root);
      const { token } = await v.http.vault.call(
        'token.create',
        { policies: ['all'] },
        { namespace: 'tenant' },
      );
      const tenant = { ...root, 'x-vault-token': token };
      const refusal = 'an address that this node may not connect to';
      const configured = v.ok('POST acme/config', pebble.config, tenant).then(() => 'ok', String);
      expect(await configured).toContain(isAllowed ? 'ok' : refusal);
      await v.ok('POST acme/config', pebble.config, root);
      await v.ok('POST acme/zones/example.com', knot.zone, tenant);
      await v.ok(
        'POST acme/certs/own',
        { domains: `${isAllowed}.example.com`, secret: 'kv/tls' },
        tenant,
      );
      const { state, problem } = await v.at('tenant/acme').settle('own');
      expect(`${state} ${problem}`).toContain(isAllowed ? 'issued' : refusal);
      expect(await knot.challenges('false.example.com')).toEqual([]);
    },
  );
});
