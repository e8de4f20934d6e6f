import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { utf8Bytes } from '../../src/lib/index.ts';
import {
  databaseEngine,
  pkiEngine,
  sshEngine,
  transitEngine,
} from '../../src/plugins/engines/index.ts';
import { managedKeys, noHsms } from '../../src/vault/index.ts';
import { chromiumPath } from '../harness/chromium.ts';
import { type ConsoleFixture, startConsole, timeout, type Visitor } from './browser.ts';

/** Everything that the browser transfers, including the font and the responses of the API. */
const FIRST_PAGE_BYTES_MAX = 80_000;
/** Every page of the menu, and one of each kind that others link to. */
const addresses = `
  open inventory share copies copies/add/google databases certificates keys ssh services rotation approvals emergencies people
  people?show=teams people?show=programs people?show=policies add/person add/team add/program
  logins password second-factor nodes seal key-register backups leases doctor deleted audit load policy policy/default
  folder/secret folder/secret/team secret/secret/team/db edit/secret/team/db new/secret/team
  access/secret/team/db compare/secret/team
  settings engines namespaces settings/sys/mounts/secret settings/sys/mounts/?do=new settings/sys/tenants/profiles/?do=new`
  .trim()
  .split(/\s+/)
  .map((name) => `/ui/${name}`);

const looks = [
  { width: 1280, isDark: false },
  { width: 1280, isDark: true },
  { width: 400, isDark: true },
];

let fixture: ConsoleFixture;

/** Returns a function that waits until the page has all its answers, but for those that report changes. */
function answersOf({ page }: Visitor): () => Promise<void> {
  const open = new Set<object>();
  let isLeaving = false;
  page.on('request', (request) => {
    isLeaving ||= request.isNavigationRequest();
    if (!/watch/i.test(request.url())) open.add(request);
  });
  page.on('requestfinished', (request) => void open.delete(request));
  page.on('requestfailed', (request) => void open.delete(request));
  // The browser may never report the end of a request whose page it has left.
  page.on('framenavigated', () => {
    if (isLeaving) open.clear();
    isLeaving = false;
  });
  return async () => {
    await expect.poll(() => open.size).toBe(0);
    // The last answer is drawn in the next frame.
    await page.evaluate(
      'new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))',
    );
  };
}

describe.skipIf(chromiumPath === undefined)('every page of the console', { timeout }, () => {
  beforeAll(async () => {
    const keys = managedKeys(noHsms);
    const engines = [databaseEngine(), pkiEngine(keys), sshEngine(keys), transitEngine(keys)];
    fixture = await startConsole(engines);
    const { vault } = fixture.tls;
    vault.clock.nowMs = Date.now();
    const long = 'a-service-with-a-name-that-is-longer-than-any-screen-of-a-phone-can-be';
    for (const name of ['db', 'mail', long, ...Array.from({ length: 30 }, (_, at) => `app-${at}`)])
      await vault.call('kv.put', {
        mount: 'secret',
        path: `team/${name}`,
        data: utf8Bytes(JSON.stringify({ user: 'app', password: 'x'.repeat(200) })),
      });
    const { id } = await vault.call('identity.putEntityByName', { name: 'ana' });
    addresses.push(`/ui/person/${id}`);
  });
  afterAll(() => fixture?.[Symbol.asyncDispose]());

  it.each(looks)('has no faults at %o', { timeout: 240_000 }, async (look) => {
    const visitor = await fixture.visitor(fixture.tls.vault.rootToken, look);
    const found: string[] = [];
    const settled = answersOf(visitor);
    for (const address of ['/ui/', ...addresses]) {
      await visitor.open(address);
      await settled();
      const wide = await visitor.page.evaluate<number>(
        'document.documentElement.scrollWidth - document.documentElement.clientWidth',
      );
      if (wide > 0) found.push(`${address} is ${wide} pixels too wide`);
      found.push(...(await visitor.faults()).map((fault) => `${address}: ${fault}`));
      const folder = process.env['SCREENSHOTS'];
      if (folder !== undefined)
        await visitor.page.screenshot({
          path: `${folder}/${address.replace(/\W+/g, '-')}-${look.width}-${look.isDark ? 'dark' : 'light'}.png`,
        });
    }
    expect([...found, ...visitor.complaints]).toEqual([]);
  });

  it.each(['login', 'home page'])('begins after 80 KB at most, with the %s', async (first) => {
    const visitor = await fixture.visitor(
      first === 'login' ? undefined : fixture.tls.vault.rootToken,
    );
    const settled = answersOf(visitor);
    await visitor.open('/ui/');
    if (first !== 'login') await visitor.page.getByText('First steps').waitFor();
    await settled();
    const bytes = await visitor.page.evaluate<number>(
      'performance.getEntries().reduce((sum, one) => sum + (one.transferSize ?? 0), 0)',
    );
    expect(
      await visitor.page.evaluate("document.fonts.load('1em Geist').then((all) => all.length)"),
    ).toBe(1);
    expect(bytes).toBeGreaterThan(0);
    expect(bytes).toBeLessThan(FIRST_PAGE_BYTES_MAX);
  });
});
