import { useEffect, useRef, useState } from 'preact/hooks';
import { addressOf, go } from '../components/address.ts';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { Browse } from '../home/browse.tsx';
import { Home } from '../home/home.tsx';
import { NewSecret } from '../secret/new-secret.tsx';
import { SearchBox } from '../secret/search-box.tsx';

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
          <Browse />
          <Home />
        </>
      )}
    </>
  );
}
