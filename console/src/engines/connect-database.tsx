import { useState } from 'preact/hooks';
import { percentDecoded, readUrl, write } from '../../../src/formats/connection-strings/index.ts';
import {
  type DatabaseAddress,
  parseDatabaseAddress,
} from '../../../src/formats/database-setup/index.ts';
import { exists, taken } from '../access/logins.ts';
import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { CheckField, TextField } from '../components/field.tsx';
import { CallError } from '../components/post.ts';
import { atMount, httpName, SameAction } from '../components/same-action.tsx';
import { showToast } from '../components/toast.tsx';
import { useCreate } from '../components/use-create.ts';
import { mountEngine } from './offered.ts';

const HOUR_MS = 3_600_000;

/** Connects a database with two roles: one for reading, and one that also writes. */
export function ConnectDatabase(props: {
  /** The database engine; undefined if none is mounted yet. */
  readonly mount: string | undefined;
  readonly onClose: () => void;
  readonly onDone: () => void;
}) {
  const { mount = 'database', onClose, onDone } = props;
  const [address, setAddress] = useState('');
  const [password, setPassword] = useState('');
  const [name, setName] = useState<string | undefined>(undefined);
  const [isShared, setShared] = useState(false);
  const { create, created } = useCreate();
  const databaseName = name ?? nameIn(address);
  const read = parseDatabaseAddress(address.trim());
  const type = (text: string) => {
    // People often paste an address with its password, which must not stay readable.
    const url = readUrl(text);
    if (!url?.password || url.hosts === '' || url.isAmbiguous) return setAddress(text);
    setPassword(percentDecoded(url.password));
    setAddress(write({ ...url, password: undefined }));
  };
  const connect = async () => {
    if ('problem' in read)
      throw new CallError({
        code: 'console.address',
        message: `Invalid connection URL: ${read.problem}`,
        details: { field: 'address' },
      });
    if (props.mount === undefined) await mountEngine('database', 'Logins of databases');
    if (!created.has(databaseName)) await requireFreeName(mount, databaseName);
    const { settings, username, roles } = read;
    const allowedRoles = { items: [`${databaseName}-read`, `${databaseName}-write`] };
    const connection = { mount, name: databaseName, username, password, allowedRoles, ...settings };
    await create(databaseName, (guard) =>
      call('database.putConnection', { ...connection, ...guard }),
    );
    for (const kind of ['read', 'write'] as const) {
      const role = {
        mount,
        name: `${databaseName}-${kind}`,
        dbName: databaseName,
        creationStatements: { items: roles[kind] },
        defaultTtlMs: HOUR_MS,
        maxTtlMs: 24 * HOUR_MS,
      };
      await create(`roles/${role.name}`, (guard) =>
        call('database.putRole', { ...role, ...guard }),
      );
    }
    if (!isShared) await call('database.rotateRoot', { mount, name: databaseName });
    showToast(`${databaseName} is connected`);
  };
  return (
    <FormDialog
      title="Connect a database"
      button="Connect"
      onClose={onClose}
      onDone={onDone}
      onSubmit={connect}
      isReady={address.trim() !== '' && password !== '' && databaseName !== ''}
    >
      <TextField
        label="Connection URL"
        name="address"
        value={address}
        onValue={type}
        placeholder="postgresql://admin@db.example.com/shop"
        hint="Use an account that can create users. MySQL, Redis and MongoDB work as well."
        autocapitalize="none"
        autofocus
      />
      <TextField
        label="Password"
        name="password"
        type="password"
        value={password}
        onValue={setPassword}
        autocomplete="new-password"
      />
      <TextField
        label="Name"
        name="name"
        value={databaseName}
        onValue={setName}
        autocapitalize="none"
      />
      <CheckField
        label="This account is shared. Do not rotate its password"
        isChecked={isShared}
        onValue={setShared}
      />
      {!isShared && (
        <p class="hint">The vault rotates the password, so that nobody else knows it.</p>
      )}
      <SameAction
        words={[
          'database',
          'connect',
          databaseName || 'shop',
          address.trim() || 'postgresql://...',
          ...(isShared ? ['--keep-password'] : []),
          ...atMount(mount, 'database'),
        ]}
        api={{
          method: 'POST',
          path: `${mount}/config/${databaseName || 'shop'}`,
          body: 'problem' in read ? {} : connectionBody(read),
        }}
      />
    </FormDialog>
  );
}

/** Policies name the roles, so replacing one would give its users another database. */
async function requireFreeName(mount: string, name: string): Promise<void> {
  if (await exists('database.getConnection', { mount, name }))
    throw taken(`A database called "${name}" is already connected. Choose another name`);
  for (const role of [`${name}-read`, `${name}-write`])
    if (await exists('database.getRole', { mount, name: role }))
      throw taken(`The role "${role}" already exists. Choose another name`);
}

/** Returns the connection as a body for the HTTP API, without the password. */
function connectionBody({
  settings,
  username,
}: DatabaseAddress): Readonly<Record<string, unknown>> {
  const fields = Object.entries({ ...settings, username, password: '...', allowedRoles: '*' });
  return Object.fromEntries(fields.map(([field, value]) => [httpName(field), value]));
}

/** The name of the database, or else of its host. */
function nameIn(address: string): string {
  const url = readUrl(address);
  const [database = ''] = url?.database?.split('/') ?? [];
  const name = /^\d*$/.test(database) ? (url?.hosts.split(/[.,:]/)[0] ?? '') : database;
  return name.replace(/[^\w-]+/g, '-');
}
