import type { ComponentChildren } from 'preact';
import { addressOf } from '../components/address.ts';
import { readBookmarks } from '../components/bookmarks.ts';
import { allowedOf, call } from '../components/call.ts';
import { Icon, type IconName } from '../components/icon.tsx';
import { useResponse } from '../components/use-response.ts';
import { When } from '../components/when.tsx';
import { recentChecks } from '../operation/checks.ts';
import { splitPath } from '../secret/location.ts';
import { pageOf } from '../secret/search-box.tsx';
import { FirstSteps } from './first-steps.tsx';

const WEEK_MS = 7 * 86_400_000;
const SHOWN = 6;

/** The start page's suggestions. Empty cards are hidden. */
export function Home() {
  const [rights] = useResponse(
    () => allowedOf(['approval.list', 'why.breadth', 'namespace.enableAuth']),
    [],
  );
  const allowed = rights.kind === 'failed' ? [] : (rights.value ?? []);
  return (
    <>
      {allowed.includes('namespace.enableAuth') && <FirstSteps />}
      <div class="home">
        <div>
          <Marked />
        </div>
        <div>
          {allowed.includes('approval.list') && <Waiting />}
          <Ending />
          {allowed.includes('why.breadth') && <Advice />}
        </div>
      </div>
    </>
  );
}

function Marked() {
  const [loaded] = useResponse(readBookmarks, []);
  const { recent = [], favourites = [] } = loaded.kind === 'failed' ? {} : (loaded.value ?? {});
  return (
    <>
      <Card title="Favourites" rows={favourites.map(rowOf)} />
      <Card title="Recent" rows={recent.slice(0, SHOWN).map(rowOf)} />
    </>
  );
}

function rowOf(path: string): Row {
  const [within, name] = splitPath(path);
  return { key: path, href: pageOf(path), icon: iconOf(path), text: name, about: within };
}

function iconOf(path: string): IconName {
  return path.endsWith('/') ? 'folder' : 'secret';
}

function Waiting() {
  const [loaded] = useResponse(() => call('approval.list'), []);
  const requests = loaded.kind === 'failed' ? [] : (loaded.value?.requests ?? []);
  return (
    <Card
      title="Waiting for approval"
      all={addressOf('approvals')}
      rows={requests
        .filter(({ state }) => state === 'waiting')
        .sort((one, other) => (other.asked?.atMs ?? 0) - (one.asked?.atMs ?? 0))
        .map(({ accessor, asked: person, capability, path }) => ({
          key: accessor,
          href: addressOf('approvals', accessor),
          icon: 'approve',
          text: path,
          about: `${person?.name || 'Somebody'} wants to ${capability}`,
        }))}
    />
  );
}

function Ending() {
  const [loaded] = useResponse(() => call('inventory.listEnding'), []);
  const endings = loaded.kind === 'failed' ? [] : (loaded.value?.endings ?? []);
  return (
    <Card
      title="Expiring this week"
      all={addressOf('inventory')}
      rows={endings
        .filter(({ endsAtMs }) => endsAtMs < Date.now() + WEEK_MS)
        .map(({ kind, path, name, endsAtMs }) => ({
          key: `${kind} ${path} ${name}`,
          href: kind === 'secret' ? pageOf(path) : addressOf('inventory'),
          icon: kind === 'secret' ? 'secret' : 'letter',
          text: name || path,
          about: <When ms={endsAtMs} />,
        }))}
    />
  );
}

function Advice() {
  const [loaded] = useResponse(recentChecks, []);
  if (loaded.kind !== 'here') return null;
  const link = { href: addressOf('doctor'), about: '' };
  const rows = loaded.value
    .filter(({ result }) => result === 'trouble')
    .map(({ title }): Row => ({ ...link, key: title, icon: 'warning', text: title }));
  const unknown = loaded.value.filter(({ result }) => result === 'unknown').length;
  const about = unknown > 0 && `${unknown} could not be checked`;
  rows.push({ ...link, key: '', icon: 'list', text: 'Run all checks', about });
  return <Card title="Recommended" rows={rows} />;
}

interface Row {
  readonly key: string;
  readonly href: string;
  readonly icon: IconName;
  readonly text: string;
  readonly about: ComponentChildren;
}

/**
 * A short list of links; nothing if it is empty.
 * @param props.all the page with the whole list. If there is one, the card shows only the first rows.
 */
function Card(props: {
  readonly title: string;
  readonly rows: readonly Row[];
  readonly all?: string;
}) {
  const { title, rows, all } = props;
  if (rows.length === 0) return null;
  const visible = all === undefined ? rows : rows.slice(0, SHOWN);
  return (
    <section>
      <h2>{title}</h2>
      <ul class="rows">
        {visible.map(({ key, href, icon, text, about }) => (
          <li key={key}>
            <a href={href}>
              <Icon name={icon} />
              <span class="path">{text}</span>
              <span class="aside">{about}</span>
            </a>
          </li>
        ))}
      </ul>
      {all !== undefined && visible.length < rows.length && (
        <p class="hint">
          <a href={all}>{rows.length - visible.length} more</a>
        </p>
      )}
    </section>
  );
}
