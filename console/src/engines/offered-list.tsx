import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { addressOf } from '../components/address.ts';
import type { Offered } from './offered.ts';

const SHOWN = 20;

/** Roles or keys of all engines, each with what the user can do with it. Long lists have a filter. */
export function OfferedList(props: {
  readonly title: string;
  readonly offered: readonly Offered[];
  /** The folder of their settings in the mount, such as "roles". */
  readonly folder: string;
  /** A button or link for a row. */
  readonly action: (offer: Offered) => ComponentChildren;
}) {
  const { title, offered, action } = props;
  const [text, setText] = useState('');
  const [isAll, setAll] = useState(false);
  const isMixed = new Set(offered.map(({ mount }) => mount)).size > 1;
  const found = offered.filter(({ mount, name }) =>
    `${mount}/${name}`.toLowerCase().includes(text.trim().toLowerCase()),
  );
  const visible = isAll ? found : found.slice(0, SHOWN);
  return (
    <section class="panel">
      <header class="section-head">
        <h2>{title}</h2>
        {offered.length > SHOWN && (
          <input
            type="search"
            aria-label={`Find in ${title.toLowerCase()}`}
            placeholder="Find"
            autocomplete="off"
            value={text}
            onInput={(event) => setText(event.currentTarget.value)}
          />
        )}
      </header>
      {visible.length === 0 ? (
        <p class="empty">No results.</p>
      ) : (
        <ul class="offers">
          {visible.map((offer) => (
            <li key={`${offer.mount}/${offer.name}`}>
              <span class="path">
                {isMixed && <span class="within">{offer.mount}/</span>}
                {offer.name}
              </span>
              <span class="buttons">
                {action(offer)}
                <a
                  class="button"
                  aria-label={`Settings of ${offer.name}`}
                  href={addressOf('settings', `${offer.mount}/${props.folder}/${offer.name}`)}
                >
                  Settings
                </a>
              </span>
            </li>
          ))}
        </ul>
      )}
      {found.length > visible.length && (
        <p class="more-rows">
          <button type="button" onClick={() => setAll(true)}>
            Show {found.length - visible.length} more
          </button>
        </p>
      )}
    </section>
  );
}

export function OfferedButton(props: {
  readonly text: string;
  readonly name: string;
  readonly isDoing?: boolean;
  readonly onClick: () => void;
}) {
  const { text, name, isDoing = false, onClick } = props;
  return (
    <button type="button" aria-label={`${text}: ${name}`} aria-disabled={isDoing} onClick={onClick}>
      {text}
    </button>
  );
}
