/** The dialogs that interrupt a journey. Playwright runs their handlers while a step waits for the page. */
import type { Locator, Page } from 'playwright-core';
import { expect } from 'vitest';
import { allOperations } from '../../../src/server/plugins.ts';
import { type Account, APPROVERS, addUser, policyOf, type Site } from './site.ts';

export async function logIn(form: Locator, account: Account): Promise<void> {
  const code = await account.code();
  await form.getByLabel('Name', { exact: true }).fill(account.name);
  await form.getByLabel('Password').fill(account.password);
  await form.getByLabel('Password').press('Enter');
  if (code === undefined) return;
  await form.getByLabel('One-time code').fill(code);
  await form.getByLabel('One-time code').press('Enter');
}

/** Requests each approval that the console asks for, has a colleague grant it, and applies it. */
export async function approveRequests(
  page: Page,
  site: Site,
  onApplied: () => void,
): Promise<void> {
  const approver = await addUser(site, 'quinn', policyOf({ 'sys/control-group/*': 'update' }));
  await site.api('POST identity/group', {
    name: APPROVERS,
    member_entity_ids: [approver.entityId],
  });
  const token = await approver.token();
  const dialog = page.getByRole('dialog', { name: /^(?:Request approval|Approval requested)$/ });
  const approve = async () => {
    await dialog.getByLabel('Reason').fill('A journey');
    const [response] = await Promise.all([
      page.waitForResponse('**/call/approval.ask'),
      dialog.getByRole('button', { name: 'Send request' }).click(),
    ]);
    const { accessor } = await response.json();
    await site.api('POST sys/control-group/authorize', { accessor }, token);
    await dialog.getByRole('button', { name: 'Apply' }).click();
    await page.getByRole('dialog', { name: 'Approval requested' }).waitFor({ state: 'detached' });
    onApplied();
  };
  // The dialog of the next write may open at once.
  await page.addLocatorHandler(dialog.getByLabel('Reason'), approve, { noWaitAfter: true });
}

/** Holds one request back until the session's token has expired, and logs in again when the console asks for it. */
export async function expireHalfway(
  page: Page,
  { api }: Site,
  { me, before }: { readonly me: Account; readonly before: string | undefined },
  onLogin: () => void,
): Promise<void> {
  const operations = allOperations();
  const isHalfway = ({ pathname }: URL) => {
    const name = pathname.replace(/^\/ui\/api\/(?:call\/)?/, '');
    if (before !== undefined) return name === before;
    const operation = operations.get(name);
    return operation?.effect === 'write' && operation.capability !== 'none';
  };
  const expire = async () => {
    const cookies = await page.context().cookies();
    const session = cookies.find(({ name }) => name === 'strongroom-session');
    const token = new URLSearchParams(session?.value).get('token') ?? '';
    await api('POST auth/token/renew', { token, increment: '1s' });
    await expect
      .poll(() => api('POST auth/token/lookup', { token }).catch(() => 'expired'))
      .toBe('expired');
  };
  let expired: Promise<void> | undefined;
  await page.route(isHalfway, async (route) => {
    expired ??= expire();
    await expired;
    await route.continue();
  });
  const dialog = page.getByRole('dialog', { name: 'Log in again' });
  const logInAgain = async () => {
    await logIn(dialog, me);
    await dialog.waitFor({ state: 'detached' });
    onLogin();
  };
  await page.addLocatorHandler(dialog, logInAgain, { times: 1 });
}
