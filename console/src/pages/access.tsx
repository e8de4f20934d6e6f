import { useState } from 'preact/hooks';
import { GrantAccess } from '../access/grant-access.tsx';
import { FOR_PROGRAMS, type LoginMethod, loginMethods } from '../access/logins.ts';
import { addressOf } from '../components/address.ts';
import { allowedOf, call, capabilitiesAt, may } from '../components/call.ts';
import { Icon } from '../components/icon.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { Table } from '../components/table.tsx';
import { showToast } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';
import { locationOf, splitPath } from '../secret/location.ts';
import { hasSyncs, SyncsOf } from '../secret-sync/syncs-of.tsx';

type Holder = ResponseFields<'why.whoCan'>['holders'][number];
type Answer = Pick<ResponseFields<'why.whoCan'>, 'holders' | 'next'>;

interface Row {
  readonly holder: Holder;
  readonly may: string;
  /** The holder's policies that allow the access. */
  readonly because: readonly string[];
}

const KINDS: Readonly<Record<string, readonly [title: string, page: string]>> = {
  entity: ['People', 'person'],
  group: ['Teams', 'team'],
  role: ['Programs', 'program'],
  login: ['Logins', ''],
  token: ['Tokens', ''],
};
/** Limit for the pages to fetch. Each covers about a thousand people, roles and tokens. */
const RESPONSES_MAX = 20;

/** Who may use a folder or secret, and why. */
export function AccessPage({ path }: PageProps) {
  const [loaded, again] = useResponse(() => load(path), []);
  const [isGiving, setGiving] = useState(false);
  const [rights] = useResponse(() => allowedOf(GRANTING), []);
  const mayAdd = rights.kind === 'here' && rights.value.length === GRANTING.length;
  const found = loaded.kind === 'failed' ? undefined : loaded.value;
  const [within, name] = path.endsWith('/') ? [path, ''] : splitPath(path);
  return (
    <>
      <PageHead
        title={name === '' ? 'Who has access' : `Who has access to ${name}`}
        within={within}
      >
        {mayAdd && (
          <button type="button" class="strong" onClick={() => setGiving(true)}>
            <Icon name="plus" />
            Grant access
          </button>
        )}
      </PageHead>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {found === undefined && loaded.kind === 'waiting' && (
        <p class="soft">Checking all policies</p>
      )}
      {found !== undefined && <Rows rows={found.rows} />}
      {found?.isPartial === true && (
        <p class="soft">
          This list may be incomplete, because there are too many tokens and roles to check.
        </p>
      )}
      {!path.endsWith('/') && <ExternalReaders path={path} />}
      {isGiving && (
        <GrantAccess
          path={path}
          onClose={() => setGiving(false)}
          onDone={() => {
            showToast('Access granted. It applies immediately');
            again();
          }}
        />
      )}
    </>
  );
}

/** Lists the other stores that have copies, where people can read them whatever the vault's policies say. */
function ExternalReaders({ path }: { readonly path: string }) {
  const [loaded] = useResponse(async () => {
    const location = await locationOf(path);
    const isCopied =
      may(await capabilitiesAt([COPIES]), COPIES, 'read') && (await hasSyncs(location));
    return isCopied ? location : undefined;
  }, []);
  if (loaded.kind !== 'here' || loaded.value === undefined) return null;
  return (
    <section>
      <h2>Sync destinations</h2>
      <p>
        This secret is synced to these destinations. Anyone who can read secrets there can read it,
        too.
      </p>
      <SyncsOf location={loaded.value} />
    </section>
  );
}

const COPIES = 'sys/sync/associations/destinations';
const GRANTING = ['identity.putEntity', 'policy.put'];

function Rows({ rows }: { readonly rows: readonly Row[] }) {
  const [isAll, setAll] = useState(false);
  const kinds = Object.keys(KINDS).filter((kind) => kind !== 'token' || isAll);
  const tokens = rows.filter(({ holder }) => holder.kind === 'token').length;
  const presentKinds = kinds.filter((kind) => rows.some(({ holder }) => holder.kind === kind));
  return (
    <>
      {presentKinds.length === 0 && (
        <p class="empty">
          {rows.every(({ because }) => because.includes('root'))
            ? 'Only root tokens have access.'
            : 'No person, team or program has access, but some tokens do.'}
        </p>
      )}
      {presentKinds.map((kind) => {
        const [title = '', page = ''] = KINDS[kind] ?? [];
        return (
          <section key={kind}>
            <h2>{title}</h2>
            <Table
              caption={title}
              rows={rows.filter(({ holder }) => holder.kind === kind)}
              keyOf={({ holder: { id, name } }) => `${id} ${name}`}
              columns={[
                {
                  title: 'Name',
                  isName: true,
                  show: ({ holder }) =>
                    page === '' ? (
                      holder.name || holder.id
                    ) : (
                      <a href={addressOf(page, pathOf(holder))}>{holder.name || holder.id}</a>
                    ),
                },
                { title: 'Permission', show: (row) => row.may },
                { title: 'Source', show: Because },
              ]}
            />
          </section>
        );
      })}
      {tokens > 0 && !isAll && (
        <p>
          <button type="button" class="quiet" onClick={() => setAll(true)}>
            Show {tokens} {tokens === 1 ? 'token' : 'tokens'}, too
          </button>
        </p>
      )}
    </>
  );
}

function Because({ because }: Row) {
  return (
    <>
      {because.map((name, at) => (
        <>
          {at > 0 && ', '}
          <a href={addressOf('policy', name)}>{name}</a>
        </>
      ))}
    </>
  );
}

function pathOf({ kind, id, name }: Holder): string {
  if (kind === 'role') return `${id.replace(/^auth\//, '')}/${name}`;
  return kind === 'group' ? name : id;
}

async function load(
  path: string,
): Promise<{ readonly rows: readonly Row[]; readonly isPartial: boolean }> {
  const [methods, using, reading, changing] = await Promise.all([
    loginMethods(),
    holdersOf(path, 'use'),
    holdersOf(path, 'read'),
    holdersOf(path, 'update'),
  ]);
  const keyOf = ({ kind, id, name }: Holder) => `${kind} ${id} ${name}`;
  const responses = [using, reading, changing];
  const [users, readers, changers] = responses.map(
    (response) => new Map(response.holders.map((holder) => [keyOf(holder), holder])),
  );
  const levelOf = (key: string) =>
    permissionOf(users?.get(key), readers?.get(key), changers?.get(key));
  const all = new Map(
    responses.flatMap((response) => response.holders).map((holder) => [keyOf(holder), holder]),
  );
  const holders = [...all.values()];
  const policies = new Set(holders.filter(({ kind }) => kind === 'policy').map(({ name }) => name));
  const rows = holders
    .filter(({ kind }) => kind !== 'policy')
    .map((holder) => ({
      holder: labelled(holder, methods),
      may: levelOf(keyOf(holder)),
      because: holder.policies.filter((name) => policies.has(name) || name === 'root'),
    }))
    .sort((a, b) => a.holder.name.localeCompare(b.holder.name));
  return { rows, isPartial: responses.some(({ next }) => next !== '') };
}

/** Describes what one holder may do. Each argument is undefined if they lack that right. */
function permissionOf(use?: Holder, read?: Holder, change?: Holder): string {
  const right = (text: string, holder: Holder | undefined) => {
    if (holder === undefined) return [];
    const links =
      holder.through.length === 0 ? '' : ` (through links in ${holder.through.join(', ')})`;
    return [text + (holder.needsApproval ? ' (needs approval)' : '') + links];
  };
  const fields = read?.readableFields.join(', ') ?? '';
  // Reading all fields includes using them.
  const isUseImplied =
    read !== undefined && fields === '' && read.needsApproval === use?.needsApproval;
  const text = [
    ...right('use without seeing', isUseImplied ? undefined : use),
    ...right(fields === '' ? 'read' : `read only the fields ${fields}`, read),
    ...right('change', change),
  ].join(' and ');
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Returns how a holder is labelled. The vault also calls password users and directory groups "roles". */
function labelled(holder: Holder, methods: readonly LoginMethod[]): Holder {
  if (holder.kind !== 'role') return holder;
  const mount = holder.id.replace(/^auth\//, '');
  const isProgram = methods.some(({ path, type }) => path === mount && FOR_PROGRAMS.includes(type));
  return isProgram ? holder : { ...holder, kind: 'login', name: `${holder.name} at ${mount}` };
}

async function holdersOf(path: string, capability: string): Promise<Answer> {
  const holders: Holder[] = [];
  let next = '';
  for (let times = 0; times < RESPONSES_MAX; times++) {
    const response = await call('why.whoCan', { path, capability, after: next });
    holders.push(...response.holders);
    next = response.next;
    if (next === '') break;
  }
  return { holders, next };
}
