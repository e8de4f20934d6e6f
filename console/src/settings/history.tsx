import type { SettingPage } from '../../../src/formats/setting-pages/index.ts';
import { durationMs } from '../../../src/lib/time/duration.ts';
import { addressOf, go } from '../components/address.ts';
import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { Problem } from '../components/notice.tsx';
import { Table } from '../components/table.tsx';
import { showToast } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';
import { When } from '../components/when.tsx';
import { submit } from './described.ts';
import { valueText } from './value-list.tsx';

type Version = ResponseFields<'config.history'>['versions'][number];

const ACTIONS: Readonly<Record<string, string>> = {
  created: 'Created',
  deleted: 'Deleted',
  oldest: 'Oldest known version',
};

export function History({ page }: { readonly page: SettingPage }) {
  const [loaded] = useResponse(() => call('config.history', { path: page.address }), [page]);
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  const versions = loaded.value?.versions.toReversed() ?? [];
  const mayRestore = (one: Version) =>
    page.mayRestore && one !== versions[0] && one.action !== 'deleted';
  const restore = (one: Version) =>
    mayRestore(one) && (
      <a
        class="button"
        aria-label={`Restore version ${one.version}`}
        href={addressOf('settings', page.address, { version: `${one.version}` })}
      >
        Restore
      </a>
    );
  return (
    <section class="panel">
      <h2>History</h2>
      <Table
        caption="History"
        rows={versions}
        keyOf={({ version }) => version}
        columns={[
          { title: 'Version', isName: true, show: ({ version }) => version },
          {
            title: 'Change',
            show: (one) => ACTIONS[one.action] ?? <Changes page={page} {...one} />,
          },
          { title: 'By', show: ({ writtenBy }) => writtenBy || 'Unknown' },
          { title: 'When', show: ({ writtenAtMs: ms }) => ms > 0 && <When ms={ms} /> },
          { title: '', isRight: true, show: restore },
        ]}
      />
    </section>
  );
}

/** Shows what an earlier version would change, and writes it unless the setting changes first. Version 0 is the previous one. */
export function RestoreDialog({
  page,
  version,
}: {
  readonly page: SettingPage;
  readonly version: number;
}) {
  const [loaded] = useResponse(
    () => call('config.planRollback', { path: page.address, version }),
    [],
  );
  const plan = loaded.kind === 'here' ? loaded.value : undefined;
  return (
    <FormDialog
      title={version === 0 ? 'Undo the latest change?' : `Restore version ${version}?`}
      button="Restore"
      isReady={plan !== undefined}
      onSubmit={async () =>
        plan && (await submit({ operation: plan.operation, message: JSON.parse(plan.request) }))
      }
      onDone={() => showToast(`Version ${plan?.version} was restored`)}
      onClose={() => go(addressOf('settings', page.address), 'instead')}
    >
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {plan && <Changes page={page} changes={plan.changes} credentials={[]} />}
      {page.fields.some(({ isSecret }) => isSecret) && (
        <p class="hint">Stored credentials stay as they are.</p>
      )}
    </FormDialog>
  );
}

function Changes({
  page,
  changes,
  credentials,
}: Pick<Version, 'changes' | 'credentials'> & { readonly page: SettingPage }) {
  const fieldOf = (name: string) => page.fields.find(({ historyName }) => historyName === name);
  // A history has each value as text. A long one may be cut off or replaced with its hash.
  const shown = (name: string, text: string) => {
    const field = fieldOf(name);
    if (field === undefined || (!field.isList && ['text', 'lines'].includes(field.input)))
      return text;
    try {
      return valueText(
        field,
        field.input === 'duration' ? durationMs(text) : JSON.parse(text),
      ).replaceAll('\n', ', ');
    } catch {
      return text;
    }
  };
  return (
    <ul class="setting-changes">
      {changes.map(({ field, before, after }) => (
        <li key={field}>
          {fieldOf(field)?.label ?? field}: <del>{shown(field, before) || 'not set'}</del> →{' '}
          <ins>{shown(field, after) || 'not set'}</ins>
        </li>
      ))}
      {credentials.map((name) => (
        <li key={name}>{fieldOf(name)?.label ?? name} was replaced</li>
      ))}
    </ul>
  );
}
