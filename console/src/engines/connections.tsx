import { useState } from 'preact/hooks';
import { call, capabilitiesAt, may } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { Logo } from '../components/logo.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { SameAction, writeStep } from '../components/same-action.tsx';
import { Table } from '../components/table.tsx';
import { showToast } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';
import { When } from '../components/when.tsx';

type Connection = ResponseFields<'database.getConnection'> & { readonly name: string };

interface Question {
  readonly name: string;
  readonly does: 'rotate' | 'disconnect';
}

const SHOWN_MAX = 50;

/** The connected databases of an engine, for those who manage them. */
export function Connections({ mount }: { readonly mount: string }) {
  const [loaded, again] = useResponse(() => connectionsIn(mount), [mount]);
  const [question, setQuestion] = useState<Question | undefined>(undefined);
  if (loaded.kind === 'failed' || loaded.value === undefined || loaded.value.length === 0)
    return null;
  return (
    <section class="panel">
      <h2>Connections</h2>
      <Table
        caption="Connections"
        rows={loaded.value}
        keyOf={({ name }) => name}
        columns={[
          {
            title: 'Name',
            isName: true,
            show: ({ name, pluginName }) => <Logo of={pluginName}>{name}</Logo>,
          },
          { title: 'Address', show: addressIn },
          {
            title: 'Password rotated',
            show: ({ lastRotationAtMs: ms }) => (ms === 0 ? 'Not by the vault' : <When ms={ms} />),
          },
          {
            title: '',
            isRight: true,
            show: ({ name }) => (
              <span class="buttons">
                <button
                  type="button"
                  class="quiet"
                  aria-label={`Rotate password: ${name}`}
                  onClick={() => setQuestion({ name, does: 'rotate' })}
                >
                  Rotate password
                </button>
                <button
                  type="button"
                  class="quiet"
                  aria-label={`Disconnect: ${name}`}
                  onClick={() => setQuestion({ name, does: 'disconnect' })}
                >
                  Disconnect
                </button>
              </span>
            ),
          },
        ]}
      />
      {question?.does === 'rotate' && (
        <FormDialog
          title={`Rotate the vault's password for ${question.name}?`}
          button="Rotate"
          onClose={() => setQuestion(undefined)}
          onDone={() => {
            showToast('The password was rotated. Only the vault knows it');
            again();
          }}
          onSubmit={() => call('database.rotateRoot', { mount, name: question.name })}
        >
          <p>Other programs that use the same account will lose access.</p>
          <SameAction {...writeStep(`${mount}/rotate-root/${question.name}`)} />
        </FormDialog>
      )}
      {question?.does === 'disconnect' && (
        <FormDialog
          title={`Disconnect ${question.name}?`}
          button="Disconnect"
          isDangerous
          onClose={() => setQuestion(undefined)}
          onDone={again}
          onSubmit={() => call('database.deleteConnection', { mount, name: question.name })}
        >
          <p>No new credentials are issued for it. Existing ones expire as scheduled.</p>
          <SameAction
            words={['delete', `${mount}/config/${question.name}`]}
            api={{ method: 'DELETE', path: `${mount}/config/${question.name}` }}
          />
        </FormDialog>
      )}
    </section>
  );
}

async function connectionsIn(mount: string): Promise<readonly Connection[]> {
  const folder = `${mount}/config`;
  if (!may(await capabilitiesAt([folder]), folder, 'list')) return [];
  const { keys } = await call('database.listConnections', {
    mount,
    limit: SHOWN_MAX,
  });
  return await Promise.all(
    keys.map(async (name) => ({
      name,
      ...(await call('database.getConnection', { mount, name })),
    })),
  );
}

/** The host and database, without the account. */
function addressIn({ connectionDetails, pluginName }: Connection): string {
  const { connection_url: url = '', host, port } = JSON.parse(connectionDetails) as Details;
  const [, address] = /@(?:tcp\()?([^?]+)/.exec(url) ?? [];
  if (address !== undefined) return address.replace(')', '');
  return host === undefined ? pluginName : `${host}:${port}`;
}

interface Details {
  readonly connection_url?: string;
  readonly host?: string;
  readonly port?: number;
}
