import { useState } from 'preact/hooks';
import { addressOf } from '../components/address.ts';
import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { CheckField, TextField } from '../components/field.tsx';
import { Notice, Problem } from '../components/notice.tsx';
import { Table } from '../components/table.tsx';
import { useResponse } from '../components/use-response.ts';
import type { OpenSecret } from './kv.ts';
import { insideMount } from './links.tsx';
import { about } from './versions.tsx';

/** The secrets that may link to this one, with the buttons that allow and withdraw that. */
export function LinkPermissions({ secret }: { readonly secret: OpenSecret }) {
  const { location, rights } = secret;
  const [loaded, again] = useResponse(() => call('kv.getLinks', about(location)), []);
  const [isAllowing, setAllowing] = useState(false);
  const [withdrawn, setWithdrawn] = useState<string | undefined>();
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  if (loaded.value === undefined) return null;
  return (
    <>
      <Table
        caption="Permissions to link"
        rows={loaded.value.permissions}
        keyOf={({ to }) => to}
        empty="No secret may link to this one."
        columns={[
          {
            title: 'Secret',
            isName: true,
            show: ({ to }) => (
              <a href={addressOf('secret', `${location.mount.path}/${to}`)}>{to}</a>
            ),
          },
          { title: 'Fields', show: ({ fields }) => fields.join(', ') || 'All' },
          { title: 'In use', show: ({ inUse }) => (inUse ? 'Yes' : 'No') },
          { title: 'Allowed by', show: ({ allowedBy }) => allowedBy || null },
          {
            title: '',
            isRight: true,
            show: ({ to }) =>
              rights.withdrawLink && (
                <button
                  type="button"
                  class="quiet"
                  aria-label={`Withdraw the permission of ${to}`}
                  onClick={() => setWithdrawn(to)}
                >
                  Withdraw
                </button>
              ),
          },
        ]}
      />
      {rights.allowLink && (
        <p>
          <button type="button" onClick={() => setAllowing(true)}>
            Allow a link
          </button>
        </p>
      )}
      {isAllowing && (
        <AllowDialog secret={secret} onClose={() => setAllowing(false)} onDone={again} />
      )}
      {withdrawn !== undefined && (
        <FormDialog
          title={`Withdraw the permission of ${withdrawn}?`}
          button="Withdraw"
          isDangerous
          onClose={() => setWithdrawn(undefined)}
          onDone={again}
          onSubmit={() => call('kv.withdrawLink', { ...about(location), to: [withdrawn] })}
        >
          <p>
            Programs cannot read {withdrawn} for as long as it still links to this secret. Change
            the values too, because people may have read them.
          </p>
        </FormDialog>
      )}
    </>
  );
}

function AllowDialog(props: {
  readonly secret: OpenSecret;
  readonly onClose: () => void;
  readonly onDone: () => void;
}) {
  const { secret, ...dialog } = props;
  const { location, names = [] } = secret;
  const [isAll, setAll] = useState(false);
  const [chosen, setChosen] = useState<readonly string[]>([]);
  const allow = (typed: (name: string) => string) =>
    call('kv.allowLink', {
      ...about(location),
      to: [insideMount(location, typed('to'))],
      fields: isAll ? [] : chosen,
    });
  // An empty list would allow every field.
  const isReady = isAll || chosen.length > 0;
  return (
    <FormDialog {...dialog} title="Allow a link" button="Allow" isReady={isReady} onSubmit={allow}>
      <TextField
        label="Linking secret"
        name="to"
        placeholder={`${location.mount.path}/shop/api`}
        hint={`A secret in ${location.mount.path}/. If it has a permission already, this replaces it.`}
        required
      />
      <CheckField label="All fields, also later ones" isChecked={isAll} onValue={setAll} />
      {!isAll &&
        names.map((name) => (
          <CheckField
            key={name}
            label={name}
            isChecked={chosen.includes(name)}
            onValue={(is) =>
              setChosen(is ? [...chosen, name] : chosen.filter((one) => one !== name))
            }
          />
        ))}
      <Notice kind="warning">
        Everybody who may read the linking secret gets these fields, even if they may not read this
        one.
      </Notice>
    </FormDialog>
  );
}
