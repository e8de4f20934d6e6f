import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import {
  appendFileSync,
  cpSync,
  globSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { chromiumPath } from '../harness/chromium.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const SCRIPT = resolve('scripts/site/main.ts');
const PHONE = { viewport: { width: 400, height: 800 } };
/** Text that Vue or VitePress would interpret, but a git host shows as it is. */
const LITERAL = 'Write {{ 1 + 1 }} to <name> :) or {.mount}';
const ADDITION = `
<!-- a comment

with a paragraph -->

${LITERAL}

\`{{ .Data }}\` is in [a file](../../package.json), beside [a folder](../../.ci/).
`;

/** A checkout with its own `docs/` and `site/`, and with `text` at the end of `docs/reference/cli.md`. */
function checkoutIn(folder: string, text: string): string {
  const filter = (path: string) => !/^site\/(node_modules|dist|pages)$/.test(path);
  for (const name of readdirSync('.')) {
    if (name === 'docs' || name === 'site')
      cpSync(name, join(folder, name), { recursive: true, filter });
    else if (name !== 'node_modules') symlinkSync(resolve(name), join(folder, name));
  }
  appendFileSync(join(folder, 'docs/reference/cli.md'), text);
  return folder;
}

it('a link to a missing page, heading or file fails the build', () => {
  const links = ['missing.md', 'cli.md#missing', '../../deploy/missing.yaml'];
  const cwd = checkoutIn(temporaryFolder(), links.map((link) => `\n[a](${link})\n`).join(''));
  const { status, stderr } = spawnSync(process.execPath, [SCRIPT, '--build'], { cwd });
  expect(String(stderr).trim().split('\n')).toEqual(
    links.map((link) => `docs/reference/cli.md: a link leads nowhere: ${link}`),
  );
  expect(status).toBe(1);
});

describe.runIf(chromiumPath !== undefined)('the documentation site', () => {
  let folder: string;
  let server: ChildProcess;
  let browser: Browser;
  let origin: string;

  beforeAll(async () => {
    folder = checkoutIn(realpathSync(mkdtempSync(join(tmpdir(), 'strongroom-site-'))), ADDITION);
    server = spawn(process.execPath, [SCRIPT, '--port', '0'], { cwd: folder });
    origin = await new Promise((found, failed) => {
      let output = '';
      server.stderr?.on('data', (text) => (output += text));
      server.stdout?.on('data', (text) => {
        output += text;
        const [, address] = /The site is at (http:\/\/127\.0\.0\.1:\d+)\. /.exec(output) ?? [];
        if (address !== undefined) found(address);
      });
      server.once('close', () => failed(new Error(output)));
    });
    browser = await chromium.launch({
      executablePath: chromiumPath ?? '',
      args: ['--no-sandbox', '--disable-gpu', '--disable-dev-shm-usage'],
    });
  });

  afterAll(async () => {
    server?.kill();
    await browser?.close();
    rmSync(folder, { recursive: true });
  });

  // `npm run check` cannot do this, because only `npm run docs` installs the site's packages.
  it('has no type errors', () => {
    const tsc = resolve('node_modules/.bin/tsc');
    // The checkout lacks our packages, which have Node's types.
    symlinkSync(resolve('node_modules'), join(folder, 'node_modules'));
    const { status, stdout } = spawnSync(tsc, ['-p', 'site'], { cwd: folder, encoding: 'utf8' });
    expect({ status, stdout }).toEqual({ status: 0, stdout: '' });
  });

  /** Opens a page. The test fails if it logs an error or requests anything from another host. */
  async function open(path: string, options: BrowserContextOptions = {}): Promise<Page> {
    const page = await browser.newPage(options);
    page.setDefaultTimeout(180_000);
    const problems: string[] = [];
    await page.route(
      (url) => url.origin !== origin,
      (route) => {
        problems.push(`request for ${route.request().url()}`);
        return route.abort();
      },
    );
    page.on('pageerror', (error) => problems.push(String(error)));
    page.on('console', (message) => {
      if (message.type() === 'error') problems.push(message.text());
    });
    onTestFinished(async () => {
      await page.close();
      expect(problems).toEqual([]);
    });
    await page.goto(`${origin}${path}`);
    // Buttons work only once Vue has taken over the page.
    if (options.javaScriptEnabled !== false)
      await page.waitForFunction('document.querySelector("#app").__vue_app__');
    return page;
  }

  const addressOf = (file: string) => `/${file.replace(/\.md$/, '.html')}`;
  const linksIn = (page: Page, selector: string) =>
    page.evaluate<string[]>(
      `[...document.querySelectorAll('${selector}')].map((a) => a.pathname + a.hash)`,
    );
  const overflowOf = (page: Page) =>
    page.evaluate<number>('document.documentElement.scrollWidth - innerWidth');

  it('the front page has the reasons of the README on its first screen', async () => {
    const page = await open('/', { viewport: { width: 1280, height: 800 } });
    const reasons = await page.locator('.reasons li > strong:first-child').allTextContents();
    expect(reasons.length).toBeGreaterThan(2);
    for (const reason of reasons) expect(readFileSync('README.md', 'utf8')).toContain(reason);
    const { y = Number.NaN, height = 0 } = (await page.locator('.reasons').boundingBox()) ?? {};
    expect(y + height).toBeLessThan(800);
  });

  it('the menu has four parts, and a guide is two clicks from the front page', async () => {
    const page = await open('/');
    const parts = page.locator('.VPNavBarMenu a');
    expect(await parts.allTextContents()).toEqual([
      'Getting started',
      'Guides',
      'Concepts',
      'Reference',
    ]);
    await parts.nth(1).click();
    await page.locator('.overview main a[href$="/backups.html"]').click();
    await page
      .locator('.VPSidebar .is-active a[href="/docs/guides/operations/backups.html"]')
      .waitFor();
    expect(await page.locator('.VPNavBarMenu a.active').textContent()).toBe('Guides');
  });

  it('every page of the manual is in the sidebar', async () => {
    const manual = globSync('{docs,deploy}/**/*.md').filter((file) => file !== 'docs/README.md');
    const listed = await linksIn(await open('/docs/reference/cli.html'), '.VPSidebar a');
    expect(manual.map(addressOf).filter((address) => !listed.includes(address))).toEqual([]);
  });

  it('every operation is on a page in the sidebar of the API reference', async () => {
    const listed = await linksIn(
      await open('/docs/reference/api-reference/kv.html'),
      '.VPSidebar a',
    );
    const html = listed.map((path) => readFileSync(join(folder, 'site/dist', path))).join();
    const shown = new Set(html.match(/(?<=<h2 [^>]+>)[\w.]+/g));
    const operations = Object.keys(JSON.parse(readFileSync('proto/repeats.json', 'utf8')));
    expect(operations.length).toBeGreaterThan(500);
    expect(operations.filter((name) => !shown.has(name))).toEqual([]);
  });

  it.each([
    [
      'how do I restore a backup',
      /^\/docs\/guides\/problems\/gone-or-wrong\.html#restore-a-backup$/,
    ],
    ['revoke token', /^\/docs\/(?!reference\/api-reference)/],
    ['token.revoke', /^\/docs\/reference\/api-reference\/token\.html#tokenrevoke$/],
    ['kv.deleteVersions', /^\/docs\/reference\/api-reference\/kv\.html#kvdeleteversions$/],
  ])('a search for "%s" leads to %s', async (words, address) => {
    const page = await open('/');
    await page.getByRole('button', { name: 'Search' }).click();
    await page.locator('#localsearch-input').fill(words);
    await page.locator('a.result').first().click();
    await expect.poll(() => page.url().slice(origin.length)).toMatch(address);
  });

  it('braces and angle brackets are text, comments are hidden, and linked files are shown', async () => {
    const page = await open('/docs/reference/cli.html');
    const text = await page.locator('main').innerText();
    expect(text).toContain(LITERAL);
    expect(text).toContain('{{ .Data }}');
    expect(text).not.toContain('with a paragraph');
    await page.getByRole('link', { name: 'a file', exact: true }).last().click();
    await expect.poll(() => page.locator('main').innerText()).toContain('"name": "strongroom"');
  });

  it('every page fits a phone, and every link has its target', async () => {
    const page = await open('/', { ...PHONE, javaScriptEnabled: false });
    const [targets, links] = [new Set<string>(), new Set<string>()];
    const tooWide: string[] = [];
    for (const file of globSync('**/*.html', { cwd: join(folder, 'site/dist') })) {
      await page.goto(`${origin}/${file}`);
      if ((await overflowOf(page)) > 0) tooWide.push(file);
      const ids = await page.evaluate<string[]>(
        '[...document.querySelectorAll("[id]")].map(({ id }) => "#" + encodeURI(id))',
      );
      for (const id of ['', ...ids]) targets.add(`/${file}${id}`);
      for (const link of await linksIn(page, 'main a[href]:not([target])')) links.add(link);
    }
    expect(tooWide).toEqual([]);
    expect(links.size).toBeGreaterThan(1000);
    expect([...links].filter((link) => !targets.has(link))).toEqual([]);
  });

  it.each(globSync('docs/**/*.md').filter((file) => diagramsIn(file) > 0))(
    'the diagrams of %s are drawn on a phone, and follow the theme',
    async (file) => {
      const page = await open(addressOf(file), PHONE);
      await expect.poll(() => page.locator('.diagram > svg').count()).toBe(diagramsIn(file));
      expect(await overflowOf(page)).toBe(0);
      const fill = () =>
        page.evaluate('getComputedStyle(document.querySelector(".diagram svg")).fill');
      const light = await fill();
      await page.emulateMedia({ colorScheme: 'dark' });
      await expect.poll(fill).not.toBe(light);
    },
  );
});

function diagramsIn(file: string): number {
  return readFileSync(file, 'utf8').match(/^```mermaid$/gm)?.length ?? 0;
}
