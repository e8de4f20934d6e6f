import { useState } from 'preact/hooks';
import { addressOf, go, setUnsaved } from '../components/address.ts';
import { TextField } from '../components/field.tsx';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { PolicyManagers } from '../components/policy-managers.tsx';
import { showToast } from '../components/toast.tsx';
import { useDebounced } from '../components/use-debounced.ts';
import { useAction, useResponse } from '../components/use-response.ts';
import { Editor } from '../secret/editor.tsx';
import { mayCreate, writeSecret } from '../secret/kv.ts';
import { locationOf, reachableMounts, splitPath } from '../secret/location.ts';
import { jsonOf, type Member } from '../secret/members.ts';
import { type NewPath, newPath } from '../secret/new-path.ts';

const PAUSE_MS = 250;

/** Creates a secret. It never overwrites an existing one. */
export function NewPage({ path: input }: PageProps) {
  const [path, setPath] = useState(input);
  const { isDoing, error, run } = useAction();
  const typed = path.trim().replace(/^\/+/, '');
  const [mounts] = useResponse(reachableMounts, []);
  // Without the list of engines, the vault decides about the path as it was typed.
  const target: NewPath =
    mounts.kind === 'here'
      ? newPath(typed, mounts.value)
      : /^[^/]+\/.*[^/]$/.test(typed)
        ? { kind: 'whole', path: typed, isCompleted: false }
        : { kind: 'incomplete' };
  const isWhole = target.kind === 'whole';
  const wanted = isWhole ? target.path : typed;
  const settled = useDebounced(isWhole ? wanted : '', PAUSE_MS);
  const [loaded] = useResponse(
    () => (settled === '' ? Promise.resolve(true) : mayCreate(settled)),
    [settled],
  );
  const isRefused =
    loaded.kind === 'failed'
      ? loaded.error.code === 'auth.permission-denied'
      : loaded.kind === 'here' && !loaded.value;
  const save = (members: readonly Member[]) =>
    run(async () => {
      if (!isWhole) return;
      await writeSecret(await locationOf(wanted), jsonOf(members), 0);
      setUnsaved(false);
      showToast('Saved');
      go(addressOf('secret', wanted));
    });
  const isTaken = error?.code === 'kv.check-and-set-mismatch';
  return (
    <>
      <PageHead title="New secret" />
      <TextField
        label="Path"
        value={path}
        onValue={setPath}
        hint="Such as secret/team/db. Folders are created automatically."
        problem={
          target.kind === 'incomplete' && typed !== input
            ? 'Add the name of the secret.'
            : undefined
        }
        autocapitalize="none"
        autofocus
      />
      {isWhole && target.isCompleted && (
        <Notice kind="fact">
          It will be saved as <code>{wanted}</code>, because a path begins with its secrets engine.
        </Notice>
      )}
      {target.kind === 'unclear' && <ChooseEngine choices={target.choices} onChoose={setPath} />}
      {isTaken ? (
        <Notice kind="problem">
          A secret already exists at this path. <a href={addressOf('edit', wanted)}>Edit it</a>, or
          choose another path.
        </Notice>
      ) : (
        <Problem error={error} />
      )}
      {isWhole && isRefused && (
        <Notice kind="warning">
          You do not have permission to create a secret at this path. <PolicyManagers />
        </Notice>
      )}
      <Editor
        base={[]}
        button="Save"
        back={input === '' ? addressOf('') : addressOf('folder', splitPath(`${input}-`)[0])}
        isDoing={isDoing || !isWhole || isRefused}
        onSave={save}
      />
    </>
  );
}

function ChooseEngine(props: {
  readonly choices: readonly string[];
  readonly onChoose: (path: string) => void;
}) {
  const { choices, onChoose } = props;
  if (choices.length === 0)
    return (
      <Notice kind="warning">
        There is no key-value secrets engine here that you may use. <PolicyManagers />
      </Notice>
    );
  return (
    <Notice kind="warning">
      A path must begin with a key-value secrets engine. Choose where to save it:
      <p class="answers">
        {choices.map((choice) => (
          <button key={choice} type="button" onClick={() => onChoose(choice)}>
            {choice}
          </button>
        ))}
      </p>
    </Notice>
  );
}
