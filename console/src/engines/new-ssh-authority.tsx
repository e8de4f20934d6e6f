import { useState } from 'preact/hooks';
import { call } from '../components/call.ts';
import { Dialog } from '../components/dialog.tsx';
import { TextField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import { CallError } from '../components/post.ts';
import { SameAction, type Step, writeStep } from '../components/same-action.tsx';
import { IssuedDialog } from './issued.tsx';
import { mountEngine } from './offered.ts';

const HOUR_MS = 3_600_000;

/** Creates an authority for SSH with a role for users. Servers have to trust its public key. */
export function NewSshAuthority(props: {
  readonly onClose: () => void;
  readonly onDone: () => void;
}) {
  const { onClose, onDone } = props;
  const [users, setUsers] = useState('');
  const [publicKey, setPublicKey] = useState<string | undefined>(undefined);
  const [first = '', ...others] = users.split(/[\s,]+/).filter(Boolean);
  const close = () => {
    onClose();
    if (publicKey !== undefined) onDone();
  };
  if (publicKey !== undefined)
    return (
      <IssuedDialog
        title="Make your servers trust the CA"
        about={
          <>
            Store this key on each server as <code>/etc/ssh/vault.pub</code>, and add the line to{' '}
            <code>sshd_config</code>.
          </>
        }
        values={[
          { name: 'Public key', value: publicKey },
          { name: 'sshd_config', value: 'TrustedUserCAKeys /etc/ssh/vault.pub' },
        ]}
        onClose={close}
      />
    );
  const save = async () => {
    const mount = 'ssh';
    await mountEngine(mount, 'Logins with SSH');
    const key = await authorityKey(mount);
    await call('ssh.putRole', {
      cas: 0,
      mount,
      role: 'login',
      keyType: 'ca',
      allowUserCertificates: true,
      defaultUser: first,
      allowedUsers: [first, ...others].join(','),
      defaultExtensions: { 'permit-pty': '' },
      ttlMs: 8 * HOUR_MS,
      maxTtlMs: 24 * HOUR_MS,
    });
    setPublicKey(key);
  };
  return (
    <Dialog title="Set up SSH certificates" onClose={onClose}>
      <Form button="Create" onCancel={onClose} onSubmit={save} isReady={first !== ''}>
        <TextField
          label="Users on your servers"
          value={users}
          onValue={setUsers}
          placeholder="ubuntu, deploy"
          hint="A certificate lets people log in as one of them for 8 hours."
          autocapitalize="none"
          autofocus
        />
        <SameAction steps={stepsFor(first || 'ubuntu', others)} />
      </Form>
    </Dialog>
  );
}

/** Generates a key only if the engine has none, because servers would refuse the certificates of a new one. */
async function authorityKey(mount: string): Promise<string> {
  const existing = () =>
    call('ssh.getPublicKey', { mount }).catch((error: unknown) => {
      if (!(error instanceof CallError && error.code === 'request.invalid')) throw error;
    });
  const recheck = async () => {
    if (await existing())
      throw new CallError({ code: 'console.refused', message: 'The engine has a CA by now' });
  };
  const authority = { mount, generateSigningKey: true, keyType: 'ed25519' };
  return ((await existing()) ?? (await call('ssh.putAuthority', authority, { recheck }))).publicKey;
}

function stepsFor(first: string, others: readonly string[]): readonly Step[] {
  return [
    writeStep('sys/mounts/ssh', { type: 'ssh' }),
    writeStep('ssh/config/ca', { generate_signing_key: true, key_type: 'ed25519' }),
    writeStep('ssh/roles/login', {
      key_type: 'ca',
      allow_user_certificates: true,
      default_user: first,
      allowed_users: [first, ...others].join(','),
      default_extensions: 'permit-pty=',
      ttl: '8h',
      max_ttl: '24h',
    }),
  ];
}
