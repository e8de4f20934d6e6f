import { useEffect, useRef, useState } from 'preact/hooks';
import { addressOf, go } from '../components/address.ts';
import { capabilitiesAt, may } from '../components/call.ts';
import { Command } from '../components/command.tsx';
import { Icon } from '../components/icon.tsx';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { useResponse } from '../components/use-response.ts';
import { Home } from '../home/home.tsx';
import { NewSecret } from '../secret/folder-actions.tsx';
import { startFolders } from '../secret/reachable-names.tsx';
import { pageOf, SearchBox } from '../secret/search-box.tsx';

/** Delay before a search goes into the address, because browsers limit how often a page may change it. */
const PAUSE_MS = 150;

/** The first page: finds a secret by any part of its name, and shows what the user may want to do next. */
export function FindPage({ query }: PageProps) {
  const queryText = query.get('q') ?? '';
  const [text, onText] = useState(queryText);
  const stored = useRef(queryText);
  // Runs when another link to this page or the back button was used.
  useEffect(() => {
    if (queryText !== stored.current) onText(queryText);
    stored.current = queryText;
  }, [queryText]);
  // Stores the search in the address, so that it is still there when the user returns from a secret.
  useEffect(() => {
    const timer = setTimeout(() => {
      if (text === stored.current) return;
      stored.current = text;
      go(addressOf('', '', { q: text }), 'instead');
    }, PAUSE_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return (
    <>
      <PageHead title="Secrets">
        <NewSecret />
      </PageHead>
      <SearchBox
        label="Find a secret by name, owner, tag or path"
        text={text}
        onText={onText}
        isFirst
      />
      {text.trim() === '' && (
        <>
          <Home />
          <Engines />
        </>
      )}
    </>
  );
}

function Engines() {
  const [loaded] = useResponse(startFolders, []);
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  const starts = loaded.value;
  if (starts === undefined) return null;
  return (
    <section>
      <h2>Browse</h2>
      {starts.length === 0 && <NoEngines />}
      <ul class="rows">
        {starts.map(({ path, description }) => (
          <li key={path}>
            <a href={pageOf(path)}>
              <Icon name={/^[^/]+\/$/.test(path) ? 'engine' : 'folder'} />
              <span class="path">{path}</span>
              <span class="about">{description}</span>
            </a>
          </li>
        ))}
      </ul>
    </section>
  );
}

const ENGINES = 'sys/mounts/secret';

/** Shown in a new namespace, which has no engines yet. */
function NoEngines() {
  const [loaded] = useResponse(() => capabilitiesAt([ENGINES]), []);
  if (loaded.kind !== 'here') return null;
  const isOperator = ['create', 'update'].some((capability) =>
    may(loaded.value, ENGINES, capability),
  );
  return (
    <p class="empty">
      {isOperator ? (
        <>
          No key-value secrets engine is enabled here yet. To enable one, run{' '}
          <Command words={['secrets', 'enable', '--path', 'secret', 'kv']} />
        </>
      ) : (
        'There are no folders here that you can list. If you know the path of a secret, type it above.'
      )}
    </p>
  );
}
