import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { approle, emergency, userpass } from '../../src/plugins/auth/index.ts';
import { chromiumPath } from '../harness/chromium.ts';
import { type ConsoleFixture, startConsole, type Visitor } from './browser.ts';

const DAY_MS = 86_400_000;
const EVIL = '<img src=x onerror=alert(1)>';
const signal = new AbortController().signal;
const ON_CALL = `
path "auth/emergency/*" { capabilities = ["create", "read", "update", "list"] }
path "sys/control-group/*" { capabilities = ["update", "list"] }
path "secret/subkeys/orders/*" { capabilities = ["read"] }
path "secret/data/orders/*" {
  capabilities = ["read"]
  control_group = { factor "managers" { identity { group_names = ["managers"] approvals = 1 } } }
}`;

let fixture: ConsoleFixture;
let [root, ana, ben]: Visitor[] = [];
const tokens = { ana: '', ben: '' };

/** A user with a name, who has just logged in. */
async function person(
  name: keyof typeof tokens,
): Promise<readonly [visitor: Visitor, entity: string]> {
  const { tls } = fixture;
  await tls.ask(`POST auth/people/users/${name}`, { password: name, token_policies: 'on-call' });
  const { json } = await tls.ask(`POST auth/people/login/${name}`, { password: name });
  const { client_token: token, entity_id: entity } = json.auth;
  tokens[name] = token;
  return [await fixture.visitor(token), entity];
}

function visitor(one: Visitor | undefined): Visitor {
  if (one === undefined) throw new Error('Nobody has come yet');
  return one;
}

describe.skipIf(chromiumPath === undefined)('the console of operators and approvers', () => {
  beforeAll(async () => {
    fixture = await startConsole([userpass(), emergency(), approle()]);
    const { tls } = fixture;
    const { vault } = tls;
    vault.clock.nowMs = Date.now() - 100 * DAY_MS;
    await vault.inventory.lookAhead(signal);
    await tls.ask('POST secret/data/team/forgotten', { data: { a: 1 } });
    await tls.ask('POST secret/metadata/team/ends', {
      custom_metadata: { owner: EVIL },
      delete_version_after: `${110 * 24}h`,
    });
    await tls.ask('POST secret/data/team/ends', { data: { a: 1 } });
    vault.clock.nowMs = Date.now();
    await vault.inventory.lookAhead(signal);
    await tls.ask('POST secret/data/orders/4711', { data: { card: '4242', id: EVIL } });
    await tls.ask('POST sys/auth/people', { type: 'userpass' });
    await tls.ask('POST sys/auth/emergency', { type: 'emergency' });
    await tls.ask('POST auth/emergency/role/db-admin', { policies: 'default', approvals: 1 });
    await tls.ask('POST sys/policies/acl/on-call', { policy: ON_CALL });
    const boss = await person('ben');
    [root, [ana], ben] = [await fixture.visitor(vault.rootToken), await person('ana'), boss[0]];
    await tls.ask('POST identity/group', { name: 'managers', member_entity_ids: [boss[1]] });
  });
  afterAll(() => fixture?.[Symbol.asyncDispose]());

  it('shows the owners of secrets, their problems and what expires soon', async () => {
    const { page, complaints } = visitor(root);
    await visitor(root).open('/ui/inventory');
    const row = page.getByRole('row', { name: 'secret/team/forgotten' });
    await row.getByText('No owner').waitFor();
    await row.getByText('Unread').waitFor();
    const soon = page.getByRole('table', { name: 'Expiring soon' });
    expect(await soon.getByRole('row').allInnerTexts()).toEqual([
      expect.stringContaining('Name'),
      expect.stringMatching(/secret\/team\/ends.*<img src=x.*in (9|10) days/s),
    ]);
    await page.getByLabel('Show').first().selectOption('ending');
    await page.getByRole('table', { name: 'Expiring within 30 days' }).waitFor();
    expect(await page.getByRole('link', { name: 'secret/team/forgotten' }).count()).toBe(0);
    expect(page.url()).toContain('show=ending');
    expect(complaints).toEqual([]);
  });

  it("shows the user who opens a secret's page as its last reader", async () => {
    const { page } = visitor(root);
    const { deliveries } = fixture.tls.vault;
    deliveries.take(100);
    await visitor(root).open('/ui/secret/secret/team/forgotten');
    expect(deliveries.take(100)).toEqual([]);
    await page.getByRole('button', { name: 'Show a' }).first().click();
    await page.getByRole('button', { name: 'Hide a', exact: true }).waitFor();
    expect(deliveries.take(100)).toMatchObject([{ path: 'team/forgotten', holder: 'root' }]);
  });

  it('shows a request on the home page, and its answer to the person who waits for it', async () => {
    const [asker, boss] = [visitor(ana).page, visitor(ben).page];
    await visitor(ana).open('/ui/secret/secret/orders/4711');
    await asker.getByRole('button', { name: 'Show card' }).click();
    await asker.getByRole('button', { name: 'Request approval' }).click();
    await asker.getByLabel('Reason').fill('A chargeback');
    await asker.keyboard.press('Enter');
    await asker.getByText('Waiting for approval. This page updates automatically').waitFor();
    await visitor(ben).open('/ui/');
    await boss.getByRole('link', { name: 'ana wants to read' }).first().click();
    await boss.getByRole('button', { name: 'Approve' }).click();
    await asker.getByRole('button', { name: 'Open the response' }).click();
    await asker.getByRole('button', { name: 'Open', exact: true }).click();
    await asker.getByRole('button', { name: 'Show card' }).click();
    await asker.getByText('4242').waitFor();
    expect(visitor(ana).complaints).toEqual([]);
  });

  it('offers each person the pages that they may use, and names the rights that the others need', async () => {
    const token = await fixture.tls.vault.tokenWith(
      'path "secret/data/db" { capabilities = ["read"] }',
    );
    const developer = await fixture.visitor(token);
    /** Each entry of the menu, followed by its pages. */
    const offered = async ({ page }: Visitor) => {
      const menu = page.getByRole('navigation', { name: 'Console' });
      await menu.getByRole('link', { name: 'Sharing' }).waitFor();
      await page.waitForLoadState('networkidle');
      const entries = await menu.getByRole('listitem').all();
      return await Promise.all(
        entries.map(async (entry) => {
          const [name, ...pages] = await entry.locator('a').allTextContents();
          return `${name}: ${pages.join(', ')}`;
        }),
      );
    };
    await developer.open('/ui/nodes');
    await developer.page.getByText('This requires read on sys/cluster/status').waitFor();
    expect(await offered(developer)).toEqual([
      'Secrets: Secrets, Inventory',
      'Sharing: Share text once, Open a shared secret',
      'Settings: Settings',
    ]);
    // The search offers no more than the menu.
    await developer.page.keyboard.press('Control+k');
    await developer.page.getByRole('option', { name: 'Inventory' }).waitFor();
    expect(await developer.page.getByRole('option', { name: /^(New|Add) / }).count()).toBe(0);
    await visitor(ben).open('/ui/');
    expect((await offered(visitor(ben))).slice(2)).toEqual([
      'Requests: Approvals, Emergency access',
      'Settings: Settings',
    ]);
    await visitor(root).open('/ui/');
    expect(await offered(visitor(root))).toEqual([
      'Secrets: Secrets, Inventory, Rotation',
      'Engines: Databases, Certificates, Encryption keys, SSH, KMIP, Secrets engines',
      'Integrations: Secret sync, AI agents',
      'Sharing: Share text once, Open a shared secret',
      'Requests: Approvals, Emergency access',
      'Access: People and access, Auth methods, Leases',
      'Audit log: Audit log',
      'Operations: Nodes, Seal and HSM, Key register, Backups, Health check, Deleted items, Load and limits',
      'Settings: Settings, Namespaces',
    ]);
    expect(developer.complaints).toEqual([]);
    await developer.context.close();
    // In an empty namespace, the page shows users with the right how to begin.
    await fixture.tls.ask('POST sys/namespaces/bank');
    await visitor(root).open('/ui/?namespace=bank');
    await visitor(root).page.getByRole('link', { name: 'Enable a secrets engine' }).waitFor();
  });

  it('shares a text with a colleague, who opens it once', async () => {
    const [giver, taker] = [visitor(root), visitor(ben)];
    await giver.open('/ui/share');
    const text = `${EVIL}\nits second line\n`;
    await giver.page.getByLabel('Text').fill(text);
    await giver.page.getByRole('button', { name: 'Create link' }).click();
    const link = await giver.page.locator('code.value').innerText();
    await taker.open(link.slice(fixture.origin.length));
    await taker.page.getByRole('button', { name: 'Open' }).click();
    await taker.page.getByRole('button', { name: 'Copy text' }).click();
    await taker.page.getByText('was copied').waitFor();
    expect(await taker.clipboard()).toBe(text);
    await taker.open('/ui/open');
    await taker.page.getByLabel('One-time key').fill(link.split('#')[1] ?? '');
    await taker.page.keyboard.press('Enter');
    await taker.page.getByRole('alert').waitFor();
    expect([...giver.complaints, ...taker.complaints]).toEqual([]);
  });

  it('says what the loss of one more node would mean, and who is behind', async () => {
    const { page } = visitor(root);
    const well = { region: 'fra', kind: 'voter', reason: '', sealState: 'unsealed', version: '1' };
    const usual = { ...well, role: 'follower', lagEntries: 0, lagMs: 0, certificateEndsMs: 0 };
    const members = [
      { ...usual, node: 1, name: 'n1', healthy: true, role: 'leader' },
      { ...usual, node: 2, name: 'n2', healthy: true, lagMs: 3400, lagEntries: 5210 },
      { ...usual, node: 3, name: 'n3', healthy: false, role: 'unreachable', reason: 'It is off' },
    ];
    // Simulated, because starting a cluster and stopping one node would take longer than the test.
    await page.route('**/cluster.status', (route) =>
      route.fulfill({ json: { node: 1, members, regions: [] } }),
    );
    await visitor(root).open('/ui/nodes');
    await page.getByText('Writes stop if one more voter fails').waitFor();
    const rows = await page.getByRole('row').allInnerTexts();
    expect(rows.slice(1)).toEqual([
      expect.stringMatching(/n3.*Unreachable.*Unknown/s),
      expect.stringMatching(/n1.*this node.*Leader.*Healthy.*None/s),
      expect.stringMatching(/n2.*3\.4 s, 5,210 changes/s),
    ]);
    // While its node is unreachable, the page keeps its data and continues to poll.
    await page.route('**/cluster.status', (route) => route.abort());
    await page.getByText('The data shown may be out of date').waitFor();
    expect(await page.getByRole('row').count()).toBe(4);
    await page.unroute('**/cluster.status');
    await page.getByText('The data shown may be out of date').waitFor({ state: 'detached' });
  });

  it('fits a phone in light and dark, and works with a screen reader', {
    timeout: 180_000,
  }, async () => {
    const one = await fixture.visitor(fixture.tls.vault.rootToken, { width: 400 });
    // Colours are only checked after all transitions have ended.
    await one.page.emulateMedia({ reducedMotion: 'reduce' });
    for (const name of 'approvals emergencies share seal backups load nodes inventory databases audit'.split(
      ' ',
    )) {
      await one.open(`/ui/${name}`);
      // These two keep a request open.
      if (name === 'approvals' || name === 'emergencies')
        await one.page.getByRole('heading', { level: 2 }).first().waitFor();
      else await one.page.waitForLoadState('networkidle');
      const wide = await one.page.evaluate('document.documentElement.scrollWidth - innerWidth');
      expect({ name, wide, faults: await one.faults() }).toEqual({ name, wide: 0, faults: [] });
    }
    await one.page.emulateMedia({ colorScheme: 'dark' });
    expect(await one.faults()).toEqual([]);
    expect(one.complaints).toEqual([]);
  });
});
