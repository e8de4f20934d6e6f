import { useState } from 'preact/hooks';
import { Dialog } from '../components/dialog.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { Table } from '../components/table.tsx';
import { When } from '../components/when.tsx';
import { TextChanges } from './policy-preview.tsx';

export type PolicyVersion = ResponseFields<'policy.history'>['versions'][number];

/** The versions of a policy, each with its changes and a way back to it. */
export function PolicyVersions(props: {
  /** The oldest first. */
  readonly versions: readonly PolicyVersion[];
  /** Undefined if the user may not change the policy. */
  readonly onRollBack: ((version: PolicyVersion) => void) | undefined;
}) {
  const { versions, onRollBack } = props;
  const [shown, setShown] = useState<PolicyVersion | undefined>(undefined);
  const latest = versions.at(-1);
  const before = versions.find(({ version }) => version + 1 === shown?.version);
  const actions = (row: PolicyVersion) => (
    <span class="buttons">
      <button
        type="button"
        class="quiet"
        aria-label={`Show changes of version ${row.version}`}
        onClick={() => setShown(row)}
      >
        Show changes
      </button>
      {onRollBack !== undefined && row !== latest && !row.deleted && (
        <button
          type="button"
          class="quiet"
          aria-label={`Roll back to version ${row.version}`}
          onClick={() => onRollBack(row)}
        >
          Roll back
        </button>
      )}
    </span>
  );
  return (
    <section>
      <header class="section-head">
        <h2>History</h2>
      </header>
      <Table
        caption="Versions"
        rows={[...versions].reverse()}
        keyOf={({ version }) => version}
        columns={[
          { title: 'Version', isName: true, show: ({ version }) => `Version ${version}` },
          {
            title: 'Written',
            show: ({ writtenAtMs }) => (writtenAtMs === 0 ? 'Unknown' : <When ms={writtenAtMs} />),
          },
          { title: 'By', show: ({ writtenBy }) => writtenBy || 'Unknown' },
          {
            title: 'State',
            show: (row) => (row.deleted ? 'Deleted' : row === latest ? 'Current' : 'Previous'),
          },
          { title: '', show: actions, isRight: true },
        ]}
      />
      {shown !== undefined && (
        <Dialog title={`Version ${shown.version}`} isWide onClose={() => setShown(undefined)}>
          {before === undefined && shown.version > 1 && (
            <p class="soft">
              The version before it is no longer stored, so this is its whole text.
            </p>
          )}
          <TextChanges before={before?.policy ?? ''} after={shown.policy} />
        </Dialog>
      )}
    </section>
  );
}
