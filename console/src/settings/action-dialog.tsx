import { useState } from 'preact/hooks';
import type {
  SettingAction,
  SettingDraft,
  Values,
} from '../../../src/formats/setting-pages/index.ts';
import { Dialog } from '../components/dialog.tsx';
import { Form } from '../components/form.tsx';
import { saveFile } from '../components/save-file.ts';
import { showToast } from '../components/toast.tsx';
import { IssuedDialog } from '../engines/issued.tsx';
import { QrCode } from '../qr/qr-code.tsx';
import { draftOf, submit } from './described.ts';
import { Fields } from './fields.tsx';
import { valueText } from './value-list.tsx';

export interface Outcome {
  readonly draft: SettingDraft;
  readonly response: Values;
}

/** Runs an action of a setting, such as signing a CSR with a role, and shows its results. */
export function ActionDialog(props: {
  readonly address: string;
  readonly action: SettingAction;
  readonly onClose: () => void;
}) {
  const { address, action, onClose } = props;
  const [changes, setChanges] = useState<Values>({});
  const [outcome, setOutcome] = useState<Outcome>();
  const change = { address, changes, action: action.operation };
  const run = async () => {
    const draft = await draftOf(change);
    const response = await submit(draft);
    if (draft.results.length > 0) return setOutcome({ draft, response });
    showToast(`${action.title}: done`);
    onClose();
  };
  if (outcome) return <Results title={action.title} {...outcome} onClose={onClose} />;
  return (
    <Dialog title={action.title} onClose={onClose}>
      <Form button={action.title} onSubmit={run} onCancel={onClose}>
        <p>{action.about}</p>
        <Fields of={action} change={change} onChanges={setChanges} />
      </Form>
    </Dialog>
  );
}

export function Results(props: Outcome & { readonly title: string; readonly onClose: () => void }) {
  const { draft, response, ...dialog } = props;
  const values = draft.results.flatMap((field) => {
    const value = valueText(field, response[field.name]);
    return value === ''
      ? []
      : {
          name: field.label,
          value,
          isSecret: field.isSecret,
          isLong: value.startsWith('-----BEGIN'),
        };
  });
  const url = values.find(({ value }) => value.startsWith('otpauth:'))?.value;
  const files = values
    .filter(({ isLong }) => isLong)
    .map(({ name, value }) => (
      <button
        key={name}
        type="button"
        onClick={() => saveFile(`${name.toLowerCase()}.pem`, `${value}\n`)}
      >
        Download {name}
      </button>
    ));
  return (
    <IssuedDialog
      {...dialog}
      about="Copy what you need before you close this."
      values={values}
      actions={files}
    >
      {url && <QrCode text={url} label="The key, for an authenticator app" />}
    </IssuedDialog>
  );
}
