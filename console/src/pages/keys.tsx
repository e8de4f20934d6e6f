import { useState } from 'preact/hooks';
import { taken } from '../access/logins.ts';
import { addressOf, go } from '../components/address.ts';
import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { SelectField, TextField } from '../components/field.tsx';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { atMount, SameAction } from '../components/same-action.tsx';
import { useResponse } from '../components/use-response.ts';
import { enginesWith, mountEngine } from '../engines/offered.ts';
import { OfferedList } from '../engines/offered-list.tsx';
import { Start } from '../engines/start.tsx';
import { TransitKey } from '../engines/transit-key.tsx';
import { EngineSettings, OpenByName } from '../settings/links.tsx';

/** Keys that encrypt and sign for programs, and stay in the vault. */
export function KeysPage({ path }: PageProps) {
  const at = path.lastIndexOf('/');
  if (at > 0) return <TransitKey mount={path.slice(0, at)} name={path.slice(at + 1)} />;
  return <Keys />;
}

function Keys() {
  const [loaded] = useResponse(readKeys, []);
  const [isAdding, setAdding] = useState(false);
  const { offered, mounts, partial, mayAdd } =
    loaded.kind === 'failed' ? NONE : (loaded.value ?? NONE);
  return (
    <>
      <PageHead title="Encryption keys">
        {mayAdd && offered.length > 0 && (
          <button type="button" class="strong" onClick={() => setAdding(true)}>
            New key
          </button>
        )}
      </PageHead>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {loaded.kind === 'here' && offered.length === 0 && (
        <Start
          title="Encrypt without holding the key"
          button={mayAdd ? 'New key' : undefined}
          hasMounts={mounts.length > 0}
          onStart={() => setAdding(true)}
        >
          Programs send data, and get it back encrypted or signed. The key stays in the vault.
        </Start>
      )}
      {offered.length > 0 && (
        <OfferedList
          folder="keys"
          title="Keys"
          offered={offered}
          action={({ mount, name }) => (
            <a
              class="button"
              aria-label={`Open ${name}`}
              href={addressOf('keys', `${mount}/${name}`)}
            >
              Open
            </a>
          )}
        />
      )}
      {partial.map((mount) => (
        <OpenByName key={mount} page="keys" folder={`${mount}/`} />
      ))}
      <EngineSettings mounts={mounts} />
      {isAdding && <NewKey mount={mounts[0]} onClose={() => setAdding(false)} />}
    </>
  );
}

const NONE = { mounts: [], partial: [], offered: [], mayAdd: false };

const readKeys = () =>
  enginesWith({
    type: 'transit',
    folder: 'keys',
    use: 'encrypt',
    capabilities: ['update', 'create'],
  });

const TYPES = [
  ['aes256-gcm96', 'Encrypt text and files (AES-256)'],
  ['rsa-4096', 'Let others encrypt with a public key (RSA)'],
  ['ed25519', 'Sign (Ed25519)'],
  ['ecdsa-p256', 'Sign (ECDSA P-256)'],
  ['mldsa-65', 'Sign, safe from quantum computers (ML-DSA-65)'],
] as const;

function NewKey(props: { readonly mount: string | undefined; readonly onClose: () => void }) {
  const { mount = 'transit', onClose } = props;
  const [name, setName] = useState('');
  const [type, setType] = useState<string>(TYPES[0][0]);
  const wanted = name.trim();
  const create = async () => {
    if (props.mount === undefined) await mountEngine('transit', 'Encryption keys');
    const { warnings } = await call('transit.createKey', { mount, name: wanted, type });
    if (warnings.some((text) => text.includes('already existed')))
      throw taken(`A key called "${wanted}" already exists`);
    go(addressOf('keys', `${mount}/${wanted}`));
  };
  return (
    <FormDialog
      title="New key"
      button="Create"
      onClose={onClose}
      onSubmit={create}
      isReady={wanted !== ''}
    >
      <TextField
        label="Name"
        name="name"
        value={name}
        onValue={setName}
        placeholder="orders"
        autocapitalize="none"
        autofocus
      />
      <SelectField label="Purpose" value={type} options={TYPES} onValue={setType} />
      <SameAction
        words={[
          'transit',
          'create',
          wanted || 'orders',
          '--type',
          type,
          ...atMount(mount, 'transit'),
        ]}
        api={{ method: 'POST', path: `${mount}/keys/${wanted || 'orders'}`, body: { type } }}
      />
    </FormDialog>
  );
}
