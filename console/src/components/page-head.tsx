import { type ComponentChildren, createContext } from 'preact';
import { useContext, useEffect, useRef } from 'preact/hooks';
import { addressOf } from './address.ts';
import type { IconName } from './icon.tsx';

/** The current row of `pages.ts`. */
export const CurrentPage = createContext<{
  readonly title: string;
  readonly about?: string;
  readonly menu?: { readonly icon: IconName };
}>({ title: '' });

/**
 * The heading of a page, with its actions. It sets the title of the browser's tab. When the page is opened
 * from another one, it gets the keyboard focus, so that screen readers begin there.
 */
export function PageHead(props: {
  readonly title: string;
  /** The folders above, such as "secret/team/". */
  readonly within?: string;
  readonly children?: ComponentChildren;
}) {
  const { title, within = '', children } = props;
  const page = useContext(CurrentPage);
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    document.title = `${within}${title} - Strongroom`;
    // After a page load, the focus stays at the top. A field that has it keeps it.
    const { activeElement } = document;
    if (hasMoved && (activeElement === null || activeElement === document.body))
      heading.current?.focus({ preventScroll: true });
    hasMoved = true;
  }, [title, within]);
  return (
    <header class="page-head">
      <div>
        {within !== '' && <Folders path={within} />}
        <h1 ref={heading} tabIndex={-1}>
          {title}
        </h1>
        {title === page.title && page.about !== undefined && <p>{page.about}</p>}
      </div>
      {children !== undefined && <div class="actions">{children}</div>}
    </header>
  );
}

let hasMoved = false;

/** Links to the folders above a path that ends with "/". */
export function Folders({ path }: { readonly path: string }) {
  const names = path.split('/').slice(0, -1);
  return (
    <nav class="folders" aria-label="Parent folders">
      <ol>
        {names.map((name, at) => {
          const folder = `${names.slice(0, at + 1).join('/')}/`;
          return (
            <li key={folder}>
              <a href={addressOf('folder', folder)} data-escape>
                {name}
              </a>
            </li>
          );
        })}
      </ol>
    </nav>
  );
}
