import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { DAY_MS } from '../../../src/lib/time/duration.ts';
import { Icon } from '../components/icon.tsx';
import { Notice, Problem } from '../components/notice.tsx';
import type { CallError } from '../components/post.ts';
import { useSelection } from '../components/selection.tsx';
import { State } from '../components/state.tsx';
import { type Column, Table } from '../components/table.tsx';
import { useAction, useResponse } from '../components/use-response.ts';
import { exactly, When } from '../components/when.tsx';
import { BulkActions } from './bulk-actions.tsx';
import { type ListedPage, type ListedSecret, PAGE_MAX } from './listed-secrets.ts';
import { splitPath } from './location.ts';
import { NameTiles } from './name-tiles.tsx';
import { pageOf } from './search-box.tsx';

const PAGE = 100;

/** The sort orders of each column: at the first click on its title, and at the second. */
const SORTS: Readonly<Record<string, readonly [first: string, second?: string]>> = {
  Name: ['path'],
  Changed: ['newest', 'oldest'],
  'Last read': ['read', 'unread'],
  Expires: ['end'],
  Problems: ['problems'],
};

/**
 * Folders, followed by secrets with their details, which can be sorted and selected. Only the rows that are shown are requested, so a folder
 * with a million secrets opens as fast as a small one. It needs a new key for another list.
 *
 * @param props.below names are shown without this path.
 */
export function SecretTable(props: {
  readonly caption: string;
  readonly below: string;
  readonly order: string;
  readonly onOrder: (order: string) => void;
  /** @throws CallError */
  readonly list: (after: string, limit: number) => Promise<ListedPage>;
  /** Lists the folders after a position, so that they come first even if the secrets take several pages. */
  readonly listFolders?: ((after: string) => Promise<ListedPage>) | undefined;
  /** Shown if there is nothing. A text gets a frame. */
  readonly empty: ComponentChildren;
  readonly isDeleted: boolean;
  /** Renders what is shown if the user may not list the secrets. */
  readonly refused?: (error: CallError) => ComponentChildren;
}) {
  const { caption, below, order, onOrder, list, listFolders, empty, isDeleted, refused } = props;
  const [further, setFurther] = useState<readonly ListedPage[]>([]);
  const [count, setCount] = useState(PAGE);
  const [first, again] = useResponse(() => list('', count), []);
  const { isDoing, error, run } = useAction();
  const pages =
    first.kind === 'failed' || first.value === undefined ? [] : [first.value, ...further];
  const rest = pages[0]?.next ?? '';
  const [later] = useResponse(
    async () => (rest === '' ? undefined : await listFolders?.(rest)),
    [rest],
  );
  const listed = pages.flatMap((page) => page.secrets);
  const secrets = listed.filter(({ path }) => !path.endsWith('/'));
  // If that request fails, each folder still appears with its page of the list.
  const laterFolders = (later.kind === 'failed' ? undefined : later.value?.secrets) ?? [];
  const folders = [...new Set([...listed, ...laterFolders].map(({ path }) => path))].filter(
    (path) => path.endsWith('/'),
  );
  const selection = useSelection(
    secrets,
    ({ path }) => path,
    ({ path, version = 0 }) => (version === 0 ? undefined : `Select ${path.slice(below.length)}`),
  );
  if (first.kind === 'failed') return refused?.(first.error) ?? <Problem error={first.error} />;
  if (first.value === undefined) return null;
  const next = pages.at(-1)?.next ?? '';
  const more = () => run(async () => setFurther([...further, await list(next, PAGE)]));
  const reload = () => {
    selection.selectAll(false);
    // The rows that were shown are requested again at once.
    setCount(Math.min(PAGE_MAX, Math.max(PAGE, listed.length)));
    setFurther([]);
    again();
  };
  const hasDetails = secrets.some(({ changedAtMs = 0 }) => changedAtMs !== 0);
  // A column without values is hidden, unless the table is sorted by it.
  const columns = COLUMNS.map((column) => column(below)).filter(
    ({ title, isFilled }) =>
      secrets.some(isFilled) || (hasDetails && SORTS[title]?.includes(order)),
  );
  const sorted = (column: Column<ListedSecret>): Column<ListedSecret> => {
    const [one = '', other = one] = SORTS[column.title] ?? [];
    if (one === '') return column;
    const isDown = order === one && one !== 'path' && one !== 'end';
    const direction =
      order !== one && order !== other ? 'none' : isDown ? 'descending' : 'ascending';
    return { ...column, sort: { direction, onSort: () => onOrder(order === one ? other : one) } };
  };
  const { warnings, readsKnownSinceMs } = first.value;
  return (
    <>
      {warnings.map((warning) => (
        <Notice key={warning} kind="warning">
          {warning}
        </Notice>
      ))}
      <NameTiles paths={folders} below={below} />
      {listed.length === 0 && (typeof empty === 'string' ? <p class="empty">{empty}</p> : empty)}
      {secrets.length > 0 && (
        <div class="secret-table">
          <Table
            caption={caption}
            rows={secrets}
            keyOf={({ path }) => path}
            selection={hasDetails ? selection : undefined}
            columns={hasDetails ? columns.map(sorted) : columns}
          />
        </div>
      )}
      <Problem error={error} />
      {next !== '' && (
        <p class="more-rows">
          <button type="button" disabled={isDoing} onClick={more}>
            Show {PAGE} more
          </button>
          <span>{listed.length} shown</span>
        </p>
      )}
      {(order === 'read' || order === 'unread') && readsKnownSinceMs > Date.now() - 90 * DAY_MS && (
        <p class="hint">Reads have been tracked since {exactly(readsKnownSinceMs)}.</p>
      )}
      {selection.rows.length > 0 && (
        <BulkActions
          secrets={selection.rows}
          isDeleted={isDeleted}
          onClear={() => selection.selectAll(false)}
          onDone={reload}
        />
      )}
    </>
  );
}

type SecretColumn = Column<ListedSecret> & { readonly isFilled: (secret: ListedSecret) => boolean };

const COLUMNS: readonly ((below: string) => SecretColumn)[] = [
  (below) => ({
    title: 'Name',
    isName: true,
    isFilled: () => true,
    show: ({ path }) => <Name path={path} below={below} />,
  }),
  () => ({
    title: 'Owner',
    isFilled: ({ owner = '' }) => owner !== '',
    show: ({ owner }) => (owner ? <span class="unbroken">{owner}</span> : null),
  }),
  () => ({
    title: 'Changed',
    isFilled: ({ changedAtMs = 0 }) => changedAtMs !== 0,
    show: ({ changedAtMs: ms, changedBy: name }) => <WhenBy ms={ms} name={name} />,
  }),
  () => ({
    title: 'Last read',
    isFilled: ({ lastReadAtMs = 0 }) => lastReadAtMs !== 0,
    show: ({ lastReadAtMs: ms, lastReader: name }) => <WhenBy ms={ms} name={name} />,
  }),
  () => ({
    title: 'Used by',
    isFilled: ({ users = [] }) => users.length > 0,
    show: ({ users = [] }) => users.join(', '),
  }),
  () => ({
    title: 'Expires',
    isFilled: ({ endsAtMs = 0 }) => endsAtMs !== 0,
    show: ({ endsAtMs: ms }) => <WhenBy ms={ms} name="" />,
  }),
  () => ({
    title: 'Problems',
    isFilled: hasProblems,
    show: (secret) => <Problems secret={secret} />,
  }),
];

/** Matches the credentials path of a static role, which has no page in the console. */
const LOGIN = /\/static-creds?\//;

function Name({ path, below }: { readonly path: string; readonly below: string }) {
  const [within, name] = splitPath(path.slice(below.length));
  const visible = (
    <>
      <Icon name="secret" />
      <span class="path">
        {within !== '' && <span class="within">{within}</span>}
        {name}
      </span>
    </>
  );
  if (LOGIN.test(path)) return <span class="row-name">{visible}</span>;
  return (
    <a class="row-name" href={pageOf(path)}>
      {visible}
    </a>
  );
}

function WhenBy(props: { readonly ms: number | undefined; readonly name: string | undefined }) {
  const { ms = 0, name = '' } = props;
  if (ms === 0) return null;
  return (
    <>
      <When ms={ms} /> {name !== '' && <span class="by unbroken">by {name}</span>}
    </>
  );
}

const PROBLEMS: Readonly<Record<string, string>> = {
  unowned: 'No owner',
  old: 'Old',
  unread: 'Unread',
};

function hasProblems({ problems = [], whyUnchanged = '', hidden }: ListedSecret): boolean {
  return hidden === true || problems.length > 0 || whyUnchanged !== '';
}

function Problems({ secret }: { readonly secret: ListedSecret }) {
  const { problems = [], whyUnchanged = '', hidden } = secret;
  if (hidden === true) return <span class="soft">No permission to view details</span>;
  if (!hasProblems(secret)) return null;
  return (
    <span class="states">
      {problems.map((problem) => (
        <State key={problem} kind="warning">
          {PROBLEMS[problem] ?? problem}
        </State>
      ))}
      {whyUnchanged !== '' && `Not rotated: ${whyUnchanged}`}
    </span>
  );
}
