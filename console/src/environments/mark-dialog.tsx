import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { locationOf } from '../secret/location.ts';
import { ENVIRONMENT_FIELDS } from '../secret/tags.tsx';

const TAG_BYTES_MAX = 512;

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
  const marksAt = (tag: string) =>
    (customMetadata[tag] ?? '').split(',').flatMap((one) => one.trim() || []);
  const tags = Object.keys(customMetadata).filter((tag) => tag.startsWith(ENVIRONMENT_FIELDS));
  if (tags.flatMap(marksAt).includes(field)) return;
  const extended = (tag: string) => [...marksAt(tag), field].join(',');
  const isFull = (tag: string) => new TextEncoder().encode(extended(tag)).length > TAG_BYTES_MAX;
  let key = ENVIRONMENT_FIELDS;
  for (let next = 2; tags.includes(key) && isFull(key); next++)
    key = `${ENVIRONMENT_FIELDS}_${next}`;
  const entries = { [key]: extended(key) };
  await call('kv.patchMetadata', { ...secret, customMetadata: { entries } });
}
