import { lineDiff } from '../../../src/formats/line-diff/index.ts';
import { call } from '../components/call.ts';
import type { ResponseFields } from '../components/messages.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { Table } from '../components/table.tsx';
import { useResponse } from '../components/use-response.ts';

type Preview = ResponseFields<'why.previewPolicy'>;
type Effect = Preview['effects'][number];

/** Each page checks up to 1,000 people, teams, logins and tokens. */
const PAGES_MAX = 20;
const NAMES_MAX = 8;
const EFFECTS_MAX = 20;

const KINDS = { entity: 'People', group: 'Teams', role: 'Logins', token: 'Tokens' };
const COLUMNS = [
  ['gains', 'Gains'],
  ['loses', 'Loses'],
  ['changes', 'Other changes'],
] as const;

/** The lines that differ between two texts. */
export function TextChanges(props: { readonly before: string; readonly after: string }) {
  const lines = lineDiff(props.before, props.after);
  if (lines.length === 0) return <p class="soft">No line differs.</p>;
  return (
    <pre class="text-changes">
      {lines.map(({ sign, text }, at) => {
        const Line = sign === '+' ? 'ins' : sign === '-' ? 'del' : 'span';
        return <Line key={at}>{sign === '@' ? '…' : `${sign} ${text}`}</Line>;
      })}
    </pre>
  );
}

/** Who would gain and lose access if a policy had this text; "" if it were deleted. */
export function AccessPreview(props: { readonly name: string; readonly text: string }) {
  const { name, text } = props;
  const [loaded] = useResponse(() => previewOf(name, text), [name, text]);
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  if (loaded.kind === 'waiting') return <Notice kind="fact">Checking who is affected…</Notice>;
  const { effects, holdersChecked, next } = loaded.value;
  const isHeld = effects.some(({ holders }) => holders.some(({ kind }) => kind !== 'policy'));
  return (
    <div class="policy">
      {effects.slice(0, EFFECTS_MAX).map((effect) => (
        <Affected key={JSON.stringify(effect.paths)} effect={effect} />
      ))}
      {!holdersChecked ? (
        <Notice kind="warning">
          Who has this policy was not checked. That requires <code>sudo</code> on{' '}
          <code>sys/who-can</code>.
        </Notice>
      ) : next !== '' || effects.length > EFFECTS_MAX ? (
        <Notice kind="warning">
          More may be affected. To check everybody, use{' '}
          <code>strongroom policy write --dry-run</code>.
        </Notice>
      ) : (
        !isHeld && (
          <Notice kind="fact">No person, team, login or stored token gains or loses access.</Notice>
        )
      )}
    </div>
  );
}

function Affected({ effect: { holders, paths, more } }: { readonly effect: Effect }) {
  const who = Object.entries(KINDS).flatMap(([kind, title]) => {
    const names = holders.filter((one) => one.kind === kind).map(({ name, id }) => name || id);
    const left = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : '';
    return names.length === 0 ? [] : [`${title}: ${names.slice(0, NAMES_MAX).join(', ')}${left}`];
  });
  const title = who.join('. ') || 'A token with only this policy';
  return (
    <div>
      <h3>{title}</h3>
      <Table
        caption={title}
        rows={paths}
        keyOf={({ path }) => path}
        columns={[
          { title: 'Path', isName: true, show: ({ path }) => <code>{path}</code> },
          ...COLUMNS.filter(([field]) => paths.some((row) => row[field].length > 0)).map(
            ([field, heading]) => ({
              title: heading,
              show: (row: Effect['paths'][number]) => row[field].join(', '),
            }),
          ),
        ]}
      />
      {more && <p class="soft">More paths change than are shown here.</p>}
    </div>
  );
}

/** Reads the pages of a preview, and merges equal effects. */
async function previewOf(name: string, policy: string) {
  const byPaths = new Map<string, Effect>();
  for (let pages = 1, after = ''; ; pages++) {
    const page = await call('why.previewPolicy', { name, policy, after });
    for (const effect of page.effects) {
      const key = JSON.stringify(effect.paths);
      const holders = [...(byPaths.get(key)?.holders ?? []), ...effect.holders];
      byPaths.set(key, { ...effect, holders });
    }
    after = page.next;
    if (after === '' || pages === PAGES_MAX) return { ...page, effects: [...byPaths.values()] };
  }
}
