import { useState } from 'preact/hooks';
import { addressOf } from '../components/address.ts';
import { FormDialog } from '../components/dialog.tsx';
import { Empty } from '../components/empty.tsx';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import { SameAction } from '../components/same-action.tsx';
import { State } from '../components/state.tsx';
import { Table } from '../components/table.tsx';
import { showToast } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';
import { When } from '../components/when.tsx';
import {
  hasProblem,
  pathOf,
  type Rotating,
  rotateNow,
  rotations,
  withdraw,
} from '../engines/rotations.ts';

const EVERY_MS = 15_000;
const SHOWN = 50;

/** Secrets and accounts that get new values by themselves. */
export function RotationPage() {
  const [loaded, again] = useResponse(rotations, [], EVERY_MS);
  const [chosen, setChosen] = useState<Rotating | undefined>(undefined);
  const [isAll, setAll] = useState(false);
  const found = loaded.kind === 'failed' ? [] : (loaded.value ?? []);
  const rows = isAll ? found : found.slice(0, SHOWN);
  return (
    <>
      <PageHead title="Rotation" />
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {loaded.kind !== 'failed' && loaded.value?.length === 0 && <NoRotations />}
      {found.length > 0 && (
        <section>
          <Table
            caption="Rotated secrets"
            rows={rows}
            keyOf={pathOf}
            columns={[
              { title: 'Secret', isName: true, show: (rotation) => <Name one={rotation} /> },
              { title: 'State', show: (rotation) => <Phase one={rotation} /> },
              {
                title: 'Last rotated',
                show: ({ lastRotationAtMs: ms }) => (ms === 0 ? 'Not yet' : <When ms={ms} />),
              },
              {
                title: 'Next rotation',
                show: ({ nextRotationAtMs: ms }) => (ms === 0 ? 'Not scheduled' : <When ms={ms} />),
              },
              {
                title: '',
                isRight: true,
                show: (rotation) => (
                  <button
                    type="button"
                    class="quiet"
                    aria-label={`${actionFor(rotation)}: ${rotation.name}`}
                    onClick={() => setChosen(rotation)}
                  >
                    {actionFor(rotation)}
                  </button>
                ),
              },
            ]}
          />
          {found.length > rows.length && (
            <p class="more-rows">
              <button type="button" onClick={() => setAll(true)}>
                Show {found.length - rows.length} more
              </button>
            </p>
          )}
        </section>
      )}
      {chosen !== undefined && (
        <Change one={chosen} onClose={() => setChosen(undefined)} onDone={again} />
      )}
    </>
  );
}

function NoRotations() {
  return (
    <Empty title="Rotate secrets on a schedule">
      No secrets are rotated automatically yet. <a href={addressOf('')}>Open a secret</a>, and
      choose Rotation.
    </Empty>
  );
}

function Name({ one }: { readonly one: Rotating }) {
  const { kind, mount, name } = one;
  const path = `${mount}/${name}`;
  return kind === 'kv' ? (
    <a href={addressOf('secret', path)}>{path}</a>
  ) : (
    <>
      {name}{' '}
      <span class="by">{kind === 'database' ? 'database account' : 'directory account'}</span>
    </>
  );
}

const PHASES: Readonly<Record<string, string>> = {
  resting: 'On schedule',
  changing: 'Rotating',
  trying: 'Some programs are testing the new value',
  waiting: 'Waiting',
  failed: 'Failed',
};

function Phase({ one }: { readonly one: Rotating }) {
  const { phase, why, waitsFor, remedy } = one;
  const kind = hasProblem(one) ? 'danger' : phase === 'resting' ? 'good' : 'warning';
  return (
    <>
      <State kind={kind}>{hasProblem(one) ? 'Failed' : (PHASES[phase] ?? phase)}</State>
      {why !== '' && <div class="soft">{why}</div>}
      {waitsFor !== '' && <div class="soft">For {waitsFor}</div>}
      {remedy && <div class="soft">{remedy}</div>}
    </>
  );
}

function actionFor({ phase }: Rotating): string {
  return phase === 'trying' ? 'Roll back' : 'Rotate now';
}

function Change(props: {
  readonly one: Rotating;
  readonly onClose: () => void;
  readonly onDone: () => void;
}) {
  const { one, onClose, onDone } = props;
  const isBack = one.phase === 'trying';
  const folder = { kv: 'rotate', database: 'rotate-role', directory: 'rotate-role' }[one.kind];
  return (
    <FormDialog
      title={isBack ? `Roll back the rotation of ${one.name}?` : `Rotate ${one.name} now?`}
      button={isBack ? 'Roll back' : 'Rotate'}
      onClose={onClose}
      onDone={() => {
        showToast(isBack ? 'Rolled back to the previous value' : 'The secret has a new value');
        onDone();
      }}
      onSubmit={() => (isBack ? withdraw(one) : rotateNow(one))}
    >
      {!isBack && <p>Programs that do not pick up the new value in time will fail.</p>}
      <SameAction
        words={['rotation', isBack ? 'back' : 'run', pathOf(one)]}
        api={{
          method: isBack ? 'DELETE' : 'POST',
          path: `${one.mount}/${folder}/${one.name}`,
        }}
      />
    </FormDialog>
  );
}
