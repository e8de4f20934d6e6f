import { useState } from 'preact/hooks';
import { Command } from '../components/command.tsx';
import { SelectField } from '../components/field.tsx';
import { Notice, Problem } from '../components/notice.tsx';
import { State } from '../components/state.tsx';
import { Table } from '../components/table.tsx';
import { useAction, useResponse } from '../components/use-response.ts';
import { When } from '../components/when.tsx';
import { daysIn, TIMES } from '../operation/audit-search.ts';
import { MissingRecords } from '../operation/missing-records.tsx';
import { type ExposedSecret, type Exposure, findExposure, rotateExposed } from './exposure.ts';

const STATES = {
  rotatable: ['plain', 'Can be rotated'],
  unknown: ['plain', 'Rotation unknown'],
  'by-hand': ['warning', 'Change by hand'],
  rotated: ['good', 'Rotated'],
  failed: ['danger', 'Rotation failed'],
} as const satisfies Record<ExposedSecret['state'], unknown>;

interface Person {
  readonly name: string;
  readonly entityIds: readonly string[];
  /** Secrets are only rotated for somebody who can't read the new values. */
  readonly isLockedOut: boolean;
}

/** Lists the secrets that a person has read, and offers to rotate them. */
export function SecretsRead(person: Person) {
  const { name, entityIds } = person;
  const [days, setDays] = useState('');
  const [loaded] = useResponse(() => findExposure(entityIds, daysIn({ days })), [days]);
  return (
    <>
      <h3>Secrets that {name} read</h3>
      <SelectField label="When" value={days} options={TIMES} onValue={setDays} />
      {loaded.kind === 'waiting' && <p class="soft">Searching the audit log</p>}
      {loaded.kind === 'failed' && (
        <Notice kind="warning">
          The audit log was not searched, so it is unknown which secrets {name} read.{' '}
          {loaded.error.code === 'auth.permission-denied'
            ? 'That needs read and sudo on sys/audit/search, in the root namespace.'
            : loaded.error.message}
        </Notice>
      )}
      {loaded.kind === 'here' && <Found key={days} {...person} {...loaded.value} />}
    </>
  );
}

function Found(props: Person & Exposure) {
  const { name, entityIds, isLockedOut, isPartial, missingBeforeMs, knowsNames } = props;
  const [secrets, setSecrets] = useState(props.secrets);
  const { isDoing, error, run } = useAction();
  const open = secrets.filter(({ state }) => state !== 'by-hand' && state !== 'rotated');
  const rotateAll = async () => {
    for (const secret of open) {
      const after = await rotateExposed(secret);
      setSecrets((all) => all.map((one) => (one.name === after.name ? after : one)));
    }
  };
  return (
    <>
      {isPartial && (
        <Notice kind="warning">
          Not all of the audit log was searched, so secrets may be missing. To search all of it, run{' '}
          <Command words={['leaver', entityIds[0] ?? name]} />
        </Notice>
      )}
      <MissingRecords beforeMs={missingBeforeMs} />
      <Table
        caption={`Secrets that ${name} read`}
        rows={secrets}
        keyOf={(secret) => secret.name}
        empty="None found in the audit log."
        columns={[
          { title: 'Secret', isName: true, show: (secret) => secret.name },
          { title: 'Last read', show: ({ lastReadAtMs }) => <When ms={lastReadAtMs} /> },
          {
            title: 'State',
            show: ({ state, why }) => (
              <>
                <State kind={STATES[state][0]}>{STATES[state][1]}</State> {why}
              </>
            ),
          },
        ]}
      />
      {secrets.some(({ isHashed }) => isHashed) && (
        <p class="soft">
          A name with # is a hash: the secret was removed or moved, or you may not list it.
          {!knowsNames && ' Or a node has not indexed its name yet.'}
        </p>
      )}
      <Problem error={error} />
      {open.length > 0 && !isLockedOut && <p class="soft">You can rotate them in the next step.</p>}
      {open.length > 0 && isLockedOut && (
        <p>
          <button type="button" aria-disabled={isDoing} onClick={() => run(rotateAll)}>
            Rotate {open.length === 1 ? '1 secret' : `${open.length} secrets`}
          </button>{' '}
          <span class="soft">The old values stop working at once.</span>
        </p>
      )}
    </>
  );
}
