import type { ComponentChildren } from 'preact';
import { useContext } from 'preact/hooks';
import { Icon, type IconName } from './icon.tsx';
import { CurrentPage } from './page-head.tsx';

/** What a page shows while it has no content: what will be there, and the first step. */
export function Empty(props: {
  readonly title: string;
  /** By default, that of the page's tab. */
  readonly icon?: IconName;
  readonly children: ComponentChildren;
  readonly action?: ComponentChildren;
}) {
  const { menu } = useContext(CurrentPage);
  const { title, icon = menu?.icon ?? 'folder', children, action } = props;
  return (
    <section class="empty-page">
      <Icon name={icon} />
      <h2>{title}</h2>
      <p>{children}</p>
      {action}
    </section>
  );
}
