import { useState } from 'preact/hooks';
import { findPrograms } from '../access/holders.ts';
import { LOGIN_TYPES } from '../access/logins.ts';
import { findHolders, type Holder, justBefore, nameOfHolder } from '../access/suggest.ts';
import { addressOf } from '../components/address.ts';
import { allowedOf, call } from '../components/call.ts';
import { Empty } from '../components/empty.tsx';
import { Icon, type IconName } from '../components/icon.tsx';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { useDebounced } from '../components/use-debounced.ts';
import { useAction, useResponse } from '../components/use-response.ts';

const PAUSE_MS = 150;
const PAGE = 50;
/** Limit for the results of a search by name prefix. */
const FOUND_MAX = 100;

interface Row {
  readonly name: string;
  readonly href: string;
  readonly about: string;
}
interface Rows {
  readonly rows: readonly Row[];
  /** The name after which the next page starts. */
  readonly next?: string;
}

interface ListQuery {
  /** The name prefix to search for; "": all. */
  readonly text: string;
  readonly after: string;
}

interface Kind {
  readonly title: string;
  readonly icon: IconName;
  /** What the button adds, and the operation that it needs. */
  readonly adds: readonly [kind: string, label: string, operation: string];
  readonly list: (request: ListQuery) => Promise<Rows>;
  readonly empty: string;
}

const KINDS: Readonly<Record<string, Kind>> = {
  people: {
    title: 'People',
    icon: 'person',
    adds: ['person', 'Add a person', 'identity.putEntity'],
    list: (request) => holders('identity.listEntities', 'person', request),
    empty: 'No people yet.',
  },
  teams: {
    title: 'Teams',
    icon: 'people',
    adds: ['team', 'Add a team', 'identity.putGroup'],
    list: (request) => holders('identity.listGroups', 'team', request),
    empty: 'No teams yet. Members of a team share its permissions.',
  },
  programs: {
    title: 'Programs',
    icon: 'program',
    adds: ['program', 'Add a program', 'policy.put'],
    list: programs,
    empty: 'No programs yet.',
  },
  policies: {
    title: 'Policies',
    icon: 'list',
    adds: ['policy', 'New policy', 'policy.put'],
    list: policies,
    empty: 'No policies yet.',
  },
};

/** Lists people, teams, programs and policies. */
export function PeoplePage({ query }: PageProps) {
  const chosen = query.get('show') ?? 'people';
  const [name, kind] =
    KINDS[chosen] === undefined ? ['people', KINDS['people']] : [chosen, KINDS[chosen]];
  if (kind === undefined) return null;
  return (
    <>
      <PageHead title="People and access">
        <Add kind={kind} />
      </PageHead>
      <nav class="segments" aria-label="What to show">
        {Object.entries(KINDS).map(([one, { title }]) => (
          <a
            key={one}
            href={addressOf('people', '', one === 'people' ? {} : { show: one })}
            aria-current={one === name ? 'page' : undefined}
          >
            {title}
          </a>
        ))}
      </nav>
      <List key={name} kind={kind} />
    </>
  );
}

/** The button that adds an item. Only shown to users who may do that. */
function Add(props: { readonly kind: Kind; readonly label?: string }) {
  const [what, label, operation] = props.kind.adds;
  const [loaded] = useResponse(() => allowedOf([operation]), [operation]);
  if (loaded.kind !== 'here' || loaded.value.length === 0) return null;
  return (
    <a
      class="button strong"
      href={what === 'policy' ? addressOf('policy') : addressOf('add', what)}
    >
      <Icon name="plus" />
      {props.label ?? label}
    </a>
  );
}

function List({ kind }: { readonly kind: Kind }) {
  const [text, setText] = useState('');
  const wanted = useDebounced(text.trim().toLowerCase(), PAUSE_MS);
  const [first] = useResponse(() => kind.list({ text: wanted, after: '' }), [wanted]);
  const [further, setFurther] = useState<{ readonly of: string; readonly pages: readonly Rows[] }>({
    of: '',
    pages: [],
  });
  const { isDoing, error, run } = useAction();
  if (first.kind === 'failed') return <Problem error={first.error} />;
  if (first.value === undefined) return null;
  const pages = [first.value, ...(further.of === wanted ? further.pages : [])];
  const rows = pages.flatMap((page) => page.rows);
  const next = pages.at(-1)?.next;
  const isLong = text !== '' || first.value.next !== undefined || rows.length > 10;
  return (
    <>
      {isLong && (
        <label class="search-field">
          <Icon name="search" />
          <span class="unseen">Name starts with</span>
          <input
            type="search"
            placeholder="Name starts with"
            value={text}
            autocomplete="off"
            autocapitalize="none"
            spellcheck={false}
            onInput={(event) => setText(event.currentTarget.value)}
          />
        </label>
      )}
      {rows.length === 0 && wanted !== '' && <p class="empty">No matching names.</p>}
      {rows.length === 0 && wanted === '' && (
        <Empty
          title={kind.title}
          icon={kind.icon}
          action={<Add kind={kind} label="Add the first one" />}
        >
          {kind.empty}
        </Empty>
      )}
      <ul class="rows">
        {rows.map(({ name, href, about }) => (
          <li key={href}>
            <a href={href}>
              <Icon name={kind.icon} />
              <span class="path">{name}</span>
              {about !== '' && <span class="about">{about}</span>}
            </a>
          </li>
        ))}
      </ul>
      <Problem error={error} />
      {next !== undefined && (
        <button
          type="button"
          disabled={isDoing}
          onClick={() =>
            run(async () => {
              const page = await kind.list({ text: wanted, after: next });
              setFurther({ of: wanted, pages: [...pages.slice(1), page] });
            })
          }
        >
          Show more
        </button>
      )}
    </>
  );
}

async function holders(
  operation: 'identity.listEntities' | 'identity.listGroups',
  page: string,
  { text, after }: ListQuery,
): Promise<Rows> {
  const rowOf = (holder: Holder) => ({
    name: nameOfHolder(holder),
    href: addressOf(page, page === 'team' ? holder.name : holder.id),
    about: [
      ...new Set(holder.aliases.map(({ mountType: type }) => LOGIN_TYPES[type] ?? type)),
    ].join(', '),
  });
  if (text !== '') return { rows: (await findHolders(operation, text, FOUND_MAX)).map(rowOf) };
  const { items, more } = await call(operation, { byName: true, after, limit: PAGE });
  // The vault sorts by the stored name, which is generated for people who simply logged in.
  const rows = items.map(rowOf).sort((a, b) => a.name.localeCompare(b.name));
  return { rows, ...(more ? { next: items.at(-1)?.name ?? '' } : {}) };
}

/** The roles of programs, of all auth methods together. */
async function programs({ text }: ListQuery): Promise<Rows> {
  const rows = (await findPrograms(text)).map(({ name, method: { path, type } }) => ({
    name,
    href: addressOf('program', `${path}/${name}`),
    about: LOGIN_TYPES[type] ?? type,
  }));
  return { rows };
}

async function policies({ text, after }: ListQuery): Promise<Rows> {
  const { names, more } = await call('policy.list', {
    after: after || justBefore(text),
    limit: PAGE,
  });
  const fitting = names.filter((name) => name.startsWith(text));
  // The root policy allows everything, and has no text.
  const written = fitting.filter((name) => name !== 'root');
  return {
    rows: written.map((name) => ({ name, href: addressOf('policy', name), about: '' })),
    ...(more && fitting.length === names.length ? { next: names.at(-1) ?? '' } : {}),
  };
}
