import { useState } from 'preact/hooks';
import { call } from '../components/call.ts';
import { Dialog } from '../components/dialog.tsx';
import { CheckField, SelectField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { useSelection } from '../components/selection.tsx';
import { State } from '../components/state.tsx';
import { Table } from '../components/table.tsx';
import { showToast } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';
import { FieldName } from './comparison-table.tsx';
import { environmentName } from './environment-name.ts';
import type { Promotion } from './undo-promotion.tsx';

type Preview = ResponseFields<'kv.previewPromotion'>;
type Secret = Preview['secrets'][number];
type Row = Secret['fields'][number] & { readonly secret: Secret };

/** The actions that write. All others leave a field alone. */
const WRITES: Readonly<Record<string, readonly ['good' | 'warning' | 'danger', string]>> = {
  add: ['good', 'Add'],
  change: ['warning', 'Change'],
  overwrite: ['warning', 'Overwrite unseen'],
  remove: ['danger', 'Remove'],
};

/** Shows what a promotion would change, and writes the fields that the user selects. */
export function PromoteDialog(props: {
  readonly folder: string;
  /** The environments, in the order in which a change passes through them. */
  readonly paths: readonly string[];
  readonly onClose: () => void;
  readonly onDone: (promotion: Promotion) => void;
}) {
  const { folder, paths, onClose, onDone } = props;
  const [from, setFrom] = useState(paths.at(-2) ?? '');
  const [to, setTo] = useState(paths.at(-1) ?? '');
  const [prune, setPrune] = useState(false);
  const options = paths.map((path) => [path, environmentName(folder, path)] as const);
  return (
    <Dialog title="Promote" isWide onClose={onClose}>
      <div class="pair even">
        <SelectField label="From" value={from} options={options} onValue={setFrom} />
        <SelectField label="To" value={to} options={options} onValue={setTo} />
      </div>
      <CheckField
        label="Also remove fields that only the target has"
        isChecked={prune}
        onValue={setPrune}
      />
      {from === to ? (
        <p class="empty">Choose two different environments.</p>
      ) : (
        // The key discards the preview and the selection of other environments.
        <Changes
          key={`${from} ${to} ${prune}`}
          between={{ from, to, prune }}
          target={environmentName(folder, to)}
          onClose={onClose}
          onDone={onDone}
        />
      )}
    </Dialog>
  );
}

function Changes(props: {
  readonly between: { readonly from: string; readonly to: string; readonly prune: boolean };
  readonly target: string;
  readonly onClose: () => void;
  readonly onDone: (promotion: Promotion) => void;
}) {
  const { between, target, onClose, onDone } = props;
  const [loaded, again] = useResponse(() => call('kv.previewPromotion', between), []);
  const preview = loaded.kind === 'failed' ? undefined : loaded.value;
  const rows = (preview?.secrets ?? []).flatMap((secret) =>
    secret.fields.map((field): Row => ({ ...field, secret })),
  );
  const selection = useSelection(rows, keyOf, ({ secret, name, action }) =>
    action in WRITES ? `Promote ${secret.name} ${name}` : undefined,
  );
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  if (preview === undefined) return null;
  const promote = async () => {
    const [mount = '', ...inside] = between.to.split('/');
    const secrets = preview.secrets.flatMap((secret) => {
      const fields = secret.fields.filter((field) => selection.isSelected({ ...field, secret }));
      return fields.length === 0 ? [] : [{ ...secret, fields }];
    });
    const request = { mount, path: inside.join('/'), from: between.from, secrets };
    // After a refusal, the dialog shows what would change now.
    const { promotedAtMs } = await call('kv.promote', request).catch((error: unknown) => {
      again();
      throw error;
    });
    showToast(`Promoted to ${target}`);
    onClose();
    onDone({ ...request, promotedAtMs });
  };
  const obstacles = [
    ...preview.unlisted.map((path) => `${path}: you may not list it`),
    ...preview.blocked.map(({ name, why }) => `${between.from}${name}: ${why}`),
  ];
  return (
    <Form
      button={`Promote to ${target}`}
      isReady={loaded.kind === 'here' && selection.rows.length > 0}
      onCancel={onClose}
      onSubmit={promote}
    >
      {obstacles.length > 0 && (
        <Notice kind="warning">
          {obstacles.map((obstacle) => (
            <p key={obstacle}>Cannot promote {obstacle}.</p>
          ))}
        </Notice>
      )}
      <Table
        caption="What the promotion changes"
        columns={[
          {
            title: 'Field',
            isName: true,
            show: (row) => <FieldName secret={row.secret.name} field={row.name} />,
          },
          { title: `In ${target}`, show: ({ action }) => <Action action={action} /> },
        ]}
        rows={rows}
        keyOf={keyOf}
        selection={selection}
        empty="Nothing to promote."
      />
      {rows.length > 0 && (
        <p class="soft">
          Select the fields to promote. Each secret gets a new version, which you can roll back.
        </p>
      )}
    </Form>
  );
}

/** It contains the preview's digest, so a field that has changed since it was selected is no longer selected. */
function keyOf({ secret, name }: Row): string {
  return `${secret.name}\n${secret.check}\n${name}`;
}

function Action({ action }: { readonly action: string }) {
  const [kind, text] = WRITES[action] ?? ['plain', 'Kept separate'];
  return <State kind={kind}>{text}</State>;
}
