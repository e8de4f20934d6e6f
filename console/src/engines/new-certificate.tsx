import { useState } from 'preact/hooks';
import { DAY_MS } from '../../../src/lib/time/duration.ts';
import { call } from '../components/call.ts';
import { Dialog } from '../components/dialog.tsx';
import { SelectField, TextField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { atMount, SameAction } from '../components/same-action.tsx';
import { saveFile } from '../components/save-file.ts';
import { exactly } from '../components/when.tsx';
import { IssuedDialog } from './issued.tsx';
import type { Offered } from './offered.ts';

const TIMES = [
  ['0', 'Role default'],
  [`${30 * DAY_MS}`, '30 days'],
  [`${90 * DAY_MS}`, '90 days'],
  [`${365 * DAY_MS}`, '1 year'],
] as const;

type NewPair = ResponseFields<'pki.issue'>;

/** Issues a certificate with a new key, which only this page gets. */
export function NewCertificate(props: {
  readonly offered: readonly Offered[];
  readonly onClose: () => void;
}) {
  const { offered, onClose } = props;
  const [at, setAt] = useState('0');
  const [names, setNames] = useState('');
  const [ttlMs, setTtlMs] = useState('0');
  const [made, setMade] = useState<NewPair | undefined>(undefined);
  const { mount, name: role } = offered[Number(at)] ?? { mount: '', name: '' };
  const [commonName = '', ...others] = names.split(/[\s,]+/).filter(Boolean);
  const isAddress = (name: string) => /^[\d.]+$|:/.test(name);
  const altNames = others.filter((name) => !isAddress(name));
  const ipSans = [commonName, ...others].filter(isAddress);
  if (made !== undefined) return <NewPairDialog name={commonName} pair={made} onClose={onClose} />;
  const issue = async () => {
    const request = { mount, role, commonName, altNames, ipSans, ttlMs: Number(ttlMs) };
    setMade(await call('pki.issue', { ...request, removeRootsFromChain: true }));
  };
  return (
    <Dialog title="New certificate" onClose={onClose}>
      <Form button="Issue" onCancel={onClose} onSubmit={issue} isReady={commonName !== ''}>
        <TextField
          label="Host name"
          name="commonName"
          value={names}
          onValue={setNames}
          placeholder="www.example.com"
          hint="Separate several names with commas."
          autocapitalize="none"
          autofocus
        />
        {offered.length > 1 && (
          <SelectField
            label="Role"
            value={at}
            options={offered.map((offer, nth) => [`${nth}`, `${offer.mount}/${offer.name}`])}
            onValue={setAt}
          />
        )}
        <SelectField label="Valid for" value={ttlMs} options={TIMES} onValue={setTtlMs} />
        <SameAction
          words={[
            'pki',
            'issue',
            role,
            commonName || 'www.example.com',
            ...others.flatMap((name) => ['--alt', name]),
            ...atMount(mount, 'pki'),
            ...(ttlMs === '0' ? [] : ['--ttl', `${Number(ttlMs) / DAY_MS}d`]),
          ]}
          api={{
            method: 'POST',
            path: `${mount}/issue/${role}`,
            body: {
              common_name: commonName || 'www.example.com',
              ...(altNames.length === 0 ? {} : { alt_names: altNames.join(',') }),
              ...(ipSans.length === 0 ? {} : { ip_sans: ipSans.join(',') }),
              ...(ttlMs === '0' ? {} : { ttl: `${Number(ttlMs) / 3_600_000}h` }),
            },
          }}
        />
      </Form>
    </Dialog>
  );
}

function NewPairDialog(props: {
  readonly name: string;
  readonly pair: NewPair;
  readonly onClose: () => void;
}) {
  const { name, pair, onClose } = props;
  const { certificate, caChain, privateKey, endsAtMs } = pair;
  // Servers expect the certificates of the authorities after their own.
  const chain = `${[certificate, ...caChain.filter((pem) => pem !== certificate)].join('\n')}\n`;
  return (
    <IssuedDialog
      title={name}
      about={`The certificate is valid until ${exactly(endsAtMs)}. Download its private key now, because the vault does not store it.`}
      values={[
        { name: 'Private key', value: `${privateKey}\n`, isSecret: true },
        { name: 'Certificate', value: chain, isLong: true },
      ]}
      actions={
        <>
          <button type="button" onClick={() => saveFile(`${name}.key`, `${privateKey}\n`)}>
            Download key
          </button>
          <button type="button" onClick={() => saveFile(`${name}.crt`, chain)}>
            Download certificate
          </button>
        </>
      }
      onClose={onClose}
    />
  );
}
