import { useState } from 'preact/hooks';
import { addressOf, go } from '../components/address.ts';
import { call } from '../components/call.ts';
import { Empty } from '../components/empty.tsx';
import { SelectField, TextField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { Table } from '../components/table.tsx';
import { useResponse } from '../components/use-response.ts';
import { When } from '../components/when.tsx';
import { filterIn, filters, listSecrets } from '../secret/listed-secrets.ts';
import { NewSecret } from '../secret/new-secret.tsx';
import { SecretTable } from '../secret/secret-table.tsx';

/** Shows the owner, the age and the readers of each secret, and what expires next. */
export function InventoryPage({ query }: PageProps) {
  const filter = filterIn(query);
  const order = query.get('order') ?? (filter === 'ending' ? 'end' : 'problems');
  const below = query.get('below') ?? '';
  const [typed, setTyped] = useState(below);
  const show = (next: {
    readonly show?: string;
    readonly below?: string;
    readonly order?: string;
  }) => go(addressOf('inventory', '', { show: filter, below, ...next }), 'instead');
  return (
    <>
      <PageHead title="Inventory" />
      <EndsSoon />
      <section>
        <h2>Secrets</h2>
        <Form class="inline" button="Show" onSubmit={async () => show({ below: typed.trim() })}>
          <SelectField
            label="Show"
            value={filter}
            options={Object.entries(filters).map(([name, { title }]) => [name, title] as const)}
            onValue={(next) => show({ show: next })}
          />
          <TextField
            label="Path prefix"
            value={typed}
            onValue={setTyped}
            placeholder="Such as secret/payments"
          />
        </Form>
        <SecretTable
          key={`${filter} ${below} ${order}`}
          caption={filters[filter].title}
          below=""
          order={order}
          onOrder={(next) => show({ order: next })}
          isDeleted={filter === 'deleted'}
          list={(after, limit) => listSecrets({ filter, below, order, after, limit })}
          empty={
            filter === '' && below === '' ? (
              <Empty title="No secrets yet" action={<NewSecret />}>
                Each secret appears here with its owner, age and readers.
              </Empty>
            ) : (
              'No secrets match the filter.'
            )
          }
        />
      </section>
    </>
  );
}

const KINDS: Readonly<Record<string, string>> = {
  secret: 'Secret',
  certificate: 'Certificate',
  'kmip-certificate': 'KMIP certificate',
  'secret-id': 'Secret ID',
  token: 'Token',
};
const ENDINGS_SHOWN = 5;

function EndsSoon() {
  const [loaded] = useResponse(() => call('inventory.listEnding'), []);
  const [isAll, setAll] = useState(false);
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  const endings = loaded.value?.endings ?? [];
  if (endings.length === 0) return null;
  const rest = endings.length - ENDINGS_SHOWN;
  return (
    <section class="panel">
      <h2>Expiring soon and not renewed</h2>
      <Table
        caption="Expiring soon"
        rows={isAll ? endings : endings.slice(0, ENDINGS_SHOWN)}
        keyOf={({ kind, path, name }) => `${kind} ${path} ${name}`}
        columns={[
          {
            title: 'Name',
            isName: true,
            show: ({ kind, path, name }) =>
              kind === 'secret' ? <a href={addressOf('secret', path)}>{path}</a> : name || path,
          },
          { title: 'Type', show: ({ kind }) => KINDS[kind] ?? kind },
          { title: 'Owner', show: ({ owner }) => owner || 'Unknown' },
          { title: 'Expires', show: ({ endsAtMs }) => <When ms={endsAtMs} /> },
        ]}
      />
      {!isAll && rest > 0 && (
        <p class="more-rows">
          <button type="button" onClick={() => setAll(true)}>
            Show {rest} more
          </button>
        </p>
      )}
    </section>
  );
}
