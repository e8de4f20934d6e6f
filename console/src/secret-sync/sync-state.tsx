import { State } from '../components/state.tsx';

const STATES = {
  SYNCED: ['good', 'Synced'],
  PENDING: ['plain', 'Syncing'],
  PAUSED: ['warning', 'Paused'],
  UNSYNCED: ['plain', 'No value'],
  CONFLICT: ['danger', 'Name conflict'],
  CHANGED_BY_OTHERS: ['warning', 'Changed externally'],
  CLIENT_SIDE_ERROR: ['danger', 'Rejected'],
  EXTERNAL_SERVICE_ERROR: ['warning', 'Unavailable'],
} as const;

/** The states of a copy, worst first, as the vault orders them. */
const ORDER = [
  'CLIENT_SIDE_ERROR',
  'EXTERNAL_SERVICE_ERROR',
  'CONFLICT',
  'CHANGED_BY_OTHERS',
  'PAUSED',
  'PENDING',
  'UNSYNCED',
  'SYNCED',
];

export function isWorse(one: string, other: string): boolean {
  return ORDER.indexOf(one) < ORDER.indexOf(other);
}

/** The state of copies as a word with a colour, and why. */
export function SyncState(props: {
  readonly status: string;
  readonly reason: string;
  /** The names of the copies that are in this state. */
  readonly names?: readonly string[];
}) {
  const { status, reason, names = [] } = props;
  const [kind, text] = STATES[status as keyof typeof STATES] ?? ['plain', status];
  const why = reasonOf(status, reason, names.join(', '));
  return (
    <span class="two-lines">
      <span>
        <State kind={kind}>{text}</State>
      </span>
      {why !== '' && <span class="soft">{why}</span>}
    </span>
  );
}

/** Explains a state in terms of the console's buttons, because the vault's own reasons name API requests. */
function reasonOf(status: string, reason: string, names: string): string {
  const what = names === '' ? 'a synced secret' : names;
  if (status === 'CONFLICT')
    return `Somebody else created ${names === '' ? 'a secret with this name' : names} there. The vault does not overwrite it`;
  if (status === 'CHANGED_BY_OTHERS') return `Somebody changed or deleted ${what} there`;
  if (status === 'PAUSED') return 'The person who set it up was offboarded';
  if (status === 'UNSYNCED')
    return 'The secret was deleted, so it was removed from the destination';
  return reason;
}
