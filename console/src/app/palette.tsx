import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { address, addressOf, go } from '../components/address.ts';
import { readBookmarks } from '../components/bookmarks.ts';
import { allowedOf, call } from '../components/call.ts';
import { Icon, type IconName } from '../components/icon.tsx';
import { useDebounced } from '../components/use-debounced.ts';
import { useResponse } from '../components/use-response.ts';
import { splitPath } from '../secret/location.ts';
import { mayCreateSecrets } from '../secret/new-secret.tsx';
import { pageOf } from '../secret/search-box.tsx';
import { means, usablePages } from './found-pages.ts';

interface Choice {
  readonly kind: 'Secret' | 'Field' | 'Page' | 'Action';
  readonly icon: IconName;
  readonly text: string;
  /** Other words by which it is found. */
  readonly words?: readonly string[];
  /** Whether the choice only appears when the search text matches it, because a page may have hundreds of them. */
  readonly isDetail?: boolean;
  readonly run: () => void;
}

const PAUSE_MS = 100;
const SECRETS = 8;
const RECENT = 4;
const SHOWN = 12;
/** A search for fields decrypts secrets, so it waits for a longer pause and a few letters. */
const FIELD_PAUSE_MS = 350;
const FIELD_LETTERS_MIN = 3;
/** A folder and the name of a field, such as "secret/shop/ DB_PASSWORD". */
const IN_FOLDER = /^(\S+\/)\s+([^/]+)$/;

/** Finds secrets, pages, and everything that can be done on the current page. */
export function Palette({ onClose }: { readonly onClose: () => void }) {
  const [text, setText] = useState('');
  const [at, setAt] = useState(0);
  const dialog = useRef<HTMLDialogElement>(null);
  const list = useRef<HTMLUListElement>(null);
  // The page can't change while the dialog is open.
  const onPage = useMemo(choicesOnPage, []);
  const [general] = useResponse(generalActions, []);
  const [found] = useResponse(pageChoices, []);
  const known = found.kind === 'here' ? found.value : [];
  const offered = [
    // The menu's links stay where they are when the other pages arrive.
    ...onPage.map(
      (one) => known.find((page) => one.kind === 'Page' && page.text === one.text) ?? one,
    ),
    ...(general.kind === 'here' ? general.value : []),
    ...known,
  ].filter(({ text: label }, nth, all) => all.findIndex((choice) => choice.text === label) === nth);
  const secrets = useSecrets(text.trim());
  const { fields, note } = useFields(text.trim());
  const words = text.toLowerCase().split(/\s+/);
  const isNamed = (choice: Choice, word: string) => choice.text.toLowerCase().includes(word);
  const matching = new Set([
    ...offered.filter((choice) => words.every((word) => isNamed(choice, word))),
    ...offered.filter((choice) =>
      words.every((word) => isNamed(choice, word) || means(word, choice.words ?? [])),
    ),
  ]);
  // With an empty search, the recent secrets come first.
  const choices =
    text === ''
      ? [...secrets, ...offered.filter(({ isDetail }) => isDetail !== true)].slice(0, SHOWN)
      : [...[...matching].slice(0, SHOWN), ...secrets, ...fields];
  const chosen = Math.min(at, choices.length - 1);
  useLayoutEffect(() => {
    const { activeElement: opener } = document;
    const { current } = dialog;
    current?.showModal();
    return () => {
      current?.close();
      if (opener instanceof HTMLElement) opener.focus();
    };
  }, []);
  useEffect(() => {
    list.current?.children[chosen]?.scrollIntoView({ block: 'nearest' });
  }, [chosen]);
  const run = (choice: Choice | undefined) => {
    if (choice === undefined) return;
    onClose();
    // The dialog first returns the focus, which the action may move again.
    requestAnimationFrame(choice.run);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (by !== undefined) setAt((chosen + by + choices.length) % Math.max(1, choices.length));
    else if (event.key === 'Enter') run(choices[chosen]);
    else return;
    event.preventDefault();
  };
  return (
    <dialog
      ref={dialog}
      class="palette"
      aria-label="Search"
      onCancel={(event) => {
        event.preventDefault();
        onClose();
      }}
      onClick={(event) => event.target === event.currentTarget && onClose()}
    >
      <label class="search-field">
        <Icon name="search" />
        <input
          type="text"
          role="combobox"
          aria-label="Find a secret, a page or an action"
          aria-expanded="true"
          aria-controls="choices"
          aria-activedescendant={choices.length === 0 ? undefined : `choice-${chosen}`}
          placeholder="Find a secret, a page or an action"
          autocomplete="off"
          autocapitalize="none"
          spellcheck={false}
          value={text}
          onInput={(event) => {
            setText(event.currentTarget.value);
            setAt(0);
          }}
          onKeyDown={onKeyDown}
        />
      </label>
      <ul id="choices" role="listbox" aria-label="Results" ref={list}>
        {choices.map((choice, nth) => (
          <li
            key={`${choice.kind} ${choice.text}`}
            id={`choice-${nth}`}
            role="option"
            aria-selected={nth === chosen}
            onClick={() => run(choice)}
          >
            <Icon name={choice.icon} />
            <span class="path">{choice.text}</span>
            <span class="aside">{choice.kind}</span>
          </li>
        ))}
      </ul>
      {choices.length === 0 && <p class="empty">No results.</p>}
      {note !== '' && <p class="empty">{note}</p>}
    </dialog>
  );
}

/** Matching secrets; without a text, the ones that the user has opened last. */
function useSecrets(text: string): readonly Choice[] {
  const [loaded] = useResponse(async () => {
    if (text === '') {
      const { recent } = await readBookmarks();
      return recent.filter((path) => path !== address.value.path).slice(0, RECENT);
    }
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    const { found } = await call('search.find', { text, below: '', limit: SECRETS });
    // Users may know the path of a secret without being able to find it.
    const typed = /^[^/]+\/./.test(text) && !IN_FOLDER.test(text) ? [text.replace(/^\/+/, '')] : [];
    return [...new Set([...found.map(({ path }) => path), ...typed])];
  }, [text]);
  const paths = loaded.kind === 'failed' ? [] : (loaded.value ?? []);
  return paths.map((path) => ({
    kind: 'Secret',
    icon: path.endsWith('/') ? 'folder' : 'secret',
    text: path,
    run: () => go(pageOf(path)),
  }));
}

/** Secrets that have a field with this name, and a note if that search was incomplete. */
function useFields(text: string): { readonly fields: readonly Choice[]; readonly note: string } {
  const settled = useDebounced(text, FIELD_PAUSE_MS);
  const [loaded] = useResponse(async () => {
    const [, below = '', name = settled] = IN_FOLDER.exec(settled) ?? [];
    if (name.length < FIELD_LETTERS_MIN || name.includes('/')) return undefined;
    const response = await call('search.findFields', { text: name, below, limit: SECRETS });
    return { ...response, of: settled, name };
  }, [settled]);
  if (loaded.kind === 'failed')
    return { fields: [], note: `Fields were not searched: ${loaded.error.message}.` };
  if (loaded.value?.of !== text) return { fields: [], note: '' };
  const { found, next, name, warnings } = loaded.value;
  const more = `Not all secrets were searched for this field. Put a folder first, such as “${splitPath(next)[0]} ${name}”`;
  return {
    fields: found.map(({ path, fields }) => ({
      kind: 'Field',
      icon: 'secret',
      text: `${path}: ${fields.join(', ')}`,
      run: () => go(pageOf(path)),
    })),
    note: [...(next === '' ? [] : [more]), ...warnings].map((one) => `${one}.`).join(' '),
  };
}

async function pageChoices(): Promise<readonly Choice[]> {
  return (await usablePages()).map(({ name, title, words }) => ({
    kind: 'Page',
    icon: 'list',
    text: title,
    words,
    run: () => go(addressOf(name)),
  }));
}

/** The buttons of the page and the links of the menu, so each page is searched without listing its actions. */
function choicesOnPage(): readonly Choice[] {
  const buttons = document.querySelectorAll<HTMLElement>(
    '#page button:enabled:not(.sort, [aria-disabled="true"]), #page a.button',
  );
  const links = document.querySelectorAll<HTMLElement>('#menu a');
  const choiceOf = (kind: Choice['kind'], icon: IconName) => (element: HTMLElement) => ({
    kind,
    icon,
    text: (element.getAttribute('aria-label') ?? element.textContent).trim(),
    isDetail: kind === 'Action' && element.closest('li, tr') !== null,
    run: () => element.click(),
  });
  return [
    ...[...buttons].filter((button) => button.checkVisibility()).map(choiceOf('Action', 'act')),
    ...[...links].map(choiceOf('Page', 'list')),
  ];
}

const ADDS = [
  { text: 'Add a person', kind: 'person', operation: 'identity.putEntity' },
  { text: 'Add an administrator', kind: 'person', as: 'administrator', operation: 'policy.put' },
  { text: 'Add a team', kind: 'team', operation: 'identity.putGroup' },
  { text: 'Add a program', kind: 'program', operation: 'policy.put' },
] as const;

/** Actions that start on any page, as far as the user may do them. */
async function generalActions(): Promise<readonly Choice[]> {
  const [mayCreate, allowed] = await Promise.all([
    mayCreateSecrets(),
    allowedOf(ADDS.map(({ operation }) => operation)),
  ]);
  const action = (text: string, target: string): Choice => ({
    kind: 'Action',
    icon: 'plus',
    text,
    run: () => go(target),
  });
  return [
    ...(mayCreate ? [action('New secret', addressOf('new'))] : []),
    ...ADDS.filter(({ operation }) => allowed.includes(operation)).map((add) =>
      action(add.text, addressOf('add', add.kind, 'as' in add ? { as: add.as } : {})),
    ),
  ];
}
