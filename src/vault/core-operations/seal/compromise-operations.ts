import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { SealControls } from './seal-controls.ts';
import * as messages from './seal-messages.ts';

/** The path is beside those of slots, because a caller who names holders gives them the new root key. */
const shared = {
  pathTemplate: 'sys/seal/compromise',
  needsSudo: () => true,
  rootNamespaceOnly: true,
  response: messages.sealCompromiseResponse,
} as const;

export function compromiseOperations(seal: SealControls): readonly Operation[] {
  return [
    defineOperation({
      ...shared,
      name: 'seal.endCompromise',
      summary: "Replaces the cluster's own keys after a leak; the leader continues by itself",
      capability: 'update',
      request: messages.sealEndCompromiseRequest,
      consent: (_, request) => seal.actions.endCompromise(request),
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => seal.endCompromise(context, request),
      },
    }),
    defineOperation({
      ...shared,
      name: 'seal.getCompromise',
      summary: 'Shows which leaked keys are replaced, and which nodes have the new ones',
      capability: 'read',
      request: {},
      run: { kind: 'node', at: 'leader', handle: (context) => seal.getCompromise(context) },
    }),
  ];
}
