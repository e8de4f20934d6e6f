import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { locationOf } from '../secret/location.ts';
import { ENVIRONMENT_FIELDS } from '../secret/tags.tsx';

/** Marks a field as belonging to its environment, in each of these secrets. */
export function MarkDialog(props: {
  readonly field: string;
  readonly paths: readonly string[];
  readonly onClose: () => void;
  readonly onDone: () => void;
}) {
  const { field, paths, onClose, onDone } = props;
  return (
    <FormDialog
      title={`Keep ${field} separate?`}
      button="Keep separate"
      onClose={onClose}
      onDone={onDone}
      onSubmit={() => Promise.all(paths.map((path) => mark(path, field)))}
    >
      <p>
        Each environment keeps its own value, and promotions leave it alone. To undo this, edit the
        tag <code>{ENVIRONMENT_FIELDS}</code> of {paths.join(', ')}.
      </p>
    </FormDialog>
  );
}

async function mark(path: string, field: string): Promise<void> {
  const { mount, inside } = await locationOf(path);
  const secret = { mount: mount.path, path: inside };
  const { customMetadata } = await call('kv.getMetadata', secret);
  const marks = (customMetadata[ENVIRONMENT_FIELDS] ?? '')
    .split(',')
    .flatMap((one) => one.trim() || []);
  if (marks.includes(field)) return;
  const entries = { [ENVIRONMENT_FIELDS]: [...marks, field].join(',') };
  await call('kv.patchMetadata', { ...secret, customMetadata: { entries } });
}
