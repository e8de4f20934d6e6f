import type { ComponentType } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { address, addressOf, namespaceNow } from '../components/address.ts';
import { Icon } from '../components/icon.tsx';
import { Mark } from '../components/mark.tsx';
import { Notice } from '../components/notice.tsx';
import { lostNode, untilNodeAnswers } from '../components/other-node.ts';
import { CurrentPage } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import type { Person } from '../components/session.ts';
import { useStore } from '../components/store.ts';
import { outdated, useResponse } from '../components/use-response.ts';
import { type Page, pages } from '../pages.ts';
import { followKeys } from './keys.ts';
import { Lost } from './lost.tsx';
import { Menu, Tabs, useOfferedPages } from './menu.tsx';
import { PersonMenu } from './person-menu.tsx';

/** The frame around each page: the current location, the menu, and the user. */
export function Shell({ person }: { readonly person: Person }) {
  const now = useStore(address);
  const page = pages.find(({ name }) => name === now.page);
  const [isOpen, setOpen] = useState(false);
  useEffect(() => setOpen(false), [now]);
  const [isSearching, setSearching] = useState(false);
  useEffect(() => followKeys(() => setSearching(true)), []);
  const namespace = namespaceNow();
  const offered = useOfferedPages(person);
  return (
    <div class="shell">
      <a class="skip" href="#page">
        Skip to content
      </a>
      <header class="top">
        <button
          type="button"
          class="icon-only menu-button"
          aria-label="Menu"
          aria-expanded={isOpen}
          aria-controls="menu"
          onClick={() => setOpen(!isOpen)}
        >
          <Icon name="menu" />
        </button>
        <a class="brand" href={addressOf('')}>
          <Mark />
          <span>Strongroom</span>
        </a>
        {namespace !== '' && <span class="namespace">{namespace}</span>}
        <button type="button" class="search-button" onClick={() => setSearching(true)}>
          <Icon name="search" />
          <span>Search</span>
          <kbd>Ctrl K</kbd>
        </button>
        <nav id="menu" class={isOpen ? 'menu open' : 'menu'} aria-label="Console">
          <Menu current={page} offered={offered} />
        </nav>
        <PersonMenu person={person} />
      </header>
      {isSearching && <Search onClose={() => setSearching(false)} />}
      <Tabs current={page} offered={offered} />
      <main id="page" tabIndex={-1}>
        <Lost />
        <Outdated />
        {page === undefined ? (
          <>
            <h1>Page not found</h1>
            <p>
              This link may be for a newer version of Strongroom.{' '}
              <a href={addressOf('')}>Go to the secrets</a>
            </p>
          </>
        ) : (
          // The key makes sure that one secret's data is never shown below the name of another, not even
          // while that loads.
          <Loaded key={`${page.name}/${now.path}`} page={page} path={now.path} query={now.query} />
        )}
      </main>
    </div>
  );
}

/** Opens the search palette, whose code is loaded on first use. */
function Search({ onClose }: { readonly onClose: () => void }) {
  const [result] = useResponse(() => import('./palette.tsx'), []);
  return result.kind === 'here' ? <result.value.Palette onClose={onClose} /> : null;
}

/** Warns that the page shows old data, because a node was lost or is starting. */
function Outdated() {
  const [error] = useStore(outdated).values();
  const isLost = useStore(lostNode) !== undefined;
  // A lost node has its own notice.
  return error === undefined || isLost ? null : (
    <Notice kind="warning">
      {error.message}. The data shown may be out of date. The page retries automatically.
    </Notice>
  );
}

const loaded = new Map<string, ComponentType<PageProps>>();

function Loaded({ page, ...props }: PageProps & { readonly page: Page }) {
  const [state, setState] = useState<'loading' | 'failed' | 'here'>(
    loaded.has(page.name) ? 'here' : 'loading',
  );
  useEffect(() => {
    if (state !== 'loading') return;
    page.load().then(
      (component) => {
        loaded.set(page.name, component);
        setState('here');
      },
      () => {
        setState('failed');
        // The page has no input yet, so reloading it loses nothing.
        void untilNodeAnswers().then((wasAway) => wasAway && location.reload());
      },
    );
  }, [state]);
  const isLost = useStore(lostNode) !== undefined;
  const LoadedPage = loaded.get(page.name);
  if (LoadedPage !== undefined)
    return (
      <CurrentPage.Provider value={page}>
        <LoadedPage {...props} />
      </CurrentPage.Provider>
    );
  if (state === 'loading' || isLost) return <p class="unseen">Loading</p>;
  return (
    <Notice kind="problem">
      This page failed to load. The vault may have been updated:{' '}
      <button type="button" class="quiet" onClick={() => location.reload()}>
        reload the console
      </button>
    </Notice>
  );
}
