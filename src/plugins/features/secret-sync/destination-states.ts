import { defineOperation, message, type Operation, revision } from '../../../vault/index.ts';
import { destinationFields } from './sync-messages.ts';
import { asShown } from './sync-outlets.ts';
import {
  type Association,
  copiedIn,
  type Destination,
  destinationsIn,
  type SyncStatus,
} from './sync-records.ts';

/** The states of copies, worst first. */
const statuses: readonly SyncStatus[] = [
  'CLIENT_SIDE_ERROR',
  'EXTERNAL_SERVICE_ERROR',
  'CONFLICT',
  'CHANGED_BY_OTHERS',
  'PAUSED',
  'PENDING',
  'UNSYNCED',
  'SYNCED',
];
const troubles: ReadonlySet<SyncStatus> = new Set(statuses.slice(0, 4));

const response = {
  revision,
  destinations: {
    type: {
      list: {
        message: message('SyncDestinationState', {
          ...destinationFields,
          secrets: { type: 'uint32', about: 'How many secrets are synced there' },
          troubled: { type: 'uint32', about: 'How many of them failed, or were changed by others' },
          syncStatus: {
            type: 'string',
            about: 'The worst sync status of its secrets; empty: nothing is synced there',
          },
          reason: {
            type: 'string',
            sensitive: true,
            httpUnset: 'left-out',
            about: 'Why that secret is not SYNCED',
          },
          ending: {
            type: 'bool',
            httpName: 'purging',
            about: 'Whether it will be deleted as soon as its synced secrets are deleted',
          },
        }),
      },
    },
    about: 'Sorted by type and name',
  },
} as const;

interface Seen {
  secrets: number;
  troubled: number;
  worst?: Association;
}

/** `sync.listStates`: one look at all copies, so that an overview doesn't need one for each destination. */
export function statesOperation(): Operation {
  return defineOperation({
    name: 'sync.listStates',
    summary: 'Shows all sync destinations, each with the worst sync status of its secrets',
    pathTemplate: 'sys/sync/states',
    capability: 'read',
    request: {},
    response,
    run: {
      kind: 'read',
      async handle({ storage, namespace, signal }) {
        const stored = new Map<string, Destination>();
        for await (const [at, one] of destinationsIn(storage, namespace.uuid)) stored.set(at, one);
        const seen = new Map<string, Seen>();
        for await (const { copies } of copiedIn(storage, namespace.uuid)) {
          signal.throwIfAborted();
          for (const [destination, one] of Object.entries(copies)) {
            const association = asShown(one, stored.get(destination));
            const known = seen.get(destination) ?? { secrets: 0, troubled: 0 };
            seen.set(destination, known);
            known.secrets++;
            if (troubles.has(association.status)) known.troubled++;
            if (known.worst === undefined || isWorse(association, known.worst))
              known.worst = association;
          }
        }
        const destinations = [];
        for (const [at, { ending }] of stored) {
          const [type = '', name = ''] = at.split('/');
          const { secrets, troubled, worst } = seen.get(at) ?? { secrets: 0, troubled: 0 };
          destinations.push({
            type,
            name,
            secrets,
            troubled,
            syncStatus: worst?.status ?? '',
            reason: worst?.reason ?? '',
            ending: ending !== undefined,
          });
        }
        return { destinations };
      },
    },
  });
}

function isWorse(one: Association, other: Association): boolean {
  return statuses.indexOf(one.status) < statuses.indexOf(other.status);
}
