import { useEffect, useState } from 'preact/hooks';
import type { SettingList, SettingPage, Values } from '../../../src/formats/setting-pages/index.ts';
import { addressOf, go, setUnsaved } from '../components/address.ts';
import { Form } from '../components/form.tsx';
import { Notice } from '../components/notice.tsx';
import { CallError } from '../components/post.ts';
import { showToast } from '../components/toast.tsx';
import { type Outcome, Results } from './action-dialog.tsx';
import { draftOf, readSetting, submit } from './described.ts';
import { Fields } from './fields.tsx';
import { ValueList } from './value-list.tsx';

/** Edits a setting, or creates one in a list. Only the touched fields leave the browser. */
export function SettingForm(props: {
  readonly of: SettingList | SettingPage;
  readonly start?: Values;
}) {
  const [base, setBase] = useState(props.of);
  const [changes, setChanges] = useState(props.start ?? {});
  const [outcome, setOutcome] = useState<Outcome>();
  useEffect(() => () => setUnsaved(false), []);
  const stored = 'state' in base ? base : undefined;
  const isPresent = stored?.state === 'present';
  const change = { address: base.address, changes, seen: stored?.seen };
  const save = async () => {
    const draft = await draftOf(change);
    if (draft.test) await submit(draft.test);
    const response = await submit(draft);
    const address = draft.address.replace(/\/$/, `/${String(response['id'])}`);
    const undo = () => go(addressOf('settings', address, { version: '0' }));
    setUnsaved(false);
    showToast(
      stored ? `${stored.title} was saved` : `The ${base.noun} was created`,
      isPresent && stored.hasHistory ? undo : undefined,
    );
    if (draft.results.some(({ name }) => response[name])) setOutcome({ draft, response });
    else go(addressOf('settings', address), 'instead');
  };
  const catchUp = async (error: unknown) => {
    if (!stored || !(error instanceof CallError) || !error.code.endsWith('check-and-set-mismatch'))
      throw error;
    const now = await readSetting(stored.address);
    if (now.seen === stored.seen || now.state !== 'present') throw error;
    const own = Object.entries(changes).map(([name, value]) => [
      name,
      onTop(base.values[name], value, now.values[name]),
    ]);
    setChanges(Object.fromEntries(own));
    setBase(now);
  };
  const fields = base.fields
    .filter(({ isPermanent }) => !(isPresent && isPermanent))
    .map((field) =>
      isPresent && field.isSecret
        ? { ...field, hint: 'Leave it empty to keep what is stored.' }
        : field,
    );
  const changedByOthers = base.fields.filter(
    ({ name }) => JSON.stringify(base.values[name]) !== JSON.stringify(props.of.values[name]),
  );
  return (
    <Form
      class="panel"
      button={stored ? 'Save' : 'Create'}
      onSubmit={() => save().catch(catchUp)}
      onCancel={() => go(addressOf('settings', base.address))}
    >
      {stored?.state === 'unknown' && (
        <Notice kind="fact">
          You cannot read these settings, so this form only works if they don’t exist yet.
        </Notice>
      )}
      <Fields
        key={stored?.seen}
        of={{ ...base, fields, values: { ...stored?.naming, ...base.values } }}
        change={change}
        onChanges={(next) => {
          setChanges(next);
          setUnsaved(true);
        }}
      />
      {stored && stored.seen !== (props.of as SettingPage).seen && (
        <Notice kind="problem">
          <p>
            Nothing was saved, because somebody else has changed this in the meantime. Save again to
            apply your changes on top of theirs.
          </p>
          <ValueList fields={changedByOthers} values={base.values} />
        </Notice>
      )}
      {outcome && (
        <Results
          title={`New ${base.noun}`}
          {...outcome}
          onClose={() => go(addressOf('settings', outcome.draft.address), 'instead')}
        />
      )}
    </Form>
  );
}

/** Repeats the user's additions to and removals from a list or map on its current value, so that what others removed stays removed. */
function onTop(before: unknown, wanted: unknown, current: unknown): unknown {
  if (
    typeof wanted !== 'object' ||
    wanted === null ||
    JSON.stringify(before) === JSON.stringify(current)
  )
    return wanted;
  const items = (value: unknown) =>
    (Array.isArray(value) ? value : Object.entries(value ?? {})).map((item) =>
      JSON.stringify(item),
    );
  const had = new Set(items(before));
  const has = new Set(items(wanted));
  const retained = items(current).filter((item) => has.has(item) || !had.has(item));
  const merged = [...new Set([...retained, ...[...has].filter((item) => !had.has(item))])].map(
    (item) => JSON.parse(item),
  );
  return Array.isArray(wanted) ? merged : Object.fromEntries(merged);
}
