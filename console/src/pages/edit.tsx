import { useRef, useState } from 'preact/hooks';
import { addressOf, go, setUnsaved } from '../components/address.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { CallError } from '../components/post.ts';
import { showToast } from '../components/toast.tsx';
import { useAction, useResponse } from '../components/use-response.ts';
import { changesOf, merged } from '../secret/changes.ts';
import { Editor, type Renamed } from '../secret/editor.tsx';
import {
  type Content,
  isGone,
  type Link,
  openSecret,
  patchSecret,
  readSecret,
  writeSecret,
} from '../secret/kv.ts';
import { LinkNotices } from '../secret/links.tsx';
import { type SecretLocation, splitPath } from '../secret/location.ts';
import { jsonOf, type Member } from '../secret/members.ts';
import { useChanges } from '../secret/use-changes.ts';

/** A secret that is being edited, and the version that it is based on. */
interface Work {
  readonly location: SecretLocation;
  readonly base: readonly Member[];
  /** The version that the edit is based on; undefined if the user may not read it. */
  readonly version: number | undefined;
  /** How often the changes of others were merged in. */
  readonly merges?: number;
  readonly start?: readonly Member[];
  /** Fields that both users have changed. */
  readonly both?: readonly string[];
  readonly isBlind: boolean;
  /** Whether the user may only change single fields. */
  readonly isPatch: boolean;
  readonly links?: readonly Link[];
  readonly declarations?: Content['declarations'];
  readonly brokenLinks?: Content['brokenLinks'];
  /** The revision at which the secret was read. */
  readonly revision: number;
}

/** Changes a secret by writing a new version. Opening this page reads the values. */
export function EditPage({ path }: PageProps) {
  const [loaded] = useResponse(() => begin(path), []);
  const [within, name] = splitPath(path);
  return (
    <>
      <PageHead title={`Edit ${name}`} within={within} />
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {loaded.kind === 'here' && <Editing path={path} begun={loaded.value} />}
    </>
  );
}

async function begin(path: string): Promise<Work> {
  const { location, rights, metadata, links } = await openSecret(path, 0);
  const isPatch = rights.patch && !rights.write;
  if (rights.someFields && !isPatch)
    throw new CallError({
      code: 'kv.hidden-fields',
      message:
        'You may read only some fields, so saving here would erase the others. Changing single fields requires the capability patch',
      isFinal: true,
    });
  const newest = metadata?.versions.find(({ version }) => version === metadata.currentVersion);
  const isEmpty = newest !== undefined && isGone(newest);
  if ((rights.read || rights.someFields) && !isEmpty) {
    const { members, ...content } = await readSecret(location, 0);
    return { ...content, location, base: members, isBlind: false, isPatch, links };
  }
  const version = metadata?.currentVersion;
  return {
    location,
    base: [],
    version,
    isBlind: !isEmpty,
    isPatch,
    revision: metadata?.revision ?? 0,
  };
}

function Editing({ path, begun }: { readonly path: string; readonly begun: Work }) {
  const [work, setWork] = useState(begun);
  const { isDoing, error, run } = useAction();
  const { location, base, version, start, both, isBlind, isPatch } = work;
  const isVersioned = location.mount.type === 'kv';
  const [newest, setNewest] = useState(version ?? 0);
  /** The current input; undefined while it can't be saved. */
  const draft = useRef<readonly Member[] | undefined>(base);
  useChanges(location, begun.revision, (changed) => setNewest((was) => Math.max(was, changed)));
  const takeUp = () =>
    run(async () => {
      const { current } = draft;
      if (current === undefined) showToast('Correct your input first');
      else setWork(onTopOf(work, current, await readSecret(location, 0)));
    });
  const isOutdated = async () => {
    const stored = isBlind ? undefined : await readSecret(location, 0).catch(unlessDeleted);
    return stored !== undefined && changesOf(base, stored.members).length > 0;
  };
  const save = (members: readonly Member[], renamed: Renamed) =>
    run(async () => {
      const links = linksToWrite(work, members, renamed);
      try {
        if (isPatch) await patchSecret(location, changesOf(base, members), version, links);
        else
          await writeSecret(
            location,
            jsonOf(members),
            isVersioned ? version : undefined,
            links,
            isOutdated,
          );
      } catch (failure) {
        const isLate = failure instanceof CallError && failure.code === 'kv.check-and-set-mismatch';
        if (!isLate || isBlind) throw failure;
        setWork(onTopOf(work, members, await readSecret(location, 0)));
        return;
      }
      setUnsaved(false);
      showToast('Saved');
      go(addressOf('secret', path));
    });
  return (
    <>
      {both !== undefined && (
        <Notice kind="warning">
          Somebody else saved {isVersioned ? `version ${version}` : 'this secret'} in the meantime.
          Your changes are now based on it.
          {both.length > 0 && (
            <>
              {' '}
              You both changed <strong>{both.join(', ')}</strong>. Saving replaces their values with
              yours.
            </>
          )}
        </Notice>
      )}
      {version !== undefined && newest > version && !isDoing && !isBlind && (
        <Notice kind="warning">
          Version {newest} was saved while you were editing.{' '}
          <button type="button" onClick={takeUp}>
            Apply my changes to it
          </button>
        </Notice>
      )}
      {isBlind && (
        <Notice kind="warning">
          You can write this secret, but not read it. Saving replaces{' '}
          {isPatch ? 'the fields that you enter' : 'all of its fields'}.
        </Notice>
      )}
      {!isVersioned && (
        <Notice kind="warning">
          This engine stores only one version. Replaced values cannot be restored.
        </Notice>
      )}
      <LinkNotices links={work.links ?? []} mount={location.mount.path} />
      <Problem error={error} />
      <Editor
        key={work.merges}
        base={base}
        {...(start === undefined ? {} : { start })}
        button={version === undefined || !isVersioned ? 'Save' : `Save as version ${version + 1}`}
        back={addressOf('secret', path)}
        isDoing={isDoing}
        onDraft={(members) => {
          draft.current = members;
        }}
        onSave={save}
      />
    </>
  );
}

function unlessDeleted(error: unknown): undefined {
  if (!(error instanceof CallError && error.code === 'kv.not-found')) throw error;
}

/** The links that the write must name: broken ones stay, those of renamed fields move, and those of removed fields end. */
function linksToWrite(
  { base, declarations, brokenLinks }: Work,
  members: readonly Member[],
  renamed: Renamed,
): Record<string, string> {
  const moved = renamed.flatMap(({ from, to }) => {
    const declaration = declarations?.get(from);
    return declaration === undefined ? [] : [[to, declaration] as const];
  });
  const ended = base
    .filter(({ name }) => declarations?.has(name) && !members.some((one) => one.name === name))
    .map(({ name }) => [name, ''] as const);
  return { ...brokenLinks, ...Object.fromEntries([...ended, ...moved]) };
}

/** Rebases the user's changes on a version that somebody else has saved in the meantime. */
function onTopOf(work: Work, mine: readonly Member[], theirs: Content): Work {
  const { members, both } = merged(work.base, mine, theirs.members);
  return {
    ...work,
    base: theirs.members,
    version: theirs.version,
    merges: (work.merges ?? 0) + 1,
    start: members,
    both,
    declarations: theirs.declarations,
    brokenLinks: theirs.brokenLinks,
  };
}
