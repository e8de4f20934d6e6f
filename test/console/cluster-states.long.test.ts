import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Result } from '../../src/api/doctor/index.ts';
import { chromiumPath } from '../harness/chromium.ts';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { startBrowser, visit } from './browser.ts';
import { downloaded } from './downloaded.ts';

const timeout = 180_000;

let cluster: TestCluster;
let browser: Browser;

async function open(address: string, token: string | undefined) {
  const origin = `https://${cluster.node(2).ready.apiAddress.replace('127.0.0.1', 'localhost')}`;
  const visitor = await visit(browser, { origin, token });
  const { page } = visitor;
  page.setDefaultTimeout(60_000);
  await visitor.open(address);
  return {
    page,
    press: (name: string) => page.getByRole('button', { name, exact: true }).first().click(),
    see: (text: string) => page.getByText(text).first().waitFor(),
    lose: (text: string) => page.getByText(text).first().waitFor({ state: 'detached' }),
    /** Sends a request as the page's script would, and returns its status. */
    post: (
      path: string,
      headers: object = { 'x-strongroom-console': '1', 'content-type': 'application/json' },
    ) =>
      page.evaluate(
        `fetch('/ui/api/${path}', ${JSON.stringify({ method: 'POST', headers })}).then((it) => it.status)`,
      ),
    async inspect(name: string) {
      const folder = process.env['SCREENSHOTS'];
      if (folder !== undefined) await page.screenshot({ path: `${folder}/cluster-${name}.png` });
      expect([...(await visitor.faults()), ...visitor.complaints]).toEqual([]);
    },
    [Symbol.asyncDispose]: () => visitor.context.close(),
  };
}

describe.skipIf(chromiumPath === undefined)(
  'the console of three nodes with workers',
  { timeout },
  () => {
    beforeAll(async () => {
      const environment = { STRONGROOM_TEST_THROUGH_WORKER: '1' };
      cluster = await TestCluster.start({ voters: 3, voterRegions: ['a', 'a', 'b'], environment });
      await cluster.untilWorkersServe();
      browser = await startBrowser();
    }, timeout);
    afterAll(async () => {
      await browser?.close();
      await cluster?.[Symbol.asyncDispose]();
    });

    it('tells a browser without TLS to use it', async () => {
      const page = await browser.newPage();
      await page.goto(`http://${cluster.node(2).ready.apiAddress}/ui/`);
      expect(await page.innerText('body')).toContain('Use https://');
    });

    it('shows the findings of the command doctor', async () => {
      const doctor = async (): Promise<Result[]> =>
        JSON.parse((await strongroom(cluster, ['doctor', '--format=json'])).out).checks;
      // A node that has just started doesn't know all names yet.
      await expect
        .poll(async () => (await doctor()).map(({ result }) => result))
        .not.toContain('unknown');
      const checks = await doctor();
      await using root = await open('/ui/', cluster.rootToken);
      await root.see('The seal has no HSM');
      await root.inspect('home');
      await root.page.getByRole('link', { name: 'Run all checks' }).click();
      for (const { found, mend } of checks.flatMap(({ troubles }) => troubles))
        await root.see(`${found}.Fix: ${mend}`);
      const titles = await root.page.locator('.checks h2').allTextContents();
      expect(titles.sort()).toEqual(checks.map(({ title }) => title).sort());
      await root.inspect('doctor');
    });

    it('gives findings and snapshots only with the rights of the API, and records the download', async () => {
      const client = await cluster.client();
      const { token } = await client.call('token.create', { policies: ['default'] });
      await using user = await open('/ui/doctor', token);
      await user.see('Not checked: root tokens');
      await user.see('Not checked: TLS for clients');
      await user.inspect('doctor-refused');
      expect(await user.post('snapshot')).toBe(403);
      await using nobody = await open('/ui/', undefined);
      expect([await nobody.post('snapshot'), await nobody.post('doctor')]).toEqual([401, 401]);
      await using root = await open('/ui/backups', cluster.rootToken);
      expect(await root.post('snapshot', {})).toBe(403);
      await root.see('No backups yet');
      await root.inspect('backups');
      await downloaded(root.page, () => root.press('Download a snapshot'));
      const search = async () =>
        (await client.call('audit.search', { everywhere: true, only: 'reads' })).records;
      await expect
        .poll(search)
        .toContainEqual(expect.objectContaining({ operation: 'cluster.saveSnapshot' }));
    });

    it('seals, says so on open pages, and lifts the seal', async () => {
      await using nodes = await open('/ui/nodes', cluster.rootToken);
      await using idle = await open('/ui/share', cluster.rootToken);
      await using root = await open('/ui/seal', cluster.rootToken);
      await nodes.see('Serves reads and writes');
      await root.press('Seal the cluster');
      await root.inspect('seal');
      await root.press('Seal all nodes');
      for (const { see } of [root, nodes, idle]) await see('This node is sealed');
      await nodes.lose('Serves reads and writes');
      expect(await idle.page.innerText('main')).not.toContain('network connection');
      await nodes.inspect('nodes-sealed');
      await root.inspect('sealed');
      await root.page.reload();
      await root.press('Unseal');
      await root.press('Lift the seal');
      await root.see('Seal the cluster');
      await nodes.see('Serves reads and writes');
      await idle.lose('This node is sealed');
      await cluster.untilSettled();
    });

    it('takes key shares without a login', async () => {
      const client = await cluster.client();
      const { shares } = await client.call('seal.addSlot', {
        name: 'glass',
        kind: 'shamir',
        shares: 3,
        threshold: 2,
      });
      await client.call('seal.seal', {});
      await using custodian = await open('/ui/', undefined);
      const { page, press, see } = custodian;
      const submit = async (share = '') => {
        await page.getByLabel('Key share').fill(share);
        await press('Submit share');
      };
      await see('no other one is available');
      await custodian.inspect('closed');
      await press('Unseal');
      await submit('no share');
      await page.getByRole('alert').waitFor();
      await submit(shares[0]);
      await see('1 of 2 key shares');
      expect(await page.getByLabel('Key share').inputValue()).toBe('');
      await custodian.inspect('unseal');
      await submit(shares[2]);
      await see('Log in to Strongroom');
      await cluster.untilSettled();
    });

    it('says on open pages that the majority is lost, and recovers with it', async () => {
      await using nodes = await open('/ui/nodes', cluster.rootToken);
      await using idle = await open('/ui/share', cluster.rootToken);
      await nodes.see('Serves reads and writes');
      await Promise.all([1, 3].map((node) => cluster.node(node).stop('SIGKILL')));
      await idle.see('a majority of the voters is down');
      await nodes.lose('Serves reads and writes');
      expect(await idle.page.innerText('main')).not.toContain('network connection');
      await nodes.inspect('no-majority');
      await idle.page.reload();
      await idle.see('a majority of the voters is down');
      await idle.inspect('no-majority-reloaded');
      await cluster.node(1).start();
      await idle.see('Create link');
      await nodes.see('Serves reads and writes');
    });
  },
);
