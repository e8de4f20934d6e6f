import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { Icon } from './icon.tsx';

/** A part of a page that can be opened. Its content is only loaded then. */
export function Section(props: {
  readonly title: string;
  /** Whether the section is open at first. */
  readonly isOpen?: boolean;
  readonly children: () => ComponentChildren;
}) {
  const { title, isOpen = false, children } = props;
  const [isNowOpen, setOpen] = useState(isOpen);
  const [wasOpened, setOpened] = useState(isOpen);
  return (
    <details
      class="section"
      open={isNowOpen}
      onToggle={({ currentTarget: { open } }) => {
        setOpen(open);
        if (open) setOpened(true);
      }}
    >
      <summary>
        <h2>{title}</h2>
        <Icon name="down" />
      </summary>
      {wasOpened && <div class="inside">{children()}</div>}
    </details>
  );
}
