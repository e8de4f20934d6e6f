import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { FormDialog } from './dialog.tsx';

/** A button that asks before it takes something away. Its children describe the consequences. */
export function ConfirmButton(props: {
  readonly verb: string;
  readonly what: string;
  readonly onConfirm: () => Promise<unknown>;
  readonly children: ComponentChildren;
}) {
  const { verb, what, onConfirm, children } = props;
  const [isOpen, setOpen] = useState(false);
  const label = `${verb} ${what}`;
  return (
    <>
      <button type="button" class="danger" aria-label={label} onClick={() => setOpen(true)}>
        {verb}
      </button>
      {isOpen && (
        <FormDialog
          title={`${label}?`}
          button={verb}
          isDangerous
          onClose={() => setOpen(false)}
          onSubmit={onConfirm}
        >
          <p>{children}</p>
        </FormDialog>
      )}
    </>
  );
}
