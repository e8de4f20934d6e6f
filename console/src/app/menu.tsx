import { addressOf, namespaceNow } from '../components/address.ts';
import { Icon } from '../components/icon.tsx';
import { namespaceHeaders } from '../components/namespace-headers.ts';
import { post } from '../components/post.ts';
import type { Person } from '../components/session.ts';
import { type Loaded, useResponse } from '../components/use-response.ts';
import { groups, type Page, pages } from '../pages.ts';

const operations = [...new Set(pages.flatMap(({ uses = [] }) => uses))];

interface MenuProps {
  readonly current: Page | undefined;
  readonly offered: readonly Page[];
}

/** An entry for each group in which the user may use a page. It opens the first of these. */
export function Menu({ current, offered }: MenuProps) {
  const marked = tabOf(current)?.menu?.group;
  return (
    <ul>
      {Object.entries(groups).map(([group, icon]) => {
        const tabs = offered.filter(({ menu }) => menu?.group === group);
        if (tabs[0] === undefined) return null;
        return (
          <li key={group}>
            <a href={addressOf(tabs[0].name)} aria-current={group === marked ? 'true' : undefined}>
              <Icon name={icon} />
              {group}
            </a>
            {/* Ctrl-K finds pages by the links of the menu. */}
            <span hidden>
              {tabs.map(({ name, title }) => (
                <a key={name} href={addressOf(name)}>
                  {title}
                </a>
              ))}
            </span>
          </li>
        );
      })}
    </ul>
  );
}

/** The pages in the same group as the current one. */
export function Tabs({ current, offered }: MenuProps) {
  const marked = tabOf(current);
  const group = marked?.menu?.group;
  const tabs = offered.filter(({ menu }) => menu?.group === group);
  // A single tab would only repeat the title.
  if (tabs.length < 2) return null;
  return (
    <nav class="tabs" aria-label="Related pages">
      {tabs.map((page) => (
        <a
          key={page.name}
          ref={page === marked ? scrollToTab : null}
          href={addressOf(page.name)}
          aria-current={page === current ? 'page' : page === marked ? 'true' : undefined}
        >
          {page.menu !== undefined && <Icon name={page.menu.icon} />}
          {page.menu?.tab ?? page.title}
        </a>
      ))}
    </nav>
  );
}

function scrollToTab(tab: HTMLElement | null): void {
  tab?.parentElement?.scrollTo(tab.offsetLeft - innerWidth / 2, 0);
}

/** Returns the page whose tab is marked while this one is open. */
function tabOf(page: Page | undefined): Page | undefined {
  return pages.find(({ name }) => name === page?.under) ?? page;
}

/** The pages with a tab that the user may use here, according to the vault. Links can also lead to other pages. */
export function useOfferedPages(person: Person): readonly Page[] {
  const namespace = namespaceNow();
  const [rights] = useResponse(
    () => post<Rights>('rights', { operations }, namespaceHeaders()),
    [namespace, person],
  );
  return pages.filter((page) => page.menu !== undefined && isOffered(page, namespace, rights));
}

export interface Rights {
  readonly allowed: readonly string[];
}

function isOffered(
  { uses, isOfCluster }: Page,
  namespace: string,
  rights: Loaded<Rights>,
): boolean {
  if (isOfCluster === true && namespace !== '') return false;
  if (uses === undefined) return true;
  // A user may be forbidden to read their own rights. Then each page shows its own refusal.
  if (rights.kind === 'failed') return true;
  return uses.some((operation) => rights.value?.allowed.includes(operation));
}
