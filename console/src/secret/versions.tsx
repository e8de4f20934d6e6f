import { useState } from 'preact/hooks';
import { addressOf } from '../components/address.ts';
import { call } from '../components/call.ts';
import { Dialog, FormDialog } from '../components/dialog.tsx';
import { Problem } from '../components/notice.tsx';
import { Table } from '../components/table.tsx';
import { showToast, showWarnings } from '../components/toast.tsx';
import { asCallError, useResponse } from '../components/use-response.ts';
import { When } from '../components/when.tsx';
import { changesOf } from './changes.ts';
import { ChangesTable } from './changes-table.tsx';
import {
  deleteVersion,
  isGone,
  type Metadata,
  type OpenSecret,
  readSecret,
  type Version,
} from './kv.ts';
import type { SecretLocation } from './location.ts';

type Question =
  | { readonly kind: 'compare' | 'delete' | 'destroy' | 'renew'; readonly version: Version }
  | undefined;

/** Every stored version, with its actions. */
export function Versions(props: {
  readonly path: string;
  readonly secret: OpenSecret;
  readonly metadata: Metadata;
  readonly onChange: () => void;
}) {
  const { path, secret, metadata, onChange } = props;
  const { location, rights } = secret;
  const [question, setQuestion] = useState<Question>(undefined);
  const newest = metadata.currentVersion;
  const restore = ({ version }: Version) => restoreVersion(location, version, onChange);
  const close = () => setQuestion(undefined);
  const actions = (version: Version) => {
    const isEarlier = version.version !== newest && !isGone(version);
    const mayDelete = rights.deleteVersions || (rights.deleteNewest && version.version === newest);
    const button = (word: string, kind?: NonNullable<Question>['kind']) => (
      <button
        type="button"
        aria-label={`${word} version ${version.version}`}
        onClick={() => (kind === undefined ? restore(version) : setQuestion({ kind, version }))}
      >
        {word}
      </button>
    );
    return (
      <span class="buttons">
        {rights.read && isEarlier && button('Compare', 'compare')}
        {rights.write && isEarlier && button('Roll back', 'renew')}
        {rights.undelete && isGone(version) && !version.destroyed && button('Restore')}
        {mayDelete && !isGone(version) && button('Delete', 'delete')}
        {rights.destroy && !version.destroyed && button('Destroy', 'destroy')}
      </span>
    );
  };
  return (
    <>
      <Table
        caption="Versions"
        rows={[...metadata.versions].reverse()}
        keyOf={({ version }) => version}
        empty="Nothing has been written here yet."
        columns={[
          {
            title: 'Version',
            isName: true,
            show: ({ version }) => (
              <a
                href={addressOf(
                  'secret',
                  path,
                  version === newest ? {} : { version: `${version}` },
                )}
              >
                Version {version}
              </a>
            ),
          },
          { title: 'Written', show: ({ createdAtMs }) => <When ms={createdAtMs} /> },
          { title: 'By', show: ({ writtenBy }) => writtenBy || null },
          {
            title: 'State',
            show: (row) => <State version={row} isNewest={row.version === newest} />,
          },
          { title: '', show: actions, isRight: true },
        ]}
      />
      {question?.kind === 'compare' && (
        <Compare location={location} from={question.version.version} to={newest} onClose={close} />
      )}
      {question !== undefined && question.kind !== 'compare' && (
        <Confirm
          secret={secret}
          kind={question.kind}
          version={question.version.version}
          newest={newest}
          onClose={close}
          onDone={() => {
            const { kind, version } = question;
            if (kind === 'delete')
              showToast(
                `Version ${version.version} was deleted`,
                rights.undelete ? () => restore(version) : undefined,
              );
            onChange();
          }}
        />
      )}
    </>
  );
}

function State({ version, isNewest }: { readonly version: Version; readonly isNewest: boolean }) {
  const { destroyed, deletedAtMs } = version;
  if (destroyed) return <>Destroyed</>;
  if (isGone(version))
    return (
      <>
        Deleted <When ms={deletedAtMs} />
      </>
    );
  if (deletedAtMs !== 0)
    return (
      <>
        Expires <When ms={deletedAtMs} />
      </>
    );
  return <>{isNewest ? 'Current' : 'Previous'}</>;
}

function Compare(props: {
  readonly location: SecretLocation;
  readonly from: number;
  readonly to: number;
  readonly onClose: () => void;
}) {
  const { location, from, to, onClose } = props;
  const [loaded] = useResponse(
    () => Promise.all([from, to].map((version) => readSecret(location, version))),
    [from, to],
  );
  return (
    <Dialog title={`From version ${from} to ${to}`} isWide onClose={onClose}>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {loaded.kind === 'here' && (
        <ChangesTable
          changes={changesOf(loaded.value[0]?.members ?? [], loaded.value[1]?.members ?? [])}
          empty="The versions are identical."
        />
      )}
    </Dialog>
  );
}

/** The text of each confirmation dialog, in words that need no knowledge of the API. */
const QUESTIONS = {
  delete: {
    title: (version: number) => `Delete version ${version}?`,
    text: 'Programs can no longer read it. It can be restored later.',
    button: 'Delete',
    isDangerous: true,
    run: deleteVersion,
  },
  destroy: {
    title: (version: number) => `Destroy version ${version} permanently?`,
    text: 'Its values are erased. This cannot be undone.',
    button: 'Destroy permanently',
    isDangerous: true,
    run: ({ location }: OpenSecret, version: number) =>
      call('kv.destroy', { ...about(location), versions: [version] }),
  },
  renew: {
    title: (version: number) => `Roll back to version ${version}?`,
    text: 'Its values are saved as a new version, which programs read from now on. The current version stays in the history.',
    button: 'Roll back',
    isDangerous: false,
    run: ({ location }: OpenSecret, version: number, cas: number) =>
      call('kv.rollback', { ...about(location), version, cas }),
  },
} as const;

function Confirm(props: {
  readonly secret: OpenSecret;
  readonly kind: keyof typeof QUESTIONS;
  readonly version: number;
  readonly newest: number;
  readonly onClose: () => void;
  readonly onDone: () => void;
}) {
  const { secret, kind, version, onClose, onDone } = props;
  // A version that is saved while the dialog is open must not be replaced unseen.
  const [cas] = useState(props.newest);
  const { title, text, button, isDangerous, run } = QUESTIONS[kind];
  return (
    <FormDialog
      title={title(version)}
      button={button}
      isDangerous={isDangerous}
      onClose={onClose}
      onDone={onDone}
      onSubmit={() => run(secret, version, cas)}
    >
      <p>{text}</p>
    </FormDialog>
  );
}

/** Reports in the corner, because "Undo" may be pressed on another page. */
export function restoreVersion(location: SecretLocation, version: number, onDone: () => void) {
  void call('kv.undelete', { ...about(location), versions: [version] })
    .then(({ passedOver }) =>
      showToast(`Version ${version} was ${passedOver.length > 0 ? 'destroyed' : 'restored'}`),
    )
    .then(onDone, (error) => showWarnings([asCallError(error).message]));
}

export function about({ mount, inside }: SecretLocation) {
  return { mount: mount.path, path: inside };
}
