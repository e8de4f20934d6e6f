import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { chromiumPath } from '../harness/chromium.ts';
import { type ConsoleFixture, startConsole, timeout, type Visitor } from './browser.ts';

const EVIL = '<img src=x onerror=alert(1)>';
/** A secret whose exact text matters: it has numbers that are too large for JavaScript, and an unusual order. */
const EXACT =
  '{"z":"keep","id":9223372036854775807,"rate":1.10,"deep":{"b": 1e2, "a":[ ]},"note":"old"}';
const PEM = '-----BEGIN KEY-----\nMIIB==\n\n-----END KEY-----\n';
let fixture: ConsoleFixture;
let root: Visitor;

const call = (operation: string, message: Readonly<Record<string, unknown>>) =>
  fixture.tls.vault.call(operation, message);
const put = (path: string, data: string) =>
  call('kv.put', { mount: 'secret', path, data: Buffer.from(data) });
async function stored(path: string): Promise<string> {
  const { data } = await call('kv.get', { mount: 'secret', path, version: 0 });
  return Buffer.from(data as Uint8Array).toString();
}

/** Operations that the vault has recorded since then. */
function recorded(from: number): readonly string[] {
  const requests = fixture.tls.vault.audit.slice(from).filter(({ type }) => type === 'request');
  return requests.map(({ fields }) => String(fields['operation']));
}

describe.skipIf(chromiumPath === undefined)('secrets in the console', { timeout }, () => {
  beforeAll(async () => {
    fixture = await startConsole();
    fixture.tls.vault.clock.nowMs = Date.now();
    await put('team/db', '{"password":"canary-one","host":"db.example"}');
    root = await fixture.visitor(fixture.tls.vault.rootToken);
    await root.open('/ui/');
  });
  // oxlint-disable-next-line vitest/no-standalone-expect
  afterEach(() => expect(root.complaints).toEqual([]));
  afterAll(() => fixture?.[Symbol.asyncDispose]());

  it('are found by a part of their name, and opened without reading their values', async () => {
    const { page } = root;
    await root.open('/ui/');
    await page.getByRole('searchbox').fill('tea db');
    const from = fixture.tls.vault.audit.length;
    await page.getByRole('link', { name: 'secret/team/db' }).click();
    await page.getByText('Version 1, written').waitFor();
    expect(await page.content()).not.toContain('canary-one');
    expect(recorded(from)).toContain('kv.getSubkeys');
    expect(recorded(from)).not.toContain('kv.get');
    await page.getByRole('button', { name: 'Show password' }).click();
    await page.getByText('canary-one').waitFor();
    expect(recorded(from).filter((operation) => operation === 'kv.get')).toHaveLength(1);
    expect(await page.content()).not.toContain('db.example');
  });

  it('are copied without being shown', async () => {
    const { page } = root;
    await root.open('/ui/secret/secret/team/db');
    await page.getByRole('button', { name: 'Copy password' }).click();
    await page.getByText('password was copied').waitFor();
    expect(await root.clipboard()).toBe('canary-one');
    expect(await page.content()).not.toContain('canary-one');
  });

  it('can be left unchanged, and saved on a phone while a notice is shown', async () => {
    const phone = await fixture.visitor(fixture.tls.vault.rootToken, { width: 400 });
    const { page } = phone;
    await phone.open('/ui/secret/secret/team/db');
    await page.getByRole('link', { name: 'Edit' }).click();
    await page.getByLabel('Value of host').fill('other.example');
    await page.getByRole('link', { name: 'Cancel' }).click();
    await page.getByRole('button', { name: 'Leave without saving' }).click();
    await page.getByRole('button', { name: 'Copy password' }).click();
    await page.getByRole('link', { name: 'Edit' }).click();
    await page.getByLabel('Value of host').waitFor();
    await page.evaluate('scrollTo(0, document.body.scrollHeight)');
    const [save, said] = await Promise.all(
      [page.getByRole('button', { name: 'Save' }), page.locator('.toast')].map((one) =>
        one.boundingBox(),
      ),
    );
    expect((save?.y ?? 0) + (save?.height ?? 0)).toBeLessThan(said?.y ?? 0);
    expect(phone.complaints).toEqual([]);
    await phone.context.close();
  });

  it('keep the bytes of every unchanged field', async () => {
    const { page } = root;
    await put('exact', EXACT);
    await root.move('/ui/edit/secret/exact');
    await page.getByLabel('Value of note').fill('new');
    await page.getByText('Changed', { exact: true }).waitFor();
    await page.getByRole('button', { name: 'Save as version 2' }).click();
    await page.getByText('Version 2, written').waitFor();
    expect(await stored('exact')).toBe(EXACT.replace('old', 'new'));
    await root.move('/ui/edit/secret/exact');
    await page.getByRole('button', { name: 'Edit as JSON' }).click();
    const json = page.getByLabel('The secret as JSON');
    await json.fill((await json.inputValue()).replace('"new"', '"newer"'));
    await page.getByRole('button', { name: 'Save as version 3' }).click();
    await page.getByText('Version 3, written').waitFor();
    expect(await stored('exact')).toBe(EXACT.replace('old', 'newer'));
  });

  it('get field names without surrounding spaces', async () => {
    const { page } = root;
    await put('blanks', '{" as stored ":"1"}');
    await root.move('/ui/edit/secret/blanks');
    await page.getByRole('button', { name: 'Add a field' }).click();
    await page.getByLabel('Name of new field').pressSequentially(' my key ');
    await page.getByLabel('Value of my key').fill('2');
    await page.getByRole('button', { name: 'Save as version 2' }).click();
    await page.getByText('Version 2, written').waitFor();
    expect(await stored('blanks')).toBe('{" as stored ":"1","my key":"2"}');
  });

  it('warn the second of two people who change one, who loses nothing', async () => {
    const { page } = root;
    await put('shared', '{"a":"1","b":"1","c":"1"}');
    await root.move('/ui/edit/secret/shared');
    await page.getByLabel('Value of a').fill('mine');
    await page.getByLabel('Value of b').fill('mine');
    await put('shared', '{"a":"theirs","b":"1","c":"theirs"}');
    await page.getByRole('button', { name: 'Save as version 2' }).click();
    const shown = page.getByText('Somebody else saved version 2');
    await shown.waitFor();
    expect(await shown.textContent()).toContain('You both changed a.');
    await page.getByRole('button', { name: 'Save as version 3' }).click();
    await page.getByText('Version 3, written').waitFor();
    expect(JSON.parse(await stored('shared'))).toEqual({ a: 'mine', b: 'mine', c: 'theirs' });
  });

  it("show each of two viewers the other's changes at once", async () => {
    await put('live', '{"a":"1","b":"1"}');
    const other = await fixture.visitor(fixture.tls.vault.rootToken);
    await root.move('/ui/edit/secret/live');
    await root.page.getByLabel('Value of a').fill('mine');
    await other.open('/ui/secret/secret/live');
    await other.page.getByRole('button', { name: 'Show all values' }).click();
    await other.page.locator('pre.value').first().waitFor();
    await put('live', '{"a":"1","b":"theirs"}');
    await other.page.getByText('Version 2 was saved while you had this page open').waitFor();
    // The value of the previous version is no longer shown.
    expect(await other.page.locator('pre.value').count()).toBe(0);
    await root.page.getByRole('button', { name: 'Apply my changes to it' }).click();
    await root.page.getByText('Your changes are now based on it').waitFor();
    expect(await root.page.getByLabel('Value of b').inputValue()).toBe('theirs');
    // If the page has lost its node, the next one reports the missed changes.
    fixture.tls.cut();
    await root.page.getByRole('button', { name: 'Save as version 3' }).click();
    await other.page.getByText('Version 3 was saved while you had this page open').waitFor();
    expect(JSON.parse(await stored('live'))).toEqual({ a: 'mine', b: 'theirs' });
    expect(other.complaints.filter((one) => !one.includes('ERR_'))).toEqual([]);
    await other.context.close();
  });

  it('are changed in dialogs that keep the focus, act once, and can be undone', async () => {
    const { page } = root;
    await put('asked', '{"a":"1"}');
    await root.move('/ui/secret/secret/asked');
    const opener = page.getByRole('button', { name: 'Add an owner or tags' });
    await opener.click();
    const dialog = page.getByRole('dialog', { name: 'Owner and tags' });
    const edges = async (name: string) => {
      const box = await dialog.getByRole('button', { name, exact: true }).boundingBox();
      return { left: box?.x ?? 0, right: (box?.x ?? 0) + (box?.width ?? 0) };
    };
    expect((await edges('Cancel')).right).toBeLessThan((await edges('Save')).left);
    const hasKeyboard = () => dialog.evaluate((one) => one.matches(':has(:focus)'));
    for (const key of [...Array(8).fill('Tab'), ...Array(8).fill('Shift+Tab')]) {
      expect(await hasKeyboard()).toBe(true);
      await page.keyboard.press(key);
    }
    await page.keyboard.press('Escape');
    await dialog.waitFor({ state: 'detached' });
    expect(await opener.evaluate((one) => one.matches(':focus'))).toBe(true);
    await opener.click();
    await dialog.getByLabel('Value').fill('ana');
    const from = fixture.tls.vault.audit.length;
    // Faster than the page can be redrawn.
    await dialog.getByRole('button', { name: 'Save' }).evaluate((one: { click(): void }) => {
      one.click();
      one.click();
    });
    await page.getByRole('button', { name: 'Edit tags' }).waitFor();
    expect(recorded(from).filter((one) => one === 'kv.patchMetadata')).toHaveLength(1);
    await page.getByRole('button', { name: 'Versions' }).click();
    await page.getByRole('button', { name: 'Delete version 1' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Delete', exact: true }).click();
    await page.getByRole('button', { name: 'Undo' }).click();
    await page.getByRole('button', { name: 'Show a', exact: true }).waitFor();
    await root.move('/ui/edit/secret/asked');
    await page.getByRole('button', { name: 'Remove a' }).click();
    await page.getByRole('button', { name: 'Undo a' }).click();
    await page.getByText('No changes yet.').waitFor();
  });

  it('are created exactly from a .env file, and never overwrite an existing one', async () => {
    const { page } = root;
    const name = 'a%2Fb/c d?#';
    await root.move('/ui/new/secret/');
    await page.getByLabel('Path').fill('secret/team/db');
    await page.getByRole('button', { name: 'Paste a .env file' }).click();
    const lines = `# from staging\nexport USER=app # the service\nKEY="${PEM}"\nHASH='a#b$c'\nodd\n`;
    await page.getByLabel('Lines of the form NAME=VALUE').fill(lines);
    await page.getByText('Line 9 is not of the form NAME=VALUE').waitFor();
    expect(await root.faults()).toEqual([]);
    await page.getByRole('button', { name: 'Import 3 fields' }).click();
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText('A secret already exists at this path').waitFor();
    await page.getByLabel('Path').fill(`secret/${name}`);
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText('Version 1, written').waitFor();
    expect(JSON.parse(await stored(name))).toEqual({ USER: 'app', KEY: PEM, HASH: 'a#b$c' });
    // Unusual names survive a reload, and are listed in their folder.
    await page.reload();
    await page.getByRole('heading', { name: 'c d?#' }).waitFor();
    await page.getByRole('link', { name: 'a%2Fb' }).click();
    await page.getByRole('link', { name: 'c d?#' }).waitFor();
  });

  it('may have HTML in their names and values, which stays text on every page', async () => {
    const { page } = root;
    await put(`odd/${EVIL}`, JSON.stringify({ [EVIL]: EVIL }));
    const customMetadata = { entries: { owner: EVIL } };
    await call('kv.putMetadata', { mount: 'secret', path: `odd/${EVIL}`, customMetadata });
    await root.move('/ui/?q=onerror');
    await page.getByRole('link', { name: EVIL }).click();
    await page.getByRole('button', { name: 'Show all values' }).click();
    await expect.poll(() => page.getByText(EVIL, { exact: true }).count()).toBe(4);
    for (const title of ['Versions', 'Recent requests', 'Programs', 'Rotation'])
      await page.getByRole('button', { name: title }).click();
    await page.getByRole('link', { name: 'Set up rotation' }).waitFor();
    await page.getByRole('link', { name: 'Edit' }).click();
    await page.getByLabel(`Value of ${EVIL}`).fill(`${EVIL}!`);
    await page.getByLabel('Show changed values').check();
    await page.getByText(`${EVIL}!`, { exact: true }).last().waitFor();
    expect(await page.locator('img').count()).toBe(0);
    await root.goTo('Secrets');
    await page.getByRole('button', { name: 'Leave without saving' }).click();
  });

  it('in a large folder are loaded by hundreds', async () => {
    const { page } = root;
    for (let at = 0; at < 250; at++) await put(`many/s${1000 + at}`, '{}');
    await root.move('/ui/folder/secret/');
    await page.getByRole('link', { name: 'many/' }).click();
    const rows = page.locator('tbody tr');
    await expect.poll(() => rows.count()).toBe(100);
    await page.getByRole('button', { name: 'Show 100 more' }).click();
    await expect.poll(() => rows.count()).toBe(200);
    await page.getByRole('button', { name: 'Show 100 more' }).click();
    await expect.poll(() => rows.count()).toBe(250);
    expect(await rows.last().textContent()).toContain('s1249');
  });

  it('are reachable for users who may read them but not list the folder', async () => {
    const token = await fixture.tls.vault.tokenWith(
      'path "secret/data/team/db" { capabilities = ["read"] }',
    );
    const reader = await fixture.visitor(token, { width: 400 });
    await reader.open('/ui/folder/secret/team/');
    await reader.page.getByRole('link', { name: 'db' }).click();
    await reader.page.getByRole('button', { name: 'Show all values' }).click();
    await reader.page.getByText('canary-one').waitFor();
    expect(await reader.page.getByRole('link', { name: 'Edit' }).count()).toBe(0);
    expect(reader.complaints).toEqual([]);
    await reader.context.close();
  });

  it('can be written by users who may not read them, and show them nothing afterwards', async () => {
    await put('inbox', '{"old":"canary-two"}');
    const token = await fixture.tls.vault.tokenWith(
      'path "secret/data/inbox" { capabilities = ["update"] }',
    );
    const writer = await fixture.visitor(token);
    const { page } = writer;
    await writer.open('/ui/edit/secret/inbox');
    await page.getByText('Saving replaces all of its fields').waitFor();
    await page.getByLabel('Name of new field').fill('note');
    await page.getByLabel('Value of note').fill('canary-three');
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText('You do not have permission to read the values of this secret').waitFor();
    expect(await page.content()).not.toContain('canary');
    expect(JSON.parse(await stored('inbox'))).toEqual({ note: 'canary-three' });
    expect(writer.complaints).toEqual([]);
    await writer.context.close();
  });

  it('are deleted, restored and destroyed in plain words', async () => {
    const { page } = root;
    await put('old', '{"a":"1"}');
    await put('old', '{"a":"2"}');
    await root.move('/ui/secret/secret/old');
    await page.getByRole('button', { name: 'Versions' }).click();
    await page.getByRole('button', { name: 'Compare version 1' }).click();
    await page.getByRole('dialog').getByText('Changed', { exact: true }).waitFor();
    await page.keyboard.press('Escape');
    await page.getByRole('button', { name: 'Delete version 2' }).click();
    await page.getByText('It can be restored later').waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Delete', exact: true }).click();
    await page.getByText('This version is deleted').waitFor();
    await page.getByRole('button', { name: 'Restore version 2' }).click();
    await page.getByRole('button', { name: 'Show a', exact: true }).waitFor();
    await page.getByRole('button', { name: 'Destroy version 1' }).click();
    await page.getByRole('button', { name: 'Destroy permanently' }).click();
    await page.getByRole('cell', { name: 'Destroyed' }).waitFor();
    expect(JSON.parse(await stored('old'))).toEqual({ a: '2' });
  });

  it('are shared once with anybody who has the link, even without a login', async () => {
    const { page } = root;
    await root.move('/ui/secret/secret/team/db');
    await page.getByRole('button', { name: 'Share once' }).click();
    await page.getByRole('button', { name: 'Copy link' }).click();
    await page.getByText('The link was copied').waitFor();
    const link = await root.clipboard();
    const colleague = await fixture.visitor();
    const openIt = async () => {
      await colleague.page.goto('about:blank');
      await colleague.open(link.slice(fixture.origin.length));
      await colleague.page.getByRole('button', { name: 'Open', exact: true }).click();
    };
    await openIt();
    await colleague.page.getByRole('button', { name: 'Show password' }).click();
    await colleague.page.getByText('canary-one').waitFor();
    // The key has left the address, so that it isn't in the history.
    expect(link).toMatch(/\/ui\/open#.{20}/);
    expect(colleague.page.url()).toBe(`${fixture.origin}/ui/open`);
    await openIt();
    expect(await colleague.page.getByRole('alert').textContent()).not.toContain('canary');
    expect(colleague.complaints).toEqual([]);
    await colleague.context.close();
  });

  it('are shown accessibly, in light and in dark, wide and narrow', async () => {
    const narrow = await fixture.visitor(fixture.tls.vault.rootToken, { width: 400, isDark: true });
    for (const visitor of [root, narrow]) await visitor.open('/ui/');
    /** Each page, with the text that shows when it is complete. */
    const pages = [
      ['', 'heading', 'secret/'],
      ['?q=db', 'link', 'secret/team/db'],
      ['folder/secret/team/', 'link', 'db'],
      ['secret/secret/team/db', 'button', 'Show password'],
      ['edit/secret/team/db', 'textbox', 'Value of host'],
      ['new/secret/', 'textbox', 'Path'],
      ['open', 'textbox', 'One-time key'],
    ] as const;
    for (const [page, role, name] of pages)
      for (const visitor of page.startsWith('secret/') ? [root, narrow] : [narrow]) {
        await visitor.move(`/ui/${page}`);
        await visitor.page.getByRole(role, { name }).first().waitFor();
        const isWider =
          'document.documentElement.scrollWidth > document.documentElement.clientWidth';
        const shown = {
          faults: await visitor.faults(),
          isWider: await visitor.page.evaluate(isWider),
        };
        expect({ page, ...shown }).toEqual({ page, faults: [], isWider: false });
      }
    await narrow.move('/ui/new/secret/');
    await narrow.page.getByRole('button', { name: 'Paste a .env file' }).click();
    const dialog = narrow.page.getByRole('dialog');
    await dialog.getByRole('textbox').fill(`${'A_LONG_NAME_'.repeat(9)}=1`);
    await dialog.getByText('1 character, new').waitFor();
    const isWider = (one: { scrollWidth: number; clientWidth: number }) =>
      one.scrollWidth > one.clientWidth;
    expect(await dialog.evaluate(isWider)).toBe(false);
    expect(narrow.complaints).toEqual([]);
    await narrow.context.close();
  });

  // Last, because the node stays a follower.
  it('can be changed through a follower', async () => {
    const { page } = root;
    fixture.tls.follow();
    await root.move('/ui/edit/secret/team/db');
    await page.getByLabel('Value of host').fill('db2.example');
    await page.getByRole('button', { name: 'Save as version 2' }).click();
    await page.getByText('Version 2, written').waitFor();
    expect(JSON.parse(await stored('team/db'))).toMatchObject({ host: 'db2.example' });
  });
});
