import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import { State } from '../components/state.tsx';
import { useResponse } from '../components/use-response.ts';
import { type Check, runChecks } from '../operation/checks.ts';

/** In the order of the page. */
const RESULTS = [
  ['trouble', 'danger', 'Problem'],
  ['unknown', 'warning', 'Unknown'],
  ['advice', 'plain', 'Advice'],
  ['skipped', 'plain', 'Skipped'],
  ['ok', 'good', 'Passed'],
] as const;

/** All findings of `strongroom doctor`, each with its fix. */
export function DoctorPage() {
  const [loaded, again] = useResponse(runChecks, []);
  return (
    <>
      <PageHead title="Health check">
        <button type="button" disabled={loaded.kind === 'waiting'} onClick={again}>
          Check again
        </button>
      </PageHead>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {loaded.kind === 'waiting' && <p class="empty">Checking. A large vault takes a while.</p>}
      {loaded.kind === 'here' && (
        <ul class="rows checks">
          {RESULTS.flatMap(([wanted, kind, label]) =>
            loaded.value
              .filter(({ result }) => result === wanted)
              .map((check) => (
                <li key={check.id}>
                  <State kind={kind}>{label}</State>
                  <Findings {...check} />
                </li>
              )),
          )}
        </ul>
      )}
    </>
  );
}

function Findings({ result, title, why, troubles, notes, toInclude }: Check) {
  return (
    <div>
      <h2>{title}</h2>
      {(result === 'trouble' || result === 'advice') && <p class="soft">{why}.</p>}
      {result === 'skipped' && <p class="soft">For strongroom doctor to check it: {toInclude}.</p>}
      {troubles.map(({ found, mend }) => (
        <p key={found} class="two-lines">
          {found}.<span class="soft">Fix: {mend}</span>
        </p>
      ))}
      {notes?.map((note) => (
        <p key={note}>{note}</p>
      ))}
    </div>
  );
}
