import { useState } from 'preact/hooks';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import { useResponse } from '../components/use-response.ts';
import { NewSshAuthority } from '../engines/new-ssh-authority.tsx';
import { enginesWith, type Offered } from '../engines/offered.ts';
import { OfferedButton, OfferedList } from '../engines/offered-list.tsx';
import { SshCertificate } from '../engines/ssh-certificate.tsx';
import { SshPassword } from '../engines/ssh-password.tsx';
import { Start } from '../engines/start.tsx';
import { EngineSettings } from '../settings/links.tsx';

type Used = Offered & { readonly kind: 'certificate' | 'password' };

/** Certificates and one-time passwords for logins with SSH. */
export function SshPage() {
  const [loaded, again] = useResponse(readSsh, []);
  const [used, setUsed] = useState<Used | undefined>(undefined);
  const [isAdding, setAdding] = useState(false);
  const close = () => setUsed(undefined);
  const found = loaded.kind === 'failed' ? undefined : loaded.value;
  const mounts = found?.mounts ?? [];
  return (
    <>
      <PageHead title="SSH" />
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {found !== undefined && found.certificates.length + found.passwords.length === 0 && (
        <Start
          title="Log in without copying keys"
          button={found.mayAdd ? 'Set up' : undefined}
          hasMounts={mounts.length > 0}
          onStart={() => setAdding(true)}
        >
          The vault signs your colleagues’ public keys with certificates that expire after a few
          hours. Your servers trust the CA, so nobody has to copy keys to them.
        </Start>
      )}
      {found !== undefined && found.certificates.length > 0 && (
        <OfferedList
          folder="roles"
          title="Certificates"
          offered={found.certificates}
          action={(offer) => (
            <OfferedButton
              text="Get a certificate"
              name={offer.name}
              onClick={() => setUsed({ ...offer, kind: 'certificate' })}
            />
          )}
        />
      )}
      {found !== undefined && found.passwords.length > 0 && (
        <OfferedList
          folder="roles"
          title="One-time passwords"
          offered={found.passwords}
          action={(offer) => (
            <OfferedButton
              text="Get a password"
              name={offer.name}
              onClick={() => setUsed({ ...offer, kind: 'password' })}
            />
          )}
        />
      )}
      <EngineSettings mounts={mounts} />
      {used?.kind === 'certificate' && <SshCertificate role={used} onClose={close} />}
      {used?.kind === 'password' && <SshPassword role={used} onClose={close} />}
      {isAdding && <NewSshAuthority onClose={() => setAdding(false)} onDone={again} />}
    </>
  );
}

async function readSsh() {
  const roles = {
    type: 'ssh',
    folder: 'roles',
    capabilities: ['update', 'create'],
  };
  const [signing, passwords] = await Promise.all([
    enginesWith({ ...roles, use: 'sign', keyType: 'ca' }),
    enginesWith({ ...roles, use: 'creds', keyType: 'otp' }),
  ]);
  return { ...signing, certificates: signing.offered, passwords: passwords.offered };
}
