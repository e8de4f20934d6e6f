import { useState } from 'preact/hooks';
import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { showToast } from '../components/toast.tsx';

/** The request of a promotion. The details of an approval leave out empty fields. */
export interface Promotion {
  readonly mount: string;
  readonly path?: string;
  readonly secrets: readonly { readonly name?: string; readonly toVersion?: number }[];
  readonly promotedAtMs?: number;
}

/** A button that undoes a whole promotion. */
export function UndoPromotion(props: {
  readonly promotion: Promotion;
  readonly onDone?: () => void;
}) {
  const { mount, path = '', promotedAtMs = 0 } = props.promotion;
  const [isOpen, setOpen] = useState(false);
  const secrets = props.promotion.secrets.map(({ name = '', toVersion = 0 }) => ({
    name,
    version: toVersion + 1,
  }));
  const undo = async () => {
    await call('kv.undoPromotion', { mount, path, secrets, promotedAtMs });
    showToast('The promotion was undone');
    props.onDone?.();
  };
  return (
    <>
      <button type="button" onClick={() => setOpen(true)}>
        Undo promotion
      </button>
      {isOpen && (
        <FormDialog
          title="Undo the promotion?"
          button="Undo"
          onClose={() => setOpen(false)}
          onSubmit={undo}
        >
          <p>
            This restores the previous values in <code>{`${mount}/${path}`}</code>, and deletes
            secrets that the promotion created. If a secret has changed since, nothing is undone.
          </p>
        </FormDialog>
      )}
    </>
  );
}
