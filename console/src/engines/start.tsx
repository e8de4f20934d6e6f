import type { ComponentChildren } from 'preact';
import { Empty } from '../components/empty.tsx';
import { PolicyManagers } from '../components/policy-managers.tsx';

/** The empty state of an engine's page: what the engine is for, and how to begin. */
export function Start(props: {
  readonly title: string;
  readonly children: ComponentChildren;
  /** The label of the set-up button; undefined if the user may not set the engine up. */
  readonly button: string | undefined;
  /** Whether the page leads to mounts with which the user may do something else. */
  readonly hasMounts?: boolean;
  readonly onStart: () => void;
}) {
  const { title, children, button, onStart } = props;
  const action =
    button === undefined ? (
      !props.hasMounts && (
        <p>
          You do not have access to anything here. <PolicyManagers />
        </p>
      )
    ) : (
      <button type="button" class="strong" onClick={onStart}>
        {button}
      </button>
    );
  return (
    <Empty title={title} action={action}>
      {children}
    </Empty>
  );
}
