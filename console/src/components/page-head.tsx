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
  /** The pages above, if they are no folders. */
  readonly trail?: Links;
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
        {props.trail && <Trail label="Parent pages" links={props.trail} />}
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
  const links = names.map((title, at) => ({
    title,
    href: addressOf('folder', `${names.slice(0, at + 1).join('/')}/`),
  }));
  return <Trail label="Parent folders" links={links} />;
}

type Links = readonly { readonly href: string; readonly title: string }[];

function Trail({ label, links }: { readonly label: string; readonly links: Links }) {
  return (
    <nav class="folders" aria-label={label}>
      <ol>
        {links.map(({ href, title }) => (
          <li key={href}>
            <a href={href} data-escape>
              {title}
            </a>
          </li>
        ))}
      </ol>
    </nav>
  );
}
