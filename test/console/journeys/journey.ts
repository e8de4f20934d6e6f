/**
 * A journey is one task that a person does in the console. It runs twice, each time on a new node of the build, and
 * meets each condition in one of the runs. STRONGROOM_TEST_SEED draws which. STRONGROOM_TEST_CONDITIONS=mfa,expiry
 * runs only that combination, and SCREENSHOTS names a folder for pictures.
 */
import { crc32 } from 'node:zlib';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { SeededRandom } from '../../../src/lib/index.ts';
import { chromiumPath } from '../../harness/chromium.ts';
import { startBrowser, type Visitor, visit } from '../browser.ts';
import { approveRequests, expireHalfway, logIn } from './interruptions.ts';
import {
  type Account,
  addAccount,
  CONDITIONS,
  type Condition,
  type Rights,
  type Site,
  startSite,
} from './site.ts';

export interface Journey<Prepared, Result> {
  /** What the manual says that the task needs. Under `approvals`, each write that these rights allow needs one. */
  readonly rights: Rights;
  /** Further rights that never need approval, such as `update` for a preview or a search. */
  readonly lookups?: Rights;
  /** The conditions that don't apply, each with the reason. */
  readonly except?: Partial<Record<Condition, string>>;
  /** The conditions that every run needs. */
  readonly always?: readonly Condition[];
  /** The operation before which the token expires. Default: the first write. */
  readonly expiresBefore?: string;
  /** Runs before the person's account exists. The namespace has no engine yet, and `userpass/` as its auth method. */
  readonly setUp?: (site: Site) => Promise<Prepared>;
  /**
   * Begins on the first page, logged in. After each write, wait for what the page then shows: approvals and the new
   * login are handled during that wait.
   */
  readonly steps: (tour: Tour, prepared: Prepared) => Promise<Result>;
  /** Checks the outcome through the API. */
  readonly check: (site: Site, result: Result, prepared: Prepared) => Promise<void>;
}

/** A browser in the journey's namespace. */
export interface Guest extends Pick<Visitor, 'page' | 'context'> {
  readonly open: Visitor['open'];
  readonly goTo: Visitor['goTo'];
  readonly clipboard: Visitor['clipboard'];
  /** Clicks the button or link with exactly this name. */
  readonly press: (name: string | RegExp) => Promise<void>;
  /** Types into the field with exactly this label. */
  readonly fill: (label: string | RegExp, text: string) => Promise<void>;
  /** Waits until the page shows this text. */
  readonly see: (text: string | RegExp) => Promise<void>;
  /** Checks the page with axe-core, and takes a picture of it if they are wanted. */
  readonly inspect: (name: string) => Promise<void>;
}

export interface Tour extends Guest, Site {
  /** The account of the person who makes the journey. */
  readonly me: Account;
  /** Another browser, in which nobody is logged in. */
  readonly guest: () => Promise<Guest>;
}

const RUN_MS_MAX = 300_000;
/** One wait may include several approvals and a login. */
const WAIT_MS_MAX = 90_000;
const {
  STRONGROOM_TEST_SEED: seed = '1',
  STRONGROOM_TEST_CONDITIONS: chosen,
  SCREENSHOTS: pictures,
} = process.env;

export function journey<Prepared = void, Result = void>(
  name: string,
  declared: Journey<Prepared, Result>,
): void {
  describe.skipIf(chromiumPath === undefined)(`${name}`, () => {
    let browser: Browser;
    beforeAll(async () => {
      browser = await startBrowser();
    });
    afterAll(() => browser?.close());
    const { except = {}, always = [] } = declared;
    const applying = CONDITIONS.filter((one) => !(one in except) && !always.includes(one));
    for (const conditions of draw(name, applying).map((drawn) => [...always, ...drawn]))
      it(`with ${conditions.join(', ') || 'no condition'}`, { timeout: RUN_MS_MAX }, async () => {
        const site = await startSite(new Set(conditions));
        expect(await run(browser, site, declared)).toEqual([]);
      });
  });
}

/** Splits the conditions between two runs. The name is part of the seed, so a new journey changes no other's runs. */
function draw(name: string, conditions: readonly Condition[]): readonly (readonly Condition[])[] {
  if (chosen !== undefined) return [conditions.filter((one) => chosen.split(',').includes(one))];
  const random = new SeededRandom(crc32(`${seed} ${name}`));
  const first = conditions.filter(() => random.below(2) === 0);
  return [first, conditions.filter((one) => !first.includes(one))];
}

/** @returns the browsers' complaints. */
async function run<Prepared, Result>(
  browser: Browser,
  site: Site,
  declared: Journey<Prepared, Result>,
): Promise<readonly string[]> {
  const prepared = (await declared.setUp?.(site)) as Prepared;
  const me = await addAccount(site, declared.rights, declared.lookups ?? {});
  const visitors: Visitor[] = [];
  const guest = async () => {
    const visitor = await visit(browser, { origin: site.origin, token: undefined });
    visitors.push(visitor);
    onTestFinished(async () => {
      await visitor.page.unrouteAll({ behavior: 'ignoreErrors' });
      await visitor.context.close();
    });
    return guestOf(visitor, site);
  };
  const own = await guest();
  try {
    await own.open('/ui/');
    await logIn(own.page.getByRole('main'), me);
    await own.page.getByRole('button', { name: me.name, exact: true }).waitFor();
    const pending = new Set(
      (['approvals', 'expiry'] as const).filter((one) => site.conditions.has(one)),
    );
    if (pending.has('approvals'))
      await approveRequests(own.page, site, () => pending.delete('approvals'));
    if (pending.has('expiry'))
      await expireHalfway(own.page, site, { me, before: declared.expiresBefore }, () =>
        pending.delete('expiry'),
      );
    const result = await declared.steps({ ...site, ...own, me, guest }, prepared);
    expect(await visitors[0]?.faults()).toEqual([]);
    expect([...pending], 'conditions that the journey never met').toEqual([]);
    await declared.check(site, result, prepared);
  } catch (cause) {
    const texts = await Promise.all(
      visitors.map(({ page }) => page.evaluate<string>('document.body.innerText')),
    );
    throw new Error(`The journey failed at: ${texts.join(' ||| ').replace(/\s*\n\s*/g, ' | ')}`, {
      cause,
    });
  }
  return visitors.flatMap(({ complaints }) => complaints);
}

function guestOf(visitor: Visitor, { origin, namespace }: Site): Guest {
  const { page } = visitor;
  page.setDefaultTimeout(WAIT_MS_MAX);
  // The page behind a dialog may have a control of the same name.
  const front = page.locator('body, dialog[open]').last();
  return {
    ...visitor,
    open(address) {
      const url = new URL(address, origin);
      if (namespace !== '' && !url.searchParams.has('namespace'))
        url.searchParams.set('namespace', namespace);
      return visitor.open(url.href.slice(origin.length));
    },
    press(name) {
      const named = { name, exact: true };
      return front.getByRole('button', named).or(front.getByRole('link', named)).first().click();
    },
    fill: (label, text) => front.getByLabel(label, { exact: true }).fill(text),
    see: (text) => page.getByText(text).filter({ visible: true }).first().waitFor(),
    async inspect(name) {
      if (pictures !== undefined)
        await page.screenshot({ path: `${pictures}/${name}.png`, fullPage: true });
      expect(await visitor.faults()).toEqual([]);
    },
  };
}
