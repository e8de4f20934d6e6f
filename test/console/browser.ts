import { mkdtempSync, rmSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import {
  type Browser,
  type BrowserContext,
  chromium,
  type Locator,
  type Page,
} from 'playwright-core';
import { userpass } from '../../src/plugins/auth/index.ts';
import type { Plugin } from '../../src/vault/index.ts';
import { chromiumPath } from '../harness/chromium.ts';
import { startTlsVault, type TlsVault } from '../harness/tls-vault.ts';

/** The time limit of a wait. It is long, because other tests use the machine, too. */
const PATIENCE_MS = 20_000;
export const timeout = 3 * PATIENCE_MS;

export interface ConsoleFixture extends AsyncDisposable {
  readonly tls: TlsVault;
  /** The console's origin, without a "/" at its end. */
  readonly origin: string;
  /**
   * A separate browser session with its own cookies.
   * @param token logs the visitor in.
   */
  visitor(
    token?: string,
    options?: { readonly width?: number; readonly isDark?: boolean },
  ): Promise<Visitor>;
}

export interface Visitor {
  readonly page: Page;
  readonly context: BrowserContext;
  /** Opens an address below "/ui/", and waits until its page is loaded. */
  open(address: string): Promise<void>;
  /** Navigates within the console, like the browser's own buttons: nothing is loaded again. */
  move(address: string): Promise<void>;
  /** Clicks the menu's entry, and then the tab, that lead to the page with this title. */
  goTo(title: string): Promise<void>;
  /** Errors in the browser's console, and violations of its security policy. There should be none. */
  readonly complaints: readonly string[];
  /** The content of the clipboard. The console itself may not read it. */
  clipboard(): Promise<string>;
  /** Problems that an accessibility checker finds on the current page. */
  faults(): Promise<readonly string[]>;
}

/** A vault with its console, built from the sources, and one browser for all visitors. */
export async function startConsole(
  plugins: readonly Plugin[] = [userpass()],
  options: Parameters<typeof startTlsVault>[1] = {},
): Promise<ConsoleFixture> {
  const folder = mkdtempSync(join(tmpdir(), 'strongroom-console-'));
  const script = new URL('../../scripts/build-console.mjs', import.meta.url).href;
  const { buildConsole } = (await import(script)) as {
    readonly buildConsole: (folder: string) => Promise<void>;
  };
  const [browser] = await Promise.all([startBrowser(), buildConsole(folder)]);
  const tls = await startTlsVault(plugins, {
    ...options,
    consoleFolder: pathToFileURL(`${folder}/`),
  });
  const origin = `https://localhost:${tls.address.split(':')[1]}`;
  return {
    tls,
    origin,
    visitor: (token, options) => visit(browser, { origin, token, ...options }),
    async [Symbol.asyncDispose]() {
      await browser.close();
      await tls[Symbol.asyncDispose]();
      rmSync(folder, { recursive: true });
    },
  };
}

interface Checked {
  readonly violations: readonly {
    readonly id: string;
    readonly nodes: readonly { readonly html: string }[];
  }[];
}

const checker = createRequire(import.meta.url).resolve('axe-core/axe.min.js');

export function startBrowser(): Promise<Browser> {
  return chromium.launch({
    executablePath: chromiumPath ?? '',
    args: ['--no-sandbox', '--disable-gpu', '--disable-dev-shm-usage'],
  });
}

/** Opens the console of the node at `origin`. */
export async function visit(
  browser: Browser,
  given: {
    readonly origin: string;
    readonly token: string | undefined;
    readonly width?: number;
    readonly isDark?: boolean;
  },
): Promise<Visitor> {
  const { origin, token, width = 1280, isDark = false } = given;
  const context = await browser.newContext({
    // The certificate's authority belongs to the test.
    ignoreHTTPSErrors: true,
    colorScheme: isDark ? 'dark' : 'light',
    viewport: { width, height: 800 },
    permissions: ['clipboard-read', 'clipboard-write'],
  });
  const complaints: string[] = [];
  await context.exposeBinding('complain', (_, text: string) => void complaints.push(text));
  await context.addInitScript(
    "addEventListener('securitypolicyviolation', (it) => complain(`${it.violatedDirective} ${it.blockedURI}`))",
  );
  const page = await context.newPage();
  page.setDefaultTimeout(PATIENCE_MS);
  page.on('pageerror', (error) => complaints.push(String(error)));
  page.on('console', (message) => {
    // The browser logs the status of a refusal as an error, but it is a normal answer.
    const isResponse = message.text().startsWith('Failed to load resource');
    if (message.type() === 'error' && !isResponse) complaints.push(message.text());
  });
  if (token !== undefined) {
    const value = new URLSearchParams({ by: 'token', in: '', token }).toString();
    const cookie = { name: '__Host-strongroom-session', value, path: '/', secure: true } as const;
    const { hostname: domain } = new URL(origin);
    await context.addCookies([{ ...cookie, domain, httpOnly: true, sameSite: 'Strict' }]);
  }
  return {
    page,
    context,
    complaints,
    async open(address) {
      await page.goto(`${origin}${address}`);
      await page.locator('h1').waitFor();
    },
    async move(address) {
      const go = `history.pushState(null, '', ${JSON.stringify(address)}); dispatchEvent(new PopStateEvent('popstate'))`;
      await page.evaluate(go);
    },
    goTo: (title) => goTo(page, title),
    async clipboard() {
      const other = await context.newPage();
      await other.goto(`${origin}/v1/sys/health`);
      const text = await other.evaluate<string>('navigator.clipboard.readText()');
      await other.close();
      return text;
    },
    async faults() {
      if ((await page.evaluate('typeof axe')) === 'undefined')
        await page.evaluate(await readFile(checker, 'utf8'));
      const { violations } = await page.evaluate<Checked>('axe.run()');
      return violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join()}`);
    },
  };
}

/** Types into a field and clicks a suggestion. The list for the previous text may have it, too, but is about to change. */
export async function choose(
  within: Page | Locator,
  field: string,
  typed: string,
  option: string | RegExp = typed,
): Promise<void> {
  await within.getByRole('combobox', { name: field }).fill(typed);
  const list = within.locator('[role="listbox"][aria-busy="false"]');
  await list.getByRole('option', { name: option }).first().click();
}

async function goTo(page: Page, title: string): Promise<void> {
  const listed = page.locator('#menu [hidden]').getByText(title, { exact: true });
  // The menu is complete once the vault has reported the user's permissions.
  const address = await listed.getAttribute('href');
  const button = page.getByRole('button', { name: 'Menu', exact: true });
  if (await button.isVisible()) await button.click();
  const entry = listed.locator('xpath=../../a');
  const isFirstTab = (await entry.getAttribute('href')) === address;
  await entry.click();
  if (!isFirstTab) await page.locator(`.tabs a[href="${address}"]`).click();
}
