import { useState } from 'preact/hooks';
import type { SettingAction, SettingPage } from '../../../src/formats/setting-pages/index.ts';
import { addressIn, addressOf, namespaceNow } from '../components/address.ts';
import { FormDialog } from '../components/dialog.tsx';
import { Empty } from '../components/empty.tsx';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import { useAction } from '../components/use-response.ts';
import { wantedApproval } from '../components/wanted-approval.ts';
import { ActionDialog } from './action-dialog.tsx';
import { submit } from './described.ts';
import { isCommon } from './fields.tsx';
import { History } from './history.tsx';
import { Tiles, trailOf } from './links.tsx';
import { ValueList } from './value-list.tsx';

/** One setting, with what it contains, its actions and its history. */
export function SettingView({
  page,
  reload,
}: {
  readonly page: SettingPage;
  readonly reload: () => void;
}) {
  const { address, title, state, values, undelete, approvedRead, delete: deletion } = page;
  const [open, setOpen] = useState<SettingAction | 'delete'>();
  const { error, run } = useAction();
  const close = () => {
    setOpen(undefined);
    reload();
  };
  const button = (text: string, onClick: () => void) => (
    <button key={text} type="button" onClick={onClick}>
      {text}
    </button>
  );
  const edit = page.mayWrite && (
    <a class="button strong" href={addressOf('settings', address, { do: 'edit' })}>
      {state === 'present' ? 'Edit' : 'Set up'}
    </a>
  );
  const [use, href = ''] = relatedPage(page);
  const readable = page.fields.filter(({ name }) => name in values);
  const first = readable.filter(
    (field) => page.stated.includes(field.name) || isCommon(field, values),
  );
  return (
    <>
      <PageHead title={title} trail={trailOf(page.above)}>
        {use && state !== 'absent' && (
          <a class="button" href={href}>
            {use}
          </a>
        )}
        {deletion && button('Delete', () => setOpen('delete'))}
        {state !== 'absent' && edit}
      </PageHead>
      <Problem error={error} />
      {page.actions.length > 0 && (
        <p class="buttons">
          {page.actions.map((action) => button(action.title, () => setOpen(action)))}
        </p>
      )}
      <Tiles links={page.below} />
      {state === 'absent' && (
        <Empty
          title={
            page.hasHistory
              ? `${title} was deleted`
              : page.isSingle
                ? 'Not set up yet'
                : `There is no such ${page.noun}`
          }
          icon="settings"
          action={
            undelete ? button('Undelete', () => run(() => submit(undelete).then(reload))) : edit
          }
        >
          {undelete ? 'It can come back until it is purged.' : `Nothing is stored at ${address}.`}
        </Empty>
      )}
      {state === 'unknown' && page.below.length === 0 && (
        <Notice kind="fact">
          {approvedRead
            ? 'Reading these settings requires approval.'
            : 'You do not have permission to read these settings.'}
          {approvedRead && button('Request approval', () => wantedApproval.set(approvedRead))}
        </Notice>
      )}
      {state === 'present' && readable.length > 0 && (
        <section class="panel">
          <h2>Settings</h2>
          <ValueList fields={[...first, ...page.facts]} values={values} />
          {first.length < readable.length && (
            <details class="others">
              <summary>Settings that have their defaults</summary>
              <ValueList
                fields={readable.filter((field) => !first.includes(field))}
                values={values}
              />
            </details>
          )}
        </section>
      )}
      {page.hasHistory && <History page={page} />}
      {typeof open === 'object' && <ActionDialog address={address} action={open} onClose={close} />}
      {open === 'delete' && deletion && (
        <FormDialog
          title={`Delete ${title}?`}
          button="Delete"
          isDangerous
          onSubmit={() => submit(deletion)}
          onClose={close}
        >
          <p>{deletion.about}</p>
        </FormDialog>
      )}
    </>
  );
}

/** The page on which people work with what a setting configures. */
function relatedPage({
  kind,
  title,
  naming,
}: SettingPage): readonly [text?: string, href?: string] {
  const inMount = `${String(naming['mount'])}/${title}`;
  const holdsSecrets = naming['type'] === 'kv' || naming['type'] === 'kv1';
  if (kind === 'namespace.mount' && holdsSecrets)
    return ['Open secrets', addressOf('folder', `${title}/`)];
  if (kind === 'namespace.create')
    return ['Open namespace', addressIn(`${namespaceNow()}/${title}`.replace(/^\//, ''), '')];
  if (kind === 'policy.put') return ['Open policy', addressOf('policy', title)];
  if (kind === 'sync.putDestination') return ['Sync secrets', addressOf('copies', title)];
  if (kind === 'transit.configureKey') return ['Use key', addressOf('keys', inMount)];
  return kind === 'kmip.putScope' ? ['Show certificates', addressOf('kmip', inMount)] : [];
}
