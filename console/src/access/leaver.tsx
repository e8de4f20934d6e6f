import { useState } from 'preact/hooks';
import { call } from '../components/call.ts';
import { Dialog } from '../components/dialog.tsx';
import { Form } from '../components/form.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { useResponse } from '../components/use-response.ts';
import { SecretsRead } from './secrets-read.tsx';

type Held = Omit<ResponseFields<'leaver.get'>, 'disabled'>;
type Ended = ResponseFields<'leaver.end'>;

/** Offboards a person: previews what would be revoked, revokes it, and shows the result. */
export function Leaver(props: {
  readonly id: string;
  readonly name: string;
  readonly onClose: () => void;
  readonly onDone: () => void;
}) {
  const { id, name, onClose, onDone } = props;
  const [loaded] = useResponse(() => call('leaver.get', { name: id }), []);
  const [ended, setEnded] = useState<Ended | undefined>(undefined);
  if (ended !== undefined)
    return (
      <Dialog title={`${name} was offboarded`} isWide onClose={onClose}>
        <Notice kind="done">
          Access was blocked in{' '}
          {ended.shutOutMs < 1000
            ? 'less than a second'
            : `${Math.ceil(ended.shutOutMs / 1000)} seconds`}
          .
        </Notice>
        <What held={ended} />
        {ended.leasesLeft > 0 && (
          <Notice kind="warning">
            {ended.leasesLeft} of the leases could not be revoked yet. The vault retries until it
            succeeds.
          </Notice>
        )}
        <Outlets held={ended} />
        <Namesakes held={ended} />
        <SecretsRead name={name} entityIds={idsOf(ended)} isLockedOut />
        <footer>
          <button type="button" class="strong" onClick={onClose}>
            Close
          </button>
        </footer>
      </Dialog>
    );
  return (
    <Dialog title={`Offboard ${name}?`} isWide onClose={onClose}>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {loaded.kind === 'here' && (
        <Form
          button={`Offboard ${name}`}
          isDangerous
          onCancel={onClose}
          onSubmit={async () => {
            setEnded(await call('leaver.end', { name: id }));
            onDone();
          }}
        >
          <p>{name} will no longer be able to log in, and these are revoked immediately:</p>
          <What held={loaded.value} />
          <Outlets held={loaded.value} />
          <Namesakes held={loaded.value} />
          <SecretsRead
            name={name}
            entityIds={idsOf(loaded.value)}
            isLockedOut={loaded.value.disabled}
          />
        </Form>
      )}
    </Dialog>
  );
}

function idsOf({ entityId, mergedIds }: Held): readonly string[] {
  return [entityId, ...mergedIds];
}

const KINDS = [
  ['tokens', 'Sessions and tokens'],
  ['leases', 'Leases, such as database credentials'],
  ['secretIds', 'Secret IDs that they created for programs'],
  ['requests', 'Approval requests'],
  ['factors', 'Second factors'],
] as const;

function What({ held }: { readonly held: Held }) {
  const some = KINDS.filter(([key]) => held[key] > 0);
  if (some.length === 0) return <p class="soft">No tokens, leases or other credentials.</p>;
  return (
    <dl>
      {some.map(([key, title]) => (
        <>
          <dt>{title}</dt>
          <dd>{held[key]}</dd>
        </>
      ))}
    </dl>
  );
}

function Outlets({ held }: { readonly held: Held }) {
  const verb = held.outlets.every(({ paused }) => paused) ? 'are' : 'will be';
  return (
    <>
      <OutletList
        outlets={held.outlets}
        count={held.outletCount}
        title={`These syncs and hooks ${verb} paused, because this person set them up:`}
      />
      <OutletList
        outlets={held.unattributedOutlets}
        count={held.unattributedCount}
        title="These keep sending secrets, and their creator is unknown. Check who can read their targets:"
      />
    </>
  );
}

function OutletList(props: {
  readonly title: string;
  readonly outlets: Held['outlets'];
  readonly count: number;
}) {
  const { title, outlets, count } = props;
  if (count === 0) return null;
  return (
    <>
      <p>{title}</p>
      <ul>
        {outlets.map(({ namespace, secret, target }) => (
          <li>
            {secret || 'Any secret'} to {target}
            {namespace !== '' && `, in ${namespace}`}
          </li>
        ))}
        {count > outlets.length && <li>{count - outlets.length} more</li>}
      </ul>
    </>
  );
}

function Namesakes({ held: { namesakes } }: { readonly held: Held }) {
  if (namesakes.length === 0) return null;
  return (
    <Notice kind="warning">
      The same name can still log in to {namesakes.join(', ')}. If it is the same person, offboard
      them there, too.
    </Notice>
  );
}
