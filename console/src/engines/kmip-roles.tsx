import { useState } from 'preact/hooks';
import { firstConfig, kmipClients, newRole } from '../../../src/formats/kmip-clients/index.ts';
import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { SelectField, TextField } from '../components/field.tsx';
import { CallError } from '../components/post.ts';
import { mountEngine } from './offered.ts';

export type RoleRef = Readonly<Record<'mount' | 'scope' | 'role', string>>;

const PRODUCTS = [...kmipClients].map(([name, { title }]) => [name, title] as const);

/** Creates a role for a product. Without `scope`, it also creates a scope, and the engine if there is none. */
export function NewKmipRole(props: {
  readonly mounts: readonly string[];
  readonly scope?: string;
  readonly onClose: () => void;
  readonly onDone: (path: string) => void;
}) {
  const { mounts, onClose, onDone } = props;
  const isNewScope = props.scope === undefined;
  const [mount, setMount] = useState(mounts[0] ?? 'kmip');
  const [scope, setScope] = useState(props.scope ?? '');
  const [product, setProduct] = useState('mongodb');
  const [role, setRole] = useState('');
  const operations = kmipClients.get(product)?.operations ?? [];
  const at = { mount, scope: scope.trim(), role: role.trim() || product };
  const create = async () => {
    if (mounts.length === 0) await mountEngine('kmip', 'Keys of KMIP clients');
    if (isNewScope && (await isMissing(call('kmip.getConfig', { mount }))))
      await call('kmip.putConfig', { mount, ...firstConfig, cas: 0 });
    if (isNewScope) await call('kmip.putScope', { mount, scope: at.scope });
    const isTaken = isNewScope
      ? (await call('kmip.listRoles', { mount, scope: at.scope })).keys.length > 0
      : !(await isMissing(call('kmip.getRole', at)));
    const message = `This ${isNewScope ? 'scope' : 'role'} already exists`;
    if (isTaken) throw new CallError({ code: 'request.invalid', message });
    await call('kmip.putRole', { ...at, ...newRole(operations), cas: 0 });
    onDone(`${mount}/${at.scope}`);
  };
  return (
    <FormDialog
      title={isNewScope ? 'New scope' : 'New role'}
      button="Create"
      isReady={at.scope !== ''}
      onSubmit={create}
      onClose={onClose}
    >
      {mounts.length > 1 && (
        <SelectField
          label="Engine"
          value={mount}
          options={mounts.map((one) => [one, one])}
          onValue={setMount}
        />
      )}
      {isNewScope && <TextField label="Scope" name="scope" value={scope} onValue={setScope} />}
      <SelectField
        label="Client"
        hint={`The role allows ${operations.join(', ')} for all keys of the scope.`}
        value={product}
        options={PRODUCTS}
        onValue={setProduct}
      />
      <TextField label="Role" name="role" value={role} placeholder={product} onValue={setRole} />
    </FormDialog>
  );
}

async function isMissing(read: Promise<unknown>): Promise<boolean> {
  try {
    await read;
    return false;
  } catch (error) {
    if (error instanceof CallError && error.code === 'kmip.not-found') return true;
    throw error;
  }
}
