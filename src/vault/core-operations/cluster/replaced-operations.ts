import { StrongroomError } from '../../../lib/index.ts';
import { quotedNames } from '../../consents/words.ts';
import { reportGroups as groups } from '../../going-back/restore-report.ts';
import { revision } from '../../plugin/messages/common-fields.ts';
import { type MessageOf, message, type ResponseFields } from '../../plugin/messages/message.ts';
import type { CallContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';
import { except } from './cluster-messages.ts';

const id = { type: 'string', max: 64, about: 'Id of the replaced state' } as const;
const inSteps = {
  type: 'bool',
  about: 'Respond after one step, with its findings',
} as const;
const progress = {
  type: 'string',
  about: 'How far it is; empty after the last step',
} as const;
const cursor = { type: 'string', max: 64, about: 'Where the next step begins' } as const;

const listRequest = { inSteps, cursor } as const satisfies MessageSpec;
const carryRequest = { id, except, inSteps } as const satisfies MessageSpec;

const state = message('ClusterReplacedState', {
  id,
  replacedAtMs: { type: 'uint64', about: 'When a restore replaced it' },
  groups,
  revived: {
    type: { list: 'string' },
    sensitive: true,
    about: 'Up to 20 revocations that the restore undid, and that cannot be carried forward',
  },
});

const listResponse = {
  revision,
  states: { type: { list: { message: state } }, about: 'The states, the oldest first' },
  isRehearsal: { type: 'bool', about: 'Whether this cluster is a copy whose background jobs rest' },
  isOnHold: {
    type: 'bool',
    since: '0.5.0',
    about:
      'Whether this cluster leaves rotations and revocations to the one that it was restored from',
  },
  progress,
  cursor,
} as const satisfies MessageSpec;

const carryResponse = {
  revision,
  groups,
  progress,
  warnings: {
    type: { list: 'string' },
    sensitive: true,
    about: 'The exceptions that matched nothing',
  },
} as const satisfies MessageSpec;

const checkResponse = {
  revision,
  working: { type: 'uint32', about: 'How many passwords their servers have accepted' },
  next: { type: 'uint32', about: 'The `skip` of the next request; 0: all were tried' },
  groups,
} as const satisfies MessageSpec;

/** The functions behind the operations that follow a whole restore. */
export interface ReplacedControls {
  list(
    context: CallContext,
    request: MessageOf<typeof listRequest>,
  ): Promise<ResponseFields<typeof listResponse>>;
  carryForward(
    context: CallContext,
    request: MessageOf<typeof carryRequest>,
  ): Promise<ResponseFields<typeof carryResponse>>;
  checkPasswords(context: CallContext, skip: number): Promise<ResponseFields<typeof checkResponse>>;
}

function unavailable(): never {
  throw new StrongroomError('request.unknown-operation', 'This node cannot restore snapshots');
}

const noReplacedStates: ReplacedControls = {
  list: () => Promise.resolve({}),
  carryForward: unavailable,
  checkPasswords: unavailable,
};

export function replacedOperations(controls = noReplacedStates): readonly Operation[] {
  return [
    defineOperation({
      name: 'cluster.replacedStates',
      summary: 'Lists the states that restores have replaced, and what exists only there',
      pathTemplate: 'sys/cluster/replaced-states',
      capability: 'read',
      rootNamespaceOnly: true,
      request: listRequest,
      response: listResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => controls.list(context, request),
      },
    }),
    defineOperation({
      name: 'cluster.carryForward',
      summary: 'Brings back the keys, passwords, leases and revocations that a restore has undone',
      pathTemplate: 'sys/storage/raft/snapshot',
      capability: 'update',
      rootNamespaceOnly: true,
      request: carryRequest,
      consent: (_, request) => ({
        effects: ['restore'],
        // Steps decide nothing, so one consent is valid with any release.
        facts: { inSteps: undefined },
        terms: {
          grant: `Keys and credentials come back from the replaced state ${quotedNames(String(request.id))}.`,
          lifetime: 'They stay until somebody changes them.',
        },
        consequence:
          'Keys, passwords, leases, users and policies become what they were before a restore, where that restore has lost or loosened them.',
      }),
      response: carryResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => controls.carryForward(context, request),
      },
    }),
    defineOperation({
      name: 'cluster.checkPasswords',
      summary: 'Tries each password that an engine stores once at its server',
      pathTemplate: 'sys/storage/raft/snapshot',
      capability: 'update',
      rootNamespaceOnly: true,
      // A server may lock an account after a few wrong passwords.
      repeat: 'never',
      request: { skip: { type: 'uint32', about: 'The `next` of the previous response' } },
      response: checkResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, { skip }) => controls.checkPasswords(context, skip),
      },
    }),
  ];
}
