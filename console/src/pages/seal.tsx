import { useState } from 'preact/hooks';
import { allowedOf, call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { untilNodeAnswers } from '../components/other-node.ts';
import { PageHead } from '../components/page-head.tsx';
import { State } from '../components/state.tsx';
import { Table } from '../components/table.tsx';
import { showWarnings } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';
import { When } from '../components/when.tsx';
import { useNodeNames } from '../operation/node-names.ts';
import { Numbers } from '../operation/numbers.tsx';

type Slot = Status['slots'][number];

type Status = ResponseFields<'seal.status'>;

const EVERY_MS = 5_000;

const STATES: Readonly<Record<string, string>> = {
  uninitialized: 'Not initialised',
  sealed: 'Sealed',
  waiting: 'Waiting to be unsealed',
  unsealed: 'Unsealed',
  unreachable: 'Unreachable',
};

const KINDS: Readonly<Record<string, string>> = {
  pkcs11: 'HSM',
  shamir: 'Key shares (Shamir)',
  dev: 'File, for development only',
};

/** Shows how the vault is unsealed, and whether each node could do so after a restart. */
export function SealPage() {
  const [loaded, again] = useResponse(() => call('seal.status'), [], EVERY_MS);
  const status = loaded.kind === 'failed' ? undefined : loaded.value;
  return (
    <>
      <PageHead title="Seal and HSM">
        {status?.sealed === false && <SealButton hasShares={status.hasShares} onDone={again} />}
      </PageHead>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {status !== undefined && <Seal status={status} />}
    </>
  );
}

function SealButton(props: { readonly hasShares: boolean; readonly onDone: () => void }) {
  const [allowed] = useResponse(() => allowedOf(['seal.seal']), []);
  const [isOpen, setOpen] = useState(false);
  if (allowed.kind !== 'here' || allowed.value.length === 0) return null;
  const seal = async () => {
    showWarnings((await call('seal.seal')).warnings);
    void untilNodeAnswers();
  };
  return (
    <>
      <button type="button" class="danger" onClick={() => setOpen(true)}>
        Seal the cluster
      </button>
      {isOpen && (
        <FormDialog
          title="Seal the cluster?"
          button="Seal all nodes"
          isDangerous
          onSubmit={seal}
          onClose={() => setOpen(false)}
          onDone={props.onDone}
        >
          <p>No person or program gets a secret until it is unsealed, even after a restart.</p>
          <Notice kind="warning">
            {props.hasShares
              ? 'Make sure that enough custodians have their key shares.'
              : "This session can unseal it again, and so can an administrator of a node's machine."}
          </Notice>
        </FormDialog>
      )}
    </>
  );
}

function Seal({ status }: { readonly status: Status }) {
  const { slots, nodes, reason, caKey, hasShares, sharesNeeded, sharesMade } = status;
  const nameOf = useNodeNames();
  // Untrusted callers get no slots and nodes, and a sealed node cannot check a token.
  if (slots.length === 0)
    return <p class="empty">The details need an unsealed node, and read on sys/seal-status.</p>;
  const ready = nodes.filter(({ restartReady }) => restartReady && !status.manuallySealed).length;
  return (
    <>
      {slots.some(({ kind }) => kind === 'dev') && (
        <Notice kind="warning">
          A key in a file protects nothing: anyone with access to the disk can unseal the vault. Use
          an HSM or key shares before you store real secrets.
        </Notice>
      )}
      {caKey === 'lost' && (
        <Notice kind="problem">
          The key of the cluster's certificate authority is lost: no node can join, and certificates
          cannot be renewed. Run <code>strongroom operator rotate ca</code>
        </Notice>
      )}
      <Numbers
        facts={[
          {
            title: 'This node',
            value: status.sealed ? 'Sealed' : 'Unsealed',
            ...(reason === '' ? {} : { note: reason }),
          },
          {
            title: 'Nodes that auto-unseal',
            value: `${ready} of ${nodes.length}`,
            note: ready === nodes.length ? 'Verified by each node' : 'See the table below',
          },
          {
            title: 'Key shares',
            value: hasShares && sharesMade > 0 ? `${sharesNeeded} of ${sharesMade}` : 'None',
            note: hasShares ? 'Enough to unseal a node' : 'No shares were issued',
          },
        ]}
      />
      <section>
        <h2>Unseal methods</h2>
        <Table
          caption="Unseal methods"
          rows={slots}
          keyOf={({ name }) => name}
          empty="No unseal methods."
          columns={[
            { title: 'Name', isName: true, show: ({ name }) => name },
            { title: 'Type', show: ({ kind }) => KINDS[kind] ?? kind },
            { title: 'State', show: (slot) => <SlotState slot={slot} /> },
            { title: 'Key', show: ({ kekGeneration }) => `Generation ${kekGeneration}` },
          ]}
        />
      </section>
      <section>
        <h2>Nodes after a restart</h2>
        <Table
          caption="Nodes after a restart"
          rows={nodes}
          keyOf={({ node }) => node}
          empty="No node has reported yet."
          columns={[
            { title: 'Node', isName: true, show: ({ node }) => nameOf(node) },
            { title: 'Current state', show: ({ state }) => STATES[state] ?? state },
            {
              title: 'After a restart',
              show: ({ state, restartReady, reason: why }) =>
                state === 'unreachable' ? (
                  'Unknown'
                ) : restartReady && !status.manuallySealed ? (
                  <State kind="good">Unseals automatically</State>
                ) : (
                  <>
                    <State kind="warning">Needs an operator</State> {why}
                  </>
                ),
            },
            {
              title: 'Last verified',
              show: ({ lastProofAtMs: ms }) => (ms === 0 ? 'Not yet' : <When ms={ms} />),
            },
          ]}
        />
      </section>
    </>
  );
}

const HEALTH: Readonly<Record<string, string>> = {
  stale: 'Older key',
  unreachable: 'Unreachable',
  tampered: 'Damaged',
  'pin-rejected': 'PIN rejected',
  unknown: 'Not checked yet',
};

function SlotState({ slot: { health, reason } }: { readonly slot: Slot }) {
  if (health === 'ok') return <State kind="good">Healthy</State>;
  return (
    <>
      <State kind={health === 'unknown' ? 'plain' : 'danger'}>{HEALTH[health] ?? health}</State>{' '}
      {reason}
    </>
  );
}
