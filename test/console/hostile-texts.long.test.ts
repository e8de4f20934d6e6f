import { readFileSync } from 'node:fs';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { emergency, userpass } from '../../src/plugins/auth/index.ts';
import { chromiumPath } from '../harness/chromium.ts';
import { type ConsoleFixture, startConsole, type Visitor } from './browser.ts';

/** Texts that browsers and spreadsheets would run if they were treated as more than text. */
const text = fc
  .array(
    fc.constantFrom(
      '<img src=x onerror=complain("ran")>',
      '<script>complain("ran")</script>',
      '</textarea></title><svg onload=complain("ran")>',
      '"><a href="javascript:complain(1)">here</a>',
      "' onfocus=complain(1) autofocus x='",
      '=HYPERLINK("https://example.com","here")',
      '{{7*7}}${7*7}',
      '&lt;b&gt;&#x202e;',
      'javascript:complain(1)',
    ),
    { minLength: 1, maxLength: 3 },
  )
  // A slash would begin a folder.
  .map((parts) => parts.join(' ').replaceAll('/', '\u2044'));

/** Our pages contain none of these, and no links to other sites. */
const FOREIGN = [
  'img, iframe, object, embed, base, style, video, audio, form[action]',
  'script:not([src^="/ui/files/"])',
  'svg:not(.icon, .mark, .sparkline)',
  '#console a[href]:not([href^="/ui/"], [href="#page"])',
  '[onerror], [onload], [onfocus]',
].join();

const RULES = `
path "auth/emergency/*" { capabilities = ["update"] }
path "secret/data/*" {
  capabilities = ["read"]
  control_group = { factor "others" { identity { group_names = ["others"] } } }
}`;

/** The first part of each address. */
const table = readFileSync(new URL('../../console/src/pages.ts', import.meta.url), 'utf8');
const pages = [...table.matchAll(/^ {4}name: '(\w*)',$/gm)].map(([, name = '']) => name);

let fixture: ConsoleFixture;
let root: Visitor;
let ana: string;

describe.skipIf(chromiumPath === undefined)('every page of the console', () => {
  beforeAll(async () => {
    fixture = await startConsole([userpass(), emergency()]);
    const { ask, vault } = fixture.tls;
    vault.clock.nowMs = Date.now();
    await ask('POST sys/auth/people', { type: 'userpass' });
    await ask('POST sys/auth/emergency', { type: 'emergency' });
    await ask('POST auth/emergency/role/admin', { policies: 'default', approvals: 1 });
    await ask('POST sys/policies/acl/rules', { policy: RULES });
    await ask('POST auth/people/users/ana', { password: 'ink', token_policies: 'rules' });
    ana = (await ask('POST auth/people/login/ana', { password: 'ink' })).json.auth.client_token;
    root = await fixture.visitor(vault.rootToken);
    await root.open('/ui/');
  });
  afterAll(() => fixture?.[Symbol.asyncDispose]());

  it("shows people's texts exactly as they were written", async () => {
    const { vault } = fixture.tls;
    const { page } = root;
    await fc.assert(
      fc.asyncProperty(text, async (odd) => {
        const about = { mount: 'secret', path: `odd/${odd}` };
        const data = Buffer.from(JSON.stringify({ [odd]: odd }));
        await vault.call('kv.put', { ...about, data });
        await vault.call('kv.putMetadata', {
          ...about,
          customMetadata: { entries: { owner: odd, [odd]: odd } },
        });
        const asked = { mount: 'emergency', role: 'admin', reason: odd };
        const { id } = await vault.call('emergency.ask', asked, { token: ana });
        const { accessor } = await vault.call(
          'approval.ask',
          { operation: 'kv.get', request: JSON.stringify(about), reason: odd, form: '' },
          { token: ana },
        );
        await vault.call('identity.putGroup', { name: odd });
        const path = `secret/odd/${encodeURIComponent(odd)}`;
        /** Pages that show the text. The others must only load without errors. */
        const addresses: Readonly<Record<string, readonly string[]>> = {
          '': [`?q=${encodeURIComponent(odd.slice(0, 20))}`],
          folder: ['folder/secret/odd/'],
          secret: [`secret/${path}`],
          access: [`access/${path}`],
          edit: [`edit/${path}`],
          new: [`new/${path}`],
          people: ['people?show=teams'],
          team: [`team/${encodeURIComponent(odd)}`],
          inventory: ['inventory'],
          approvals: ['approvals', `approvals/${String(accessor)}`],
          emergencies: ['emergencies', `emergencies/emergency/${String(id)}`],
        };
        for (const name of pages)
          for (const address of addresses[name] ?? [name]) {
            await root.move(`/ui/${address}`);
            const shown = name in addresses ? [odd] : [];
            await expect
              .poll(async () => ({ address, told: await shownOf(root, odd) }))
              .toEqual({ address, told: shown.length > 0 });
            expect(await page.locator(FOREIGN).count()).toBe(0);
          }
        await root.move(`/ui/secret/${path}`);
        for (const title of ['Versions', 'Recent requests'])
          await page.getByRole('button', { name: title }).click();
        await page.getByRole('button', { name: 'Show all values' }).click();
        await page.locator('pre.value').waitFor();
        expect(await page.locator('pre.value').textContent()).toBe(odd);
        await page.getByRole('button', { name: 'Copy all as JSON' }).click();
        await page.getByText('The secret was copied').waitFor();
        expect(JSON.parse(await root.clipboard())).toEqual({ [odd]: odd });
        expect(await page.locator(FOREIGN).count()).toBe(0);
        expect(root.complaints).toEqual([]);
      }),
      { numRuns: 2 },
    );
  });
});

/** Whether the page contains exactly this text, in an element or a field. */
async function shownOf({ page }: Visitor, odd: string): Promise<boolean> {
  const all = `(() => {
    const fields = [...document.querySelectorAll('#page input, #page textarea')];
    return [document.querySelector('#page').textContent, ...fields.map(({ value }) => value)];
  })()`;
  return (await page.evaluate<readonly string[]>(all)).some((one) => one.includes(odd));
}
