import type { ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { TextField } from '../components/field.tsx';
import { Icon } from '../components/icon.tsx';
import { CallError } from '../components/post.ts';
import { showToast } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';
import { deleteVersion, rightsAt } from './kv.ts';
import type { ListedSecret } from './listed-secrets.ts';
import { locationOf, type SecretLocation, splitPath } from './location.ts';
import { changeTags } from './tags.tsx';
import { about } from './versions.tsx';

interface Chosen extends SecretLocation {
  readonly path: string;
  readonly version: number;
}

/** Reverts what was done with one secret. */
type Undo = () => Promise<unknown>;

type Question = 'move' | 'tag' | 'delete' | 'restore' | 'purge';

/** The bar with actions for all selected secrets. It stays at the bottom of the window. */
export function BulkActions(props: {
  readonly secrets: readonly ListedSecret[];
  readonly isDeleted: boolean;
  readonly onClear: () => void;
  readonly onDone: () => void;
}) {
  const { secrets, isDeleted, onClear, onDone } = props;
  const [question, setQuestion] = useState<Question | undefined>(undefined);
  const first = secrets[0]?.path ?? '';
  const [rights] = useResponse(() => questionsAt(first), [first]);
  const can = rights.kind === 'failed' ? undefined : rights.value;
  const actions = isDeleted
    ? ([
        ['restore', 'Restore'],
        ['purge', 'Delete permanently'],
      ] as const)
    : ([
        ['move', 'Move'],
        ['tag', 'Tag'],
        ['delete', 'Delete'],
      ] as const);
  return (
    <section class="several" aria-label="Selected secrets">
      <span role="status">{countOf(secrets)}</span>
      {actions.map(
        ([name, title]) =>
          can?.has(name) === true && (
            <button key={name} type="button" onClick={() => setQuestion(name)}>
              {title}
            </button>
          ),
      )}
      <button
        type="button"
        class="icon-only"
        aria-label="Clear selection"
        data-escape
        onClick={onClear}
      >
        <Icon name="close" />
      </button>
      {question !== undefined && (
        <BulkDialog
          question={question}
          secrets={secrets}
          onClose={() => setQuestion(undefined)}
          onDone={onDone}
        />
      )}
    </section>
  );
}

function countOf({ length }: readonly unknown[]): string {
  return `${length} secret${length === 1 ? '' : 's'}`;
}

/** Returns the user's rights for a selection. Policies are usually the same for all; otherwise the vault refuses. */
async function questionsAt(path: string): Promise<ReadonlySet<Question>> {
  const can = await rightsAt(await locationOf(path));
  const allowed: readonly (readonly [Question, boolean])[] = [
    ['move', can.move],
    ['tag', (can.writeMetadata || can.patchMetadata) && can.metadata],
    ['delete', can.deleteVersions || can.deleteNewest],
    ['restore', can.undelete],
    ['purge', can.erase],
  ];
  return new Set(allowed.flatMap(([name, is]) => (is ? [name] : [])));
}

type Typed = (name: string) => string;

interface Action {
  readonly title: (secrets: string) => string;
  readonly text?: string;
  readonly button: string;
  readonly isDangerous?: true;
  readonly fields?: (folder: string) => ComponentChildren;
  /** The verb for the message afterwards, as in "3 secrets are moved". */
  readonly done: string;
  readonly run: (secret: Chosen, typed: Typed) => Promise<Undo | undefined>;
}

/** A text field with an initial value. */
function StartedField(props: {
  readonly label: string;
  readonly name: string;
  readonly start: string;
  readonly hint?: string;
  readonly autofocus?: boolean;
}) {
  const { start, ...field } = props;
  const [value, setValue] = useState(start);
  return <TextField {...field} value={value} onValue={setValue} required />;
}

/** @throws CallError if its value was destroyed */
async function undelete(secret: Chosen): Promise<void> {
  const request = { ...about(secret), versions: [secret.version] };
  const { passedOver } = await call('kv.undelete', request);
  if (passedOver.length > 0)
    throw new CallError({
      code: 'kv.destroyed',
      message: `${secret.path} was destroyed, so there is nothing to restore`,
    });
}

const ACTIONS: Readonly<Record<Question, Action>> = {
  move: {
    title: (secrets) => `Move ${secrets}`,
    button: 'Move',
    fields: (folder) => (
      <StartedField
        label="Target folder"
        name="folder"
        start={folder}
        hint="They keep their versions, owner and tags. Programs have to use the new path."
        autofocus
      />
    ),
    done: 'moved',
    async run(secret, typed) {
      const folder = typed('folder').replace(/^\/+|\/+$/g, '');
      const to = `${folder}/${splitPath(secret.path)[1]}`;
      const target = await locationOf(to);
      const [atSource, atTarget] = await Promise.all([rightsAt(secret), rightsAt(target)]);
      await call('kv.move', { ...about(secret), to });
      const undo = () => call('kv.move', { ...about(target), to: secret.path });
      return atTarget.move && atSource.moveHere ? undo : undefined;
    },
  },
  tag: {
    title: (secrets) => `Set an owner or tag on ${secrets}`,
    button: 'Set',
    fields: () => (
      <div class="pair">
        <StartedField label="Name" name="name" start="owner" />
        <TextField label="Value" name="text" hint="Leave empty to remove the tag." autofocus />
      </div>
    ),
    done: 'changed',
    async run(secret, typed) {
      const { customMetadata: before } = await call('kv.getMetadata', about(secret));
      const { [typed('name')]: _, ...others } = before;
      const text = typed('text');
      const after = text === '' ? others : { ...others, [typed('name')]: text };
      await changeTags(secret, before, after);
      return () => changeTags(secret, after, before);
    },
  },
  delete: {
    title: (secrets) => `Delete ${secrets}?`,
    text: 'Programs can no longer read them. They can be restored under “Deleted”.',
    button: 'Delete',
    isDangerous: true,
    done: 'deleted',
    async run(secret) {
      const rights = await rightsAt(secret);
      await deleteVersion({ location: secret, rights }, secret.version);
      return rights.undelete ? () => undelete(secret) : undefined;
    },
  },
  restore: {
    title: (secrets) => `Restore ${secrets}?`,
    button: 'Restore',
    done: 'restored',
    async run(secret) {
      await undelete(secret);
      return undefined;
    },
  },
  purge: {
    title: (secrets) => `Delete ${secrets} permanently?`,
    text: 'All versions are erased. This cannot be undone.',
    button: 'Delete permanently',
    isDangerous: true,
    done: 'deleted permanently',
    async run(secret) {
      await call('kv.deleteMetadata', about(secret));
      return undefined;
    },
  },
};

/** Maximum number of concurrent requests. */
const AT_ONCE = 4;

function BulkDialog(props: {
  readonly question: Question;
  readonly secrets: readonly ListedSecret[];
  readonly onClose: () => void;
  readonly onDone: () => void;
}) {
  const { question, secrets, onClose, onDone } = props;
  const { title, text, button, isDangerous, fields, done, run } = ACTIONS[question];
  /** The undo actions of the secrets that are done, in case others fail. */
  const undos = useRef(new Map<string, Undo | undefined>());
  const [folder] = splitPath(secrets[0]?.path ?? '');
  const close = () => {
    onClose();
    if (undos.current.size > 0) onDone();
  };
  const submit = async (typed: Typed) => {
    const left = secrets.filter(({ path }) => !undos.current.has(path));
    await eachOf(left, async ({ path, version = 0 }) => {
      const location = await locationOf(path);
      undos.current.set(path, await run({ ...location, path, version }, typed));
    });
    const undo = [...undos.current.values()].flatMap((one) => one ?? []);
    const sentence = `${countOf(secrets)} ${secrets.length === 1 ? 'was' : 'were'} ${done}`;
    showToast(
      sentence,
      undo.length < secrets.length
        ? undefined
        : () => {
            eachOf(undo, (one) => one())
              .catch((error: unknown) => showToast(error instanceof Error ? error.message : ''))
              .finally(onDone);
          },
    );
  };
  return (
    <FormDialog
      title={title(countOf(secrets))}
      button={button}
      {...(isDangerous === undefined ? {} : { isDangerous })}
      onClose={close}
      onSubmit={submit}
    >
      {text !== undefined && <p>{text}</p>}
      {fields?.(folder)}
    </FormDialog>
  );
}

/**
 * Runs an action for each item, a few at a time. A failure does not stop the others.
 * @throws CallError the first failure
 */
async function eachOf<One>(
  all: readonly One[],
  work: (item: One) => Promise<unknown>,
): Promise<void> {
  const left = [...all];
  const failures: unknown[] = [];
  const next = async (): Promise<void> => {
    for (let item = left.shift(); item !== undefined; item = left.shift())
      await work(item).catch((error: unknown) => failures.push(error));
  };
  await Promise.all(Array.from({ length: AT_ONCE }, next));
  const [first] = failures;
  if (first === undefined) return;
  if (!(first instanceof CallError) || failures.length === 1) throw first;
  throw new CallError({
    code: first.code,
    message: `${first.message}. ${failures.length - 1} more failed`,
  });
}
