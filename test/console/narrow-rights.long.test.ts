import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { chromiumPath } from '../harness/chromium.ts';
import { type ConsoleFixture, startConsole, timeout } from './browser.ts';

/** The first example of the manual. */
const manual = readFileSync(
  new URL('../../docs/guides/access/policies.md', import.meta.url),
  'utf8',
);
const [, TEAM = ''] = /```hcl\n([^`]+)```/.exec(manual) ?? [];

let fixture: ConsoleFixture;

describe.skipIf(chromiumPath === undefined)(
  'the console of somebody with one folder',
  { timeout },
  () => {
    beforeAll(async () => {
      fixture = await startConsole();
      const { ask, vault } = fixture.tls;
      vault.clock.nowMs = Date.now();
      for (const path of ['team/db', 'team/api/stripe', 'ops/root'])
        await ask(`POST secret/data/${path}`, { data: { password: 'canary' } });
    });
    afterAll(() => fixture?.[Symbol.asyncDispose]());

    it('shows their folder at once, and only what they may do', async () => {
      const { ask, vault } = fixture.tls;
      const policies = 'path "sys/policies/acl/*" { capabilities = ["create", "update"] }';
      await ask('POST sys/policies/acl/managers', { policy: policies });
      await ask('POST identity/group', { name: 'security', policies: ['managers'] });
      const visitor = await fixture.visitor(await vault.tokenWith(TEAM), { width: 400 });
      const { page } = visitor;
      await visitor.open('/ui/');
      await page.getByRole('link', { name: 'secret/team/' }).click();
      await page.getByRole('link', { name: 'api/' }).click();
      await page.getByRole('link', { name: 'stripe' }).click();
      await page.getByRole('button', { name: 'Show password' }).waitFor();
      expect(await page.getByRole('link', { name: 'Edit' }).count()).toBe(0);
      await visitor.move('/ui/folder/secret/');
      await page.getByRole('link', { name: 'team/' }).waitFor();
      expect(await page.getByText('ops').count()).toBe(0);
      // This policy only lets people write to "database" in the folders of the team.
      await page.getByRole('link', { name: 'New secret' }).click();
      await page.getByLabel('Path').fill('secret/team/notes');
      await page.getByText('Somebody in security can grant access').waitFor();
      expect(await visitor.faults()).toEqual([]);
      await page.getByLabel('Path').fill('secret/team/api/database');
      await page.getByText('You do not have permission to create').waitFor({ state: 'detached' });
      await page.getByLabel('Name of new field').fill('user');
      await page.getByLabel('Value of user').fill('shop');
      await page.getByRole('button', { name: 'Save' }).click();
      await page.getByText('Version 1, written').waitFor();
      expect(visitor.complaints).toEqual([]);
      await visitor.context.close();
    });
  },
);
