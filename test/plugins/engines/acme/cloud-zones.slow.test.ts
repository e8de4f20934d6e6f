import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { xmlTexts } from '../../../../src/outbound/aws/index.ts';
import { type DnsServer, startDnsServer } from '../../../harness/dns-server.ts';
import { startCloudDns } from '../../../harness/servers/cloud-dns.ts';
import { startGoogleIam } from '../../../harness/servers/google-iam.ts';
import { startMicrosoftGraph } from '../../../harness/servers/microsoft-graph.ts';
import { hasMoto, startMoto } from '../../../harness/servers/moto.ts';
import { hasPebble, type Pebble, startPebble } from '../../../harness/servers/pebble.ts';
import { type AcmeVault, startAcmeVault } from './acme-vault.ts';

const [SHARED, OWN] = ['_acme-challenge.example.com', '_acme-challenge.a.b.example.com'];

describe.runIf(hasPebble)('with a zone in a cloud', () => {
  let dns: DnsServer;
  let pebble: Pebble;
  let v: AcmeVault;
  const environment: Record<string, string> = {};
  const putZone = (zone: object) =>
    v.ok('POST acme/zones/example.com', { ...zone, nameservers: dns.address });

  /** Orders a certificate, while the nameserver follows the cloud. Another client's record at `SHARED` must stay. */
  async function ordered(
    textsOf: (name: string) => Promise<readonly string[]>,
    theirs: readonly string[],
  ) {
    const follow = async () => {
      for (const name of [SHARED, OWN]) dns.records.set(`TXT ${name}`, await textsOf(name));
      return [SHARED, OWN].flatMap((name) => dns.records.get(`TXT ${name}`) ?? []);
    };
    expect(await v.settle('web', follow)).toMatchObject({ state: 'issued', problem: '' });
    expect(pebble.verified(await v.secret('web')).checkHost('www.example.com')).toBeDefined();
    await v.cleanUp(follow, theirs);
  }

  beforeAll(async () => {
    dns = await startDnsServer();
    pebble = await startPebble(dns.address);
  });
  beforeEach(async () => {
    v = await startAcmeVault({ environment });
    await v.ok('POST acme/config', pebble.config);
    await putZone({
      provider: 'rfc2136',
      server: dns.address,
      tsig_name: 'a',
      tsig_secret: 'AA==',
    });
    const domains = 'example.com,*.example.com,a.b.example.com';
    await v.ok('POST acme/certs/web', { domains, secret: 'secret/web' });
  });
  afterEach(() => v?.[Symbol.asyncDispose]());
  afterAll(async () => {
    await pebble?.[Symbol.asyncDispose]();
    await dns?.[Symbol.asyncDispose]();
  });

  it.each(['google', 'azure'])(
    '%s proves the names, and never overwrites a concurrent change',
    async (provider) => {
      await using google = await startGoogleIam();
      await using graph = await startMicrosoftGraph();
      await using cloud = await startCloudDns(graph.url);
      const application = graph.addApplication();
      const [zone, wrong] =
        provider === 'google'
          ? [
              {
                zone_id: 'example',
                credentials: google.addAccount(
                  'dns@shop.iam.gserviceaccount.com',
                  `${google.url}/token`,
                ),
              },
              { zone_id: 'other' },
            ]
          : [
              {
                subscription_id: 'shop',
                resource_group: 'dns',
                tenant_id: graph.tenantId,
                client_id: application.appId,
                client_secret: graph.addSecret(application).secretText,
              },
              { resource_group: 'other' },
            ];
      await putZone({ provider, endpoint: cloud.url, ...zone, ...wrong });
      expect((await v.settle('web')).problem).toContain('404: check');
      await putZone({ provider, endpoint: cloud.url, ...zone });
      cloud.records.set(SHARED, ['theirs']);
      cloud.beforeChange = () => {
        cloud.records.set(SHARED, [...(cloud.records.get(SHARED) ?? []), `theirs ${++changes}`]);
      };
      let changes = 0;
      expect((await v.settle('web')).problem).toContain('412');
      cloud.beforeChange = () => {};
      const theirs = ['theirs', ...Array.from({ length: changes }, (_, at) => `theirs ${at + 1}`)];
      await ordered(async (name) => cloud.records.get(name) ?? [], theirs);
      expect([...cloud.records.keys()]).toEqual([SHARED]);
    },
  );

  it('the CA is not asked while a change is pending, and the right to read changes is optional', async () => {
    await using google = await startGoogleIam();
    await using cloud = await startCloudDns();
    const credentials = google.addAccount(
      'dns@shop.iam.gserviceaccount.com',
      `${google.url}/token`,
    );
    await putZone({ provider: 'google', endpoint: cloud.url, zone_id: 'example', credentials });
    cloud.change = [200, { id: '1', status: 'pending' }];
    const follow = async () => {
      for (const [name, texts] of cloud.records) dns.records.set(`TXT ${name}`, texts);
    };
    expect((await v.settle('web', follow)).problem).toContain('still pending');
    cloud.change = [403, { error: { code: 403 } }];
    await ordered(async (name) => cloud.records.get(name) ?? [], []);
  });

  it.runIf(hasMoto())(
    "Route 53 proves the names, with a key or with the node's identity",
    async () => {
      await using moto = await startMoto();
      const { accessKey, secretKey } = await moto.addUser('vault', ['route53:*']);
      const unchecked = (count: string) =>
        fetch(`${moto.url}/moto-api/reset-auth`, { method: 'POST', body: count });
      const ask = async (path: string, body?: string) => {
        const headers = {
          authorization: 'AWS4-HMAC-SHA256 Credential=a/20260101/us-east-1/route53/aws4_request',
          'content-type': 'text/xml',
        };
        const request = body === undefined ? { headers } : { method: 'POST', headers, body };
        return await xmlTexts(
          await (await fetch(`${moto.url}/2013-04-01/hostedzone${path}`, request)).text(),
        );
      };
      await unchecked('inf');
      const made = await ask(
        '',
        '<CreateHostedZoneRequest><Name>example.com.</Name><CallerReference>1</CallerReference></CreateHostedZoneRequest>',
      );
      const id = made?.get('CreateHostedZoneResponse/HostedZone/Id')?.[0]?.split('/').at(-1);
      const set = `<Name>${SHARED}.</Name><Type>TXT</Type><TTL>300</TTL><ResourceRecords><ResourceRecord><Value>"theirs"</Value></ResourceRecord></ResourceRecords>`;
      await ask(
        `/${id}/rrset/`,
        `<ChangeResourceRecordSetsRequest><ChangeBatch><Changes><Change><Action>CREATE</Action><ResourceRecordSet>${set}</ResourceRecordSet></Change></Changes></ChangeBatch></ChangeResourceRecordSetsRequest>`,
      );
      const textsOf = async (name: string) => {
        const found = await ask(`/${id}/rrset?name=${name}.&type=TXT&maxitems=1`);
        const at = (path: string) =>
          found?.get(
            `ListResourceRecordSetsResponse/ResourceRecordSets/ResourceRecordSet/${path}`,
          ) ?? [];
        return at('Name')[0] === `${name}.`
          ? at('ResourceRecords/ResourceRecord/Value').map((one) => one.slice(1, -1))
          : [];
      };
      const zone = { provider: 'aws', endpoint: moto.url, zone_id: id };
      // Moto takes a query for the body when it checks a signature, so it only checks the change that follows a read.
      await unchecked('1');
      await putZone({ ...zone, access_key: accessKey, secret_key: 'wrong' });
      expect((await v.settle('web')).problem).toContain('SignatureDoesNotMatch');
      await putZone({ ...zone, use_node_identity: true });
      expect((await v.settle('web')).problem).toContain('this node has no credentials');
      Object.assign(environment, {
        AWS_ACCESS_KEY_ID: accessKey,
        AWS_SECRET_ACCESS_KEY: secretKey,
      });
      await unchecked('1');
      await v.step('web');
      await unchecked('inf');
      expect([...(await textsOf(SHARED)), ...(await textsOf(OWN))]).toHaveLength(2);
      while ((await textsOf(SHARED)).length < 3) await v.step('web');
      // Moto refuses to create a set that has existed before, even after its deletion. Another TTL makes each one new.
      const values = (await textsOf(SHARED)).map(
        (one) => `<ResourceRecord><Value>"${one}"</Value></ResourceRecord>`,
      );
      await ask(
        `/${id}/rrset/`,
        `<ChangeResourceRecordSetsRequest><ChangeBatch><Changes><Change><Action>UPSERT</Action><ResourceRecordSet><Name>${SHARED}.</Name><Type>TXT</Type><TTL>301</TTL><ResourceRecords>${values.join('')}</ResourceRecords></ResourceRecordSet></Change></Changes></ChangeBatch></ChangeResourceRecordSetsRequest>`,
      );
      await ordered(textsOf, ['theirs']);
    },
  );
});
