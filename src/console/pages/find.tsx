import { useEffect, useRef, useState } from 'preact/hooks';
import { Home } from '../home/home.tsx';
import { addressOf, go } from '../parts/address.ts';
import { capabilitiesAt, may } from '../parts/call.ts';
import { Command } from '../parts/command.tsx';
import { Icon } from '../parts/icon.tsx';
import { Problem } from '../parts/notice.tsx';
import { PageHead } from '../parts/page-head.tsx';
import type { PageProps } from '../parts/page-props.ts';
import { useAnswer } from '../parts/use-answer.ts';
import { NewSecret } from '../secret/folder-actions.tsx';
import { startingPlaces } from '../secret/reachable-names.tsx';
import { pageOf, SearchBox } from '../secret/search-box.tsx';

/** Delay before a search goes into the address, because browsers limit how often a page may change it. */
const PAUSE_MS = 150;

/** The first page: finds a secret by any part of its name, and shows what the user may want to do next. */
export function FindPage({ query }: PageProps) {
  const asked = query.get('q') ?? '';
  const [text, onText] = useState(asked);
  const stored = useRef(asked);
  // Runs when another link to this page or the back button was used.
  useEffect(() => {
    if (asked !== stored.current) onText(asked);
    stored.current = asked;
  }, [asked]);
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
      <PageHead title="Home">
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
  const [asked] = useAnswer(startingPlaces, []);
  if (asked.kind === 'failed') return <Problem error={asked.error} />;
  const places = asked.value;
  if (places === undefined) return null;
  return (
    <section>
      <h2>Browse</h2>
      {places.length === 0 && <NoEngines />}
      <ul class="rows">
        {places.map(({ path, description }) => (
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
  const [asked] = useAnswer(() => capabilitiesAt([ENGINES]), []);
  if (asked.kind !== 'here') return null;
  const isOperator = ['create', 'update'].some((one) => may(asked.value, ENGINES, one));
  return (
    <p class="empty">
      {isOperator ? (
        <>
          Nothing can be stored here yet. This makes a place for secrets:{' '}
          <Command words={['secrets', 'enable', '--path', 'secret', 'kv']} />
        </>
      ) : (
        'There is no folder here that you may list. If you know the path of a secret, type it above.'
      )}
    </p>
  );
}
