import { useState } from 'preact/hooks';
import { DAY_MS } from '../../../src/lib/time/duration.ts';
import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { TextField } from '../components/field.tsx';
import { SameAction, type Step, writeStep } from '../components/same-action.tsx';
import { showToast } from '../components/toast.tsx';
import { useCreate } from '../components/use-create.ts';
import { mountEngine } from './offered.ts';

const AUTHORITY_MS = 3_650 * DAY_MS;
const CERTIFICATE_MS = 90 * DAY_MS;

/** Makes the vault an authority for a domain, with a role for its web servers. */
export function NewAuthority(props: {
  /** The PKI engine; undefined if none is mounted yet. */
  readonly mount: string | undefined;
  readonly onClose: () => void;
  readonly onDone: () => void;
}) {
  const { mount = 'pki', onClose, onDone } = props;
  const [domain, setDomain] = useState('');
  const wanted = domain.trim().toLowerCase();
  const { create } = useCreate();
  const save = async () => {
    if (props.mount === undefined) await mountEngine('pki', 'Certificates', AUTHORITY_MS);
    const role = {
      mount,
      name: 'server',
      allowedDomains: { items: [wanted] },
      allowBareDomains: true,
      allowSubdomains: true,
      keyType: 'ec',
      ttlMs: CERTIFICATE_MS,
      maxTtlMs: 365 * DAY_MS,
    };
    // An earlier attempt may have left the role.
    const left = await call('pki.getRole', { mount, name: role.name }).catch(() => undefined);
    if (left?.allowedDomains.join() !== wanted)
      await create('role', (guard) => call('pki.putRole', { ...role, ...guard }));
    await call('pki.generateRoot', {
      mount,
      exported: 'internal',
      commonName: `${wanted} authority`,
      issuerName: 'root',
      keyType: 'ec',
      ttlMs: AUTHORITY_MS,
    });
    showToast('The CA was created and can issue certificates');
  };
  return (
    <FormDialog
      onClose={onClose}
      onDone={onDone}
      title="Create a CA"
      button="Create"
      onSubmit={save}
      isReady={/^[^\s/]+$/.test(wanted)}
    >
      <TextField
        label="Domain"
        value={domain}
        onValue={setDomain}
        placeholder="example.com"
        hint="The CA issues certificates for this domain and its subdomains."
        autocapitalize="none"
        autofocus
      />
      <SameAction steps={stepsFor(props.mount, wanted || 'example.com')} />
    </FormDialog>
  );
}

function stepsFor(existing: string | undefined, domain: string): readonly Step[] {
  const mount = existing ?? 'pki';
  const ttl = `${AUTHORITY_MS / DAY_MS}d`;
  return [
    ...(existing === undefined
      ? [
          writeStep('sys/mounts/pki', { type: 'pki' }),
          writeStep('sys/mounts/pki/tune', { max_lease_ttl: ttl }),
        ]
      : []),
    writeStep(`${mount}/root/generate/internal`, {
      common_name: `${domain} authority`,
      issuer_name: 'root',
      key_type: 'ec',
      ttl,
    }),
    writeStep(`${mount}/roles/server`, {
      allowed_domains: domain,
      allow_bare_domains: true,
      allow_subdomains: true,
      key_type: 'ec',
      ttl: `${CERTIFICATE_MS / DAY_MS}d`,
      max_ttl: '365d',
    }),
  ];
}
