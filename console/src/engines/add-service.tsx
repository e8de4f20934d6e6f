import { useState } from 'preact/hooks';
import { readyMadeServices } from '../../../src/formats/broker-rules/index.ts';
import { exists, taken } from '../access/logins.ts';
import { secretEngines, suggestPaths } from '../access/suggest.ts';
import { call } from '../components/call.ts';
import { ComboField } from '../components/combo-field.tsx';
import { FormDialog } from '../components/dialog.tsx';
import { SelectField, TextField } from '../components/field.tsx';
import { SameAction } from '../components/same-action.tsx';
import { showToast } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';

const OTHER = '';
const templates = [
  ...Object.entries(readyMadeServices).map(([name, { title }]) => [name, title] as const),
  [OTHER, 'Another service'] as const,
];

/** A form that adds a brokered service, with the secret that contains its credential. */
export function AddService(props: { readonly onClose: () => void; readonly onDone: () => void }) {
  const { onClose, onDone } = props;
  const [template, setTemplate] = useState('github');
  const [name, setName] = useState('');
  const [hosts, setHosts] = useState('');
  const [secret, setSecret] = useState('');
  const [mounts] = useResponse(secretEngines, []);
  const serviceName = name || template;
  const isOther = template === OTHER;
  const known = mounts.kind === 'failed' ? [] : (mounts.value ?? []);
  const hostList = hosts.split(/[\s,]+/).filter((host) => host !== '');
  return (
    <FormDialog
      title="Add a service"
      button="Add"
      onClose={onClose}
      onDone={onDone}
      isReady={serviceName !== '' && secret !== '' && (!isOther || hostList.length > 0)}
      onSubmit={async () => {
        // Writing it again would remove its rules.
        if (await exists('broker.getService', { name: serviceName }))
          throw taken(`A service called "${serviceName}" already exists`);
        const service = { name: serviceName, template, secret, hosts: hostList };
        await call('broker.putService', { ...service, cas: 0 });
        showToast(`AI agents can now use ${serviceName}`);
      }}
    >
      <SelectField
        label="Service"
        value={template}
        options={templates}
        onValue={(value) => {
          setTemplate(value);
          setHosts('');
        }}
      />
      {isOther && (
        <TextField
          label="Hosts"
          name="hosts"
          value={hosts}
          onValue={setHosts}
          placeholder="api.example.com"
          autocapitalize="none"
        />
      )}
      <TextField
        label="Name"
        name="name"
        value={name}
        onValue={setName}
        placeholder={template}
        autocapitalize="none"
      />
      <ComboField
        label="Find the secret that holds the credential"
        placeholder="secret/team/github"
        suggest={(text) => suggestPaths(text, known)}
        onPick={setSecret}
      />
      <TextField
        label="Secret"
        name="secret"
        value={secret}
        onValue={setSecret}
        placeholder="secret/team/github#token"
        hint="Add #FIELD if the secret has several fields."
        autocapitalize="none"
      />
      <p class="hint">
        To let somebody use the service, grant them “Use without seeing” on this secret in People
        and access.
      </p>
      <SameAction
        words={[
          'broker',
          'add',
          serviceName || 'shop',
          secret || 'secret/team/github#token',
          ...(name !== '' && !isOther ? ['--like', template] : []),
          ...hostList.flatMap((host) => ['--host', host]),
        ]}
        api={{
          method: 'POST',
          path: `sys/broker/services/${serviceName || 'shop'}`,
          body: { template, secret, hosts: hostList },
        }}
      />
    </FormDialog>
  );
}
