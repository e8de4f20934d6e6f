import { useState } from 'preact/hooks';
import { call, capabilitiesAt, may, unlessDenied } from '../components/call.ts';
import { ConfirmButton } from '../components/confirm-button.tsx';
import { SelectField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import { Problem } from '../components/notice.tsx';
import { Table } from '../components/table.tsx';
import { useResponse } from '../components/use-response.ts';
import { lengthOf, When } from '../components/when.tsx';
import { Issued } from '../engines/issued.tsx';
import { unlessMissing } from './logins.ts';

const LIFETIMES_MS = [1, 7, 30, 90, 365].map((days) => days * 86_400_000);
/** Each secret ID takes a request of its own. */
const PAGE = 25;

type Role = { readonly mount: string; readonly role: string };

/** Creates, lists and revokes the secret IDs of an AppRole. `ttlMsMax` is its limit; 0: none. */
export function SecretIds({ ttlMsMax, ...role }: Role & { readonly ttlMsMax: number }) {
  const [after, setAfter] = useState('');
  const [loaded, again] = useResponse(() => load(role, after), [after]);
  const [ttlMs, setTtlMs] = useState(ttlMsMax);
  const [issued, setIssued] = useState<{ secretId: string; secretIdAccessor: string }>();
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  if (loaded.value === undefined) return null;
  const { rows, next, mayCreate, mayList, mayRevoke } = loaded.value;
  if (!mayCreate && !mayList) return null;
  const lifetimes = [...LIFETIMES_MS.filter((ms) => ttlMsMax === 0 || ms < ttlMsMax), ttlMsMax];
  const create = () =>
    call('approle.createSecretId', ttlMs === ttlMsMax ? role : { ...role, ttlMs })
      .then(setIssued)
      .then(again);
  const revoke = ({ secretIdAccessor }: (typeof rows)[number]) => (
    <ConfirmButton
      verb="Revoke"
      what={`secret ID ${secretIdAccessor.slice(0, 8)}`}
      onConfirm={() =>
        call('approle.destroySecretIdAccessor', { ...role, secretIdAccessor }).then(again)
      }
    >
      The program can no longer log in with it. Its tokens stay valid until they expire.
    </ConfirmButton>
  );
  return (
    <section>
      <h2>Secret IDs</h2>
      {mayCreate && (
        <Form class="inline" button="Create a secret ID" onSubmit={create}>
          <SelectField
            label="Expires"
            value={`${ttlMs}`}
            options={lifetimes.map((ms) => [`${ms}`, ms === 0 ? 'Never' : `After ${lengthOf(ms)}`])}
            onValue={(value) => setTtlMs(Number(value))}
          />
        </Form>
      )}
      {issued !== undefined && (
        <div key={issued.secretIdAccessor} class="field">
          <p>
            Copy it now: it is shown once. Its reference is {issued.secretIdAccessor.slice(0, 8)}.
          </p>
          <Issued values={[{ name: 'Secret ID', value: issued.secretId, isSecret: true }]} />
        </div>
      )}
      {mayList && (
        <Table
          caption="Secret IDs"
          rows={rows}
          keyOf={(row) => row.secretIdAccessor}
          empty="No secret IDs."
          columns={[
            { title: 'Reference', isName: true, show: (row) => row.secretIdAccessor.slice(0, 8) },
            { title: 'Created', show: (row) => timeOf(row.creationAtMs) },
            { title: 'Expires', show: (row) => timeOf(row.expirationAtMs) },
            { title: '', isRight: true, show: (row) => mayRevoke && revoke(row) },
          ]}
        />
      )}
      {next !== after && (
        <button type="button" onClick={() => setAfter(next)}>
          {next === '' ? 'First page' : 'Next page'}
        </button>
      )}
    </section>
  );
}

function timeOf(ms: number | undefined) {
  return ms === undefined ? 'Unknown' : ms === 0 ? 'Never' : <When ms={ms} />;
}

async function load(role: Role, after: string) {
  const path = `auth/${role.mount}/role/${role.role}/secret-id`;
  const lookup = `${path}-accessor/lookup`;
  const destroy = `${path}-accessor/destroy`;
  const rights = await capabilitiesAt([path, `${path}/`, lookup, destroy]);
  const [mayCreate, mayLookUp, mayRevoke] = [path, lookup, destroy].map((one) =>
    may(rights, one, 'update'),
  );
  const mayList = may(rights, `${path}/`, 'list') || may(rights, path, 'list');
  const listed = mayList
    ? await call('approle.listSecretIds', { ...role, after, limit: PAGE }).catch(unlessDenied)
    : undefined;
  const { keys = [], more } = listed ?? {};
  const rows = await Promise.all(
    keys.map(async (secretIdAccessor) => {
      const one = { ...role, secretIdAccessor };
      const lookedUp = mayLookUp ? call('approle.lookupSecretIdAccessor', one) : undefined;
      return { ...(await lookedUp?.catch(unlessMissing).catch(unlessDenied)), secretIdAccessor };
    }),
  );
  return {
    rows,
    next: (more && keys.at(-1)) || '',
    mayCreate,
    mayList: listed !== undefined,
    mayRevoke,
  };
}
