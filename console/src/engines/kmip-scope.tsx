import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { allowedOperations } from '../../../src/formats/kmip-clients/index.ts';
import { addressOf } from '../components/address.ts';
import { call, capabilitiesAt, may } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import { saveFile } from '../components/save-file.ts';
import { State } from '../components/state.tsx';
import { Table } from '../components/table.tsx';
import { useAction, useResponse } from '../components/use-response.ts';
import { exactly, When } from '../components/when.tsx';
import { IssuedDialog } from './issued.tsx';
import { NewKmipRole, type RoleRef } from './kmip-roles.tsx';
import { mayWrite } from './offered.ts';

const SOON_MS = 30 * 86_400_000;

const button = (text: string, onClick: () => void, about = '') => (
  <button
    type="button"
    key={text}
    aria-label={about === '' ? undefined : `${text}: ${about}`}
    onClick={onClick}
  >
    {text}
  </button>
);

/** The roles of a scope, each with its certificates. */
export function KmipScope({ mount, scope }: Omit<RoleRef, 'role'>) {
  const path = `${mount}/scope/${scope}`;
  const [loaded, again] = useResponse(async () => {
    const pages = await allPages((after) => call('kmip.listRoles', { mount, scope, after }));
    return {
      roles: pages.flatMap(({ keys }) => keys),
      rights: await capabilitiesAt([`${path}/role/new`]),
    };
  }, []);
  const { dialog, open, events } = useDialog(again);
  const found = loaded.kind === 'failed' ? undefined : loaded.value;
  const add = () => open(<NewKmipRole mounts={[mount]} scope={scope} {...events} />);
  return (
    <>
      <PageHead title={scope}>
        <a class="button" href={addressOf('settings', path)}>
          Settings of the scope
        </a>
        {found && mayWrite(found.rights, `${path}/role/new`) && button('New role', add)}
      </PageHead>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {found?.roles.length === 0 && <p class="empty">No roles</p>}
      {found?.roles.map((role) => (
        <Role key={role} at={{ mount, scope, role }} />
      ))}
      {dialog}
    </>
  );
}

function Role({ at }: { readonly at: RoleRef }) {
  const [loaded, again] = useResponse(() => readRole(at), []);
  const { dialog, open, events, confirm } = useDialog(again);
  const { error, run } = useAction();
  const found = loaded.kind === 'failed' ? undefined : loaded.value;
  const show = (request: () => Promise<ResponseFields<'kmip.lookupCredential'>>) =>
    run(async () => {
      open(<Files credential={await request()} onClose={events.onClose} />);
      again();
    });
  const issue = () => show(() => call('kmip.generateCredential', at));
  const download = (serialNumber: string) =>
    show(() => call('kmip.lookupCredential', { ...at, serialNumber }));
  const revoke = (serialNumber: string) =>
    confirm('Revoke', 'the certificate', 'Its client loses access to its keys at once.', () =>
      call('kmip.revokeCredential', { ...at, serialNumber }),
    );
  return (
    <section class="panel">
      <h2>{at.role}</h2>
      <Problem error={loaded.kind === 'failed' ? loaded.error : error} />
      {found && (
        <>
          <p>Allows {found.allowed.join(', ') || 'nothing'}.</p>
          <Table
            caption={`Certificates of ${at.role}`}
            rows={found.certificates}
            keyOf={({ serialNumber }) => serialNumber}
            empty="No certificates"
            columns={[
              {
                title: 'Serial number',
                isName: true,
                show: (row) => <code>{row.serialNumber}</code>,
              },
              { title: 'Issued', show: (row) => <When ms={row.createdAtMs} /> },
              { title: 'Expires', show: (row) => <Expiry ms={row.expiresAtMs} /> },
              {
                title: '',
                isRight: true,
                show: ({ serialNumber: serial }) => (
                  <span class="buttons spaced">
                    {found.can('read', '/credential/lookup') &&
                      button('Download', () => download(serial), serial)}
                    {found.can('update', '/credential/revoke') &&
                      button('Revoke', () => revoke(serial), serial)}
                  </span>
                ),
              },
            ]}
          />
          <p class="buttons spaced">
            {found.can('update', '/credential/generate') &&
              button('New certificate', issue, at.role)}
            <a
              class="button"
              aria-label={`Settings of ${at.role}`}
              href={addressOf('settings', `${at.mount}/scope/${at.scope}/role/${at.role}`)}
            >
              Settings
            </a>
          </p>
        </>
      )}
      {dialog}
    </section>
  );
}

function Expiry({ ms }: { readonly ms: number }) {
  const leftMs = ms - Date.now();
  return (
    <State kind={leftMs <= 0 ? 'danger' : leftMs <= SOON_MS ? 'warning' : 'good'}>
      <When ms={ms} />
    </State>
  );
}

function Files(props: {
  readonly credential: ResponseFields<'kmip.lookupCredential'>;
  readonly onClose: () => void;
}) {
  const { caChain, certificate, privateKey, expiresAtMs } = props.credential;
  const secret = privateKey
    ? { 'key.pem': privateKey, 'client.pem': `${certificate}\n${privateKey}` }
    : {};
  const files = Object.entries({
    'ca.pem': caChain.join('\n'),
    'cert.pem': certificate,
    ...secret,
  });
  const hint = privateKey ? 'Save the key now. client.pem has both certificate and key.' : '';
  return (
    <IssuedDialog
      title="Client certificate"
      about={`Valid until ${exactly(expiresAtMs)}. The vault does not store its private key. ${hint}`}
      values={files.map(([name, value]) => ({
        name,
        value,
        isLong: true,
        isSecret: name in secret,
      }))}
      actions={files.map(([name, text]) =>
        button(`Save ${name}`, () => saveFile(name, `${text}\n`)),
      )}
      onClose={props.onClose}
    />
  );
}

function useDialog(onDone: () => void) {
  const [dialog, open] = useState<ComponentChildren>(null);
  const events = { onClose: () => open(null), onDone };
  const confirm = (verb: string, name: string, text: string, action: () => Promise<unknown>) =>
    open(
      <FormDialog
        title={`${verb} ${name}?`}
        button={verb}
        isDangerous
        onSubmit={action}
        {...events}
      >
        <p>{text} This can't be undone.</p>
      </FormDialog>,
    );
  return { dialog, open, events, confirm };
}

async function readRole(at: RoleRef) {
  const path = `${at.mount}/scope/${at.scope}/role/${at.role}`;
  const [role, pages, rights] = await Promise.all([
    call('kmip.getRole', at),
    allPages((after) => call('kmip.listCredentials', { ...at, after })),
    capabilitiesAt([
      path,
      ...['generate', 'lookup', 'revoke'].map((name) => `${path}/credential/${name}`),
    ]),
  ]);
  return {
    allowed: allowedOperations(role),
    certificates: pages.flatMap(({ items }) => items).sort((a, b) => a.expiresAtMs - b.expiresAtMs),
    can: (capability: string, below = '') => may(rights, path + below, capability),
  };
}

export async function allPages<Page extends ResponseFields<'kmip.listScopes'>>(
  list: (after: string) => Promise<Page>,
  after = '',
): Promise<readonly Page[]> {
  const page = await list(after);
  const last = page.more ? page.keys.at(-1) : undefined;
  return last === undefined ? [page] : [page, ...(await allPages(list, last))];
}
