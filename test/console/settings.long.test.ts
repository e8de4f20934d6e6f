import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { addressOf, catalogueOf } from '../../src/api/http/console/settings/catalogue.ts';
import { allPlugins } from '../../src/server/index.ts';
import { chromiumPath } from '../harness/chromium.ts';
import {
  createEverySetting,
  type SampleSetting,
  sampleVaultOptions,
} from '../harness/settings/every-setting.ts';
import {
  canStartRealServers,
  type SampleServers,
  startSampleServers,
} from '../harness/settings/sample-servers.ts';
import { tally } from '../harness/tally.ts';
import { valuesAt } from '../vault/core-operations/settings/tried-setting.ts';
import { type ConsoleFixture, choose, startConsole, timeout, type Visitor } from './browser.ts';

const kinds = catalogueOf(allPlugins()).kinds.filter(({ form }) => !form.isKey);
/** Together, these have every kind of control. */
const INSPECTED = [
  'pki.putRole',
  'database.putRole',
  'broker.putService',
  'mfa.putRule',
  'sync.putDestination',
];

let servers: SampleServers;
let fixture: ConsoleFixture;
let samples: ReadonlyMap<string, SampleSetting>;
let root: Visitor;

const front = () => root.page.locator('main, dialog[open]').last();
const press = (name: string) =>
  front()
    .getByRole('button', { name, exact: true })
    .or(front().getByRole('link', { name, exact: true }))
    .click();
const fill = (label: string, text: string) => front().getByLabel(label, { exact: true }).fill(text);
const see = (text: string | RegExp) => root.page.getByText(text).first().waitFor();
const read = async (path: string) => (await fixture.tls.ask(`GET ${path}`)).json.data;

const canRun = chromiumPath !== undefined && canStartRealServers;

describe.runIf(canRun)('the page of settings', { timeout }, () => {
  beforeAll(async () => {
    servers = await startSampleServers({ hasRealServers: true });
    const { plugins, ...options } = sampleVaultOptions(servers);
    fixture = await startConsole([...plugins, tally()], options);
    samples = await createEverySetting(fixture.tls.vault.call, servers);
    root = await fixture.visitor(fixture.tls.vault.rootToken);
    await root.open('/ui/');
  });
  afterAll(async () => {
    await fixture?.[Symbol.asyncDispose]();
    await servers?.[Symbol.asyncDispose]();
  });

  it.each(kinds.map((kind) => [kind.put.name, kind] as const))(
    'changes nothing if the form of %s is saved untouched',
    async (name, kind) => {
      const { vault } = fixture.tls;
      const sample = samples.get(name) as SampleSetting;
      const path = addressOf(kind, sample.target);
      const before = await valuesAt(vault, sample);
      await root.move(`/ui/settings/${path}?do=edit`);
      if (INSPECTED.includes(name)) {
        await front().getByRole('button', { name: 'Save' }).waitFor();
        await root.page.evaluate(
          "document.querySelectorAll('details').forEach((one) => one.open = true)",
        );
        await see('strongroom write');
      }
      expect(INSPECTED.includes(name) ? await root.faults() : []).toEqual([]);
      await press('Save');
      const outcome = front()
        .getByRole('link', { name: 'Edit', exact: true })
        .or(front().getByRole('alert'));
      expect(await outcome.innerText()).toBe('Edit');
      expect(await valuesAt(vault, sample)).toEqual(before);
      expect(root.complaints).toEqual([]);
    },
  );

  it("serves the manual's sample plug-in, which has no code for the console", async () => {
    await root.open('/ui/engines');
    await press('New secrets engine');
    await press('Tally Counts things');
    await press('Create');
    await press('Counts');
    await press('New count');
    await fill('Name', 'visits');
    await fill('Count', '5');
    await press('Create');
    await press('Add');
    await see('Counts one more');
    await press('Add');
    await press('Done');
    expect(await read('tally/count/visits')).toEqual({ count: 6 });
  });

  it('refuses a taken name at its field', async () => {
    const before = await read('pki/roles/sample');
    await root.open('/ui/settings/pki/roles/?do=new');
    await fill('Name', 'sample');
    await press('Create');
    await see('This name is taken by another role');
    expect(await read('pki/roles/sample')).toEqual(before);
    await fill('Name', 'free');
    await press('Create');
    await see('The role was created');
  });

  it("shows somebody else's change before it saves, and then keeps both", async () => {
    await fixture.tls.ask('POST pki/roles/sample', { allowed_domains: 'old.example' });
    await root.open('/ui/settings/pki/roles/sample?do=edit');
    await fill('Allowed domains', 'old.example\nnew.example');
    await fill('Lifetime', '1.5');
    await fixture.tls.vault.call('pki.patchRole', {
      mount: 'pki',
      name: 'sample',
      allowIpSans: false,
      allowedDomains: { items: ['other.example'] },
    });
    await press('Save');
    expect(await front().getByRole('alert').innerText()).toMatch(
      /Nothing was saved.*Allow IP SANs\s+No/s,
    );
    expect(await read('pki/roles/sample')).toMatchObject({ ttl: 0 });
    await press('Save');
    await see('Lifetime: not set → 90 minutes');
    expect(await read('pki/roles/sample')).toMatchObject({
      ttl: 5400,
      allow_ip_sans: false,
      allowed_domains: ['other.example', 'new.example'],
    });
  });

  it('lets an administrator move a connection without its password', async () => {
    await root.open('/ui/settings/auth/ldap/config?do=edit');
    await fill('URL', 'ldaps://127.0.0.2');
    await press('Save');
    await see('Configuration was saved');
    expect(await read('auth/ldap/config')).toMatchObject({ url: 'ldaps://127.0.0.2' });
  });

  it('does not bring back a policy that was taken while the gift of another waited', async () => {
    const { ask } = fixture.tls;
    const { id } = (await ask('POST identity/entity', { name: 'ana', policies: ['admin'] })).json
      .data;
    await root.open(`/ui/person/${id}`);
    await root.page.route(
      '**/identity.putEntityById',
      async (route) => {
        await ask(`POST identity/entity/id/${id}`, { policies: ['reader'] });
        await route.continue();
      },
      { times: 1 },
    );
    await choose(root.page, 'Policies', 'sample');
    await see('Somebody else has changed this');
    expect((await read(`identity/entity/id/${id}`)).policies).toEqual(['reader']);
  });

  it('edits maps, and keeps markup as text', async () => {
    const markup = '<img src=x onerror=alert(1)>';
    await fixture.tls.ask('POST sys/namespaces/labelled', {
      custom_metadata: { gone: 'a', kept: 'b' },
    });
    await root.open('/ui/settings/sys/namespaces/labelled?do=edit');
    await press('Remove Custom metadata 1');
    await press('Add to Custom metadata');
    await front().getByLabel('Key').last().fill('owner');
    await front().getByLabel('Value').last().fill(markup);
    await press('Save');
    await see(`owner: ${markup}`);
    expect((await read('sys/namespaces/labelled')).custom_metadata).toEqual({
      kept: 'b',
      owner: markup,
    });
  });

  it('leads people with a rule for some names to their keys and roles', async () => {
    const token = await fixture.tls.vault.tokenWith(`
      path "transit/+/sam*" { capabilities = ["update"] }
      path "database/roles/*" { capabilities = ["read", "list"] }`);
    const visitor = await fixture.visitor(token);
    const { page, context } = visitor;
    await visitor.open('/ui/keys');
    await page.getByLabel('Open a name').fill('sample');
    await page.keyboard.press('Enter');
    await page.getByRole('button', { name: 'Encrypt text' }).waitFor();
    await visitor.open('/ui/databases');
    for (const name of ['Manage database/', 'Roles', 'sample'])
      await page.getByRole('link', { name, exact: true }).click();
    await page.getByText('Creation statements').waitFor();
    expect(await page.locator('#page :is(button, .button)').allInnerTexts()).toEqual([]);
    await context.close();
  });

  it('opens a list of 5,000 roles about as fast as a folder of as many secrets', {
    timeout: 5 * timeout,
  }, async ({ annotate }) => {
    const { call } = fixture.tls.vault;
    await call('namespace.mount', { path: 'many', type: 'pki' });
    for (let at = 10_000; at < 15_000; at++) {
      await call('pki.putRole', { mount: 'many', name: `service-${at}` });
      await call('kv.put', {
        mount: 'secret',
        path: `many/service-${at}`,
        data: Buffer.from('{}'),
      });
    }
    const secrets: number[] = [];
    const roles: number[] = [];
    for (let round = 0; round < 5; round++)
      for (const [address, times] of [
        ['folder/secret/many/', secrets],
        ['settings/many/roles/', roles],
      ] as const) {
        const startMs = performance.now();
        await root.page.goto(`${fixture.origin}/ui/${address}`);
        await root.page.waitForFunction(() =>
          Reflect.get(globalThis, 'document').body.textContent.includes('service-10099'),
        );
        times.push(Math.round(performance.now() - startMs));
      }
    await annotate(`secrets: ${secrets.join(', ')} ms; roles: ${roles.join(', ')} ms`);
    // The best of five is what a busy machine disturbs least.
    expect(Math.min(...roles)).toBeLessThan(3 * Math.min(...secrets));
    await fill('Find among 5000', '14999');
    await press('service-14999');
  });
});
